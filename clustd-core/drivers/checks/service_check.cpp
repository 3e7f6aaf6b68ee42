#include "drivers/checks/service_check.h"

#include "drivers/processes/read_commands.h"
#include "util/ipv6_brackets.h"
#include "util/shell_quoted.h"
#include "util/words.h"

#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

ServiceCheck readServiceCheck(const yaml::Section &driver, yaml::Reading &reading)
{
    const QString key = u"check"_s;
    const yaml::YamlNode *node = driver.find(key);
    static const QRegularExpression form(u"^([A-Za-z]+)://\\S*$"_s);
    const QRegularExpressionMatch match = node && node->kind == yaml::YamlNode::Kind::Scalar
        ? form.match(node->text)
        : QRegularExpressionMatch();
    if (!match.hasMatch())
        return {readCommand(driver, key, reading), {}};

    const QString scheme = match.captured(1).toLower();
    driver.isKeyword(key, scheme + node->text.mid(scheme.size()));
    if (scheme == u"https") {
        driver.fault(key, u"addresses with https are not supported"_s,
            u"use a command such as: curl -fsS -o /dev/null %1 (add '--cacert FILE' for a private "
            u"CA, and '--cert FILE --key FILE' for a client certificate, with files outside /root "
            u"and /home)"_s.arg(shellQuoted(node->text)));
        return {};
    }
    if (scheme != u"http" && scheme != u"tcp") {
        driver.fault(key, quoted(node->text) + u" is neither a command nor an address"_s,
            u"write http://127.0.0.1:8080/, tcp://127.0.0.1:5432, or a command"_s);
        return {};
    }
    if (const QString meant = bracketed(node->text); !meant.isEmpty()) {
        driver.fault(key, quoted(node->text) + u" has an IPv6 address without brackets"_s,
            u"write %1"_s.arg(meant));
        return {};
    }
    const QUrl address(node->text, QUrl::StrictMode);
    const bool isTcp = scheme == u"tcp";
    const bool hasPath = !address.path().isEmpty() || address.hasQuery();
    if (!address.isValid() || address.host().isEmpty() || address.port(1) == 0
        || !address.userInfo().isEmpty() || (isTcp && (address.port() < 0 || hasPath))) {
        driver.fault(key, quoted(node->text) + u" is not a valid health check URL"_s,
            isTcp ? u"write it as tcp://127.0.0.1:5432"_s
                  : u"write it as http://127.0.0.1:8080/path, without a password"_s);
        return {};
    }
    return {{}, address};
}

} // namespace clustd::drivers
