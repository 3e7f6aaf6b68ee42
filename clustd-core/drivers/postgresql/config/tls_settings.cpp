#include "drivers/postgresql/config/tls_settings.h"

#include <QDir>
#include <QRegularExpression>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

QString connectionOption(const PostgresqlSettings &settings, const QString &name)
{
    static const QRegularExpression option(uR"((\w+) ?= ?(?|'((?:[^'\\]|\\.)*)'|([^' ]+)))"_s);
    QString value;
    for (const QRegularExpressionMatch &match : option.globalMatch(settings.extraConninfo)) {
        if (match.captured(1) == name)
            value = match.captured(2);
    }
    return value;
}

bool usesChannelBinding(const PostgresqlSettings &settings)
{
    const QString mode = connectionOption(settings, u"channel_binding"_s);
    return mode == u"require" || mode == u"prefer";
}

QString effectiveConnectionOptions(const PostgresqlSettings &settings)
{
    const auto namesAny = [&settings](const QStringList &names) {
        return std::ranges::any_of(names,
            [&](const QString &name) { return !connectionOption(settings, name).isEmpty(); });
    };
    QString options = settings.extraConninfo;
    if (namesAny({u"service"_s})) // The service file may ask for certificates.
        return options;
    // libpq ignores a missing file, and none can exist below /dev/null.
    if (!asksForVerification(settings) && !namesAny({u"sslrootcert"_s, u"sslcrl"_s}))
        options += u" sslrootcert=/dev/null/none"_s;
    if (!namesAny({u"sslcert"_s, u"sslkey"_s, u"sslcertmode"_s}))
        options += u" sslcert=/dev/null/none"_s;
    return options.trimmed();
}

bool asksForVerification(const PostgresqlSettings &settings)
{
    return connectionOption(settings, u"sslmode"_s).startsWith(u"verify-");
}

bool requiresTls(const PostgresqlSettings &settings)
{
    return connectionOption(settings, u"gssencmode"_s) != u"require"
        && (asksForVerification(settings) || connectionOption(settings, u"sslmode"_s) == u"require"
            || connectionOption(settings, u"channel_binding"_s) == u"require"
            || connectionOption(settings, u"sslrootcert"_s) == u"system");
}

QString certificatePath(const PostgresqlSettings &settings, const ServerConfig &config)
{
    const QString name = config.value(u"ssl_cert_file"_s);
    return QDir(settings.dataDirectory).absoluteFilePath(name.isEmpty() ? u"server.crt"_s : name);
}

QString privateKeyPath(const PostgresqlSettings &settings, const ServerConfig &config)
{
    const QString name = config.value(u"ssl_key_file"_s);
    return QDir(settings.dataDirectory).absoluteFilePath(name.isEmpty() ? u"server.key"_s : name);
}

bool isSslEnabled(const ServerConfig &config)
{
    static const QRegularExpression enabled(u"(?i)^(on|t|y|1)"_s);
    return config.value(u"ssl"_s).contains(enabled);
}

bool needsSelfSignedCertificate(const PostgresqlSettings &settings, const ServerConfig &config)
{
    return usesChannelBinding(settings) && !isSslEnabled(config);
}

} // namespace clustd::drivers
