#include "config/addresses.h"
#include "config/sections.h"
#include "drivers/contract/secret_file.h"
#include "util/ipv6_brackets.h"
#include "util/shell_quoted.h"

#include <QFileInfo>

namespace clustd::config {
namespace {

using namespace Qt::Literals::StringLiterals;

constexpr qsizetype kTokenLengthMin = 16;

std::optional<HttpBind> readBind(const Section &http, const QString &key, const QString &example)
{
    const std::optional<QString> text = http.textOrNone(key);
    if (!text || text->isEmpty())
        return std::nullopt;
    const auto bind = parseAddressAndPort(*text);
    if (const QString meant = bracketed(*text, example.toInt()); !bind && !meant.isEmpty()) {
        http.fault(key, quoted(*text) + u" has an IPv6 address without brackets"_s,
            u"write '%1'"_s.arg(meant));
        return std::nullopt;
    }
    if (!bind) {
        http.fault(key, quoted(*text) + u" is not an IP address and a port"_s,
            u"write '127.0.0.1:%1' or '[::1]:%1'"_s.arg(example));
        return std::nullopt;
    }
    return HttpBind{bind->first, bind->second};
}

/// Repeats nothing of what the file holds.
QByteArray readToken(const Section &http, Reading &reading)
{
    const QString key = u"token_file"_s;
    drivers::SecretFile file(
        http.renewedFile(key, yaml::RenewedFile::Holds::Secret).value_or(QString()));
    const Result<QByteArray> token = file.token();
    if (!token) {
        const Error &why = token.error();
        http.fault(key, why.where + u": "_s + why.what,
            why.remedy.isEmpty()
                ? u"create it with 'clustd keygen >%1'"_s.arg(shellQuoted(file.path()))
                : why.remedy);
        return {};
    }
    if (!file.isThere())
        return {};
    const QString path = file.path();
    if (token->size() < kTokenLengthMin) {
        http.fault(key,
            u"the token in %1 has less than %2 characters"_s.arg(path).arg(kTokenLengthMin),
            u"create one with 'clustd keygen >%1'"_s.arg(shellQuoted(path)));
        return {};
    }
    if (QFileInfo(path).permission(QFileDevice::ReadOther))
        reading.findings.warn({http.line(key), http.path(key),
            u"every user of this machine can read the token in %1"_s.arg(path),
            u"chmod o-r %1"_s.arg(shellQuoted(path))});
    return *token;
}

} // namespace

void readHttp(const Section &top, Config &config, Reading &reading)
{
    const Section http = subsection(
        top, u"http"_s, {u"bind"_s, u"agent"_s, u"host_agent"_s, u"token_file"_s}, reading);
    config.http.bind = readBind(http, u"bind"_s, u"3080"_s);
    config.http.agent = readBind(http, u"agent"_s, u"3081"_s);
    config.http.hostAgent = readBind(http, u"host_agent"_s, u"3082"_s);
    config.http.token = readToken(http, reading);
}

} // namespace clustd::config
