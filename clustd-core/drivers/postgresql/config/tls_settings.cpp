#include "drivers/postgresql/config/tls_settings.h"

#include <QRegularExpression>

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
