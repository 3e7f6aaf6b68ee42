#pragma once

#include "drivers/contract/secret_file.h"
#include "drivers/dns/dns_provider.h"
#include "drivers/dns/dns_settings.h"
#include "drivers/network/http_request.h"

#include <QJsonObject>

namespace clustd::drivers {

/// Cloudflare's API, version 4.
class Cloudflare final : public DnsProvider
{
public:
    explicit Cloudflare(DnsSettings settings);

    void read(NetworkTask &task, std::function<void(const Found &)> then) override;
    void write(NetworkTask &task, const DnsRecords &found, const DnsRecords &wanted,
        Written then) override;

private:
    using Answer = std::expected<QJsonObject, DnsTrouble>;
    struct Known
    {
        DnsRecord record;
        QString id;
    };

    void call(NetworkTask &task, const QByteArray &method, const QString &path,
        const std::optional<QJsonObject> &body, std::function<void(const Answer &)> then);
    [[nodiscard]] Answer judge(const HttpAnswer &answer) const;
    void findZone(NetworkTask &task, const QString &name, std::function<void(const Found &)> then);
    void readPage(NetworkTask &task, int page, std::function<void(const Found &)> then);
    [[nodiscard]] QJsonObject batchFor(const DnsRecords &wanted) const;

    const DnsSettings m_settings;
    SecretFile m_token;
    QString m_zone; ///< The zone's id, once it is known
    std::vector<Known> m_known; ///< By the last read()
};

} // namespace clustd::drivers
