#pragma once

#include "drivers/network/http_request.h"
#include "drivers/network/placeholders.h"
#include "yaml/section.h"

#include <QString>
#include <QStringList>

#include <optional>
#include <utility>
#include <vector>

namespace clustd::drivers {

/// A request to a web server as a file describes it, with placeholders.
struct WebRequest
{
    QString url;
    QString method;
    std::vector<std::pair<QString, QString>> headers;
    std::optional<QString> body;
    QStringList expect; ///< "2xx", "204"

    [[nodiscard]] bool isExpected(int status) const;
    [[nodiscard]] HttpRequest filled(const Placeholders &values, const QString &caFile) const;
    [[nodiscard]] bool usesSecret() const;

    friend bool operator==(const WebRequest &, const WebRequest &) = default;
};

/// Reads a status or a list of statuses such as `2xx` and `204`. Nothing if @p key is absent.
[[nodiscard]] std::optional<QStringList> readStatuses(
    const yaml::Section &section, const QString &key);
[[nodiscard]] bool isStatusAmong(int status, const QStringList &patterns);

/// A request's keys in the file.
[[nodiscard]] const QStringList &webRequestKeys();

/// Reads them; what the map does not have stays as it is in @p request.
void readWebRequest(const yaml::Section &section, yaml::Reading &reading, WebRequest &request);

/// Faults stand where the value does: in the request's own map, else in the one above it.
/// @param placeholders those that it may have
/// @param purpose for messages: "start"
/// @param known values that the file already determines
void verifyWebRequest(const WebRequest &request, const QStringList &placeholders,
    const QString &purpose, const yaml::Section &own, const yaml::Section &above,
    const Placeholders &known = {});

/// `secret_file:` beside a request, see SecretFile; it must be there where {secret} is used.
[[nodiscard]] QString readWebSecret(const yaml::Section &section, bool isUsed);

} // namespace clustd::drivers
