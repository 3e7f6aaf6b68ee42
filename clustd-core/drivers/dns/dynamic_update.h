#pragma once

#include "drivers/contract/secret_file.h"
#include "drivers/dns/dns_provider.h"
#include "drivers/dns/dns_settings.h"
#include "drivers/dns/tsig_key.h"

namespace clustd::drivers {

/// A server of names that takes updates (RFC 2136), by dig(1) and nsupdate(1).
///
/// An update names what was read before as its condition: one that comes late, from a machine that
/// is master no more, changes nothing.
class DynamicUpdate final : public DnsProvider
{
public:
    explicit DynamicUpdate(DnsSettings settings);

    void read(NetworkTask &task, std::function<void(const Found &)> then) override;
    void write(NetworkTask &task, const DnsRecords &found, const DnsRecords &wanted,
        Written then) override;
    void testWrite(NetworkTask &task, const Written &then) override;

private:
    /// Returns the lines with which each input of nsupdate begins.
    [[nodiscard]] QByteArray preamble(const TsigKey &key) const;
    [[nodiscard]] Result<TsigKey> key();
    [[nodiscard]] Found judgeAnswers(const NetworkTask::Reply &reply) const;
    [[nodiscard]] std::optional<DnsTrouble> judgeUpdate(const NetworkTask::Reply &reply) const;
    [[nodiscard]] DnsTrouble refusal(const QString &status) const;

    const DnsSettings m_settings;
    SecretFile m_secret;
};

} // namespace clustd::drivers
