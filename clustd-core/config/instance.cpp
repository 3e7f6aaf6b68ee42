#include "config/instance.h"

#include "util/words.h"

#include <QDir>
#include <QFileInfo>

#include <algorithm>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

namespace {

const QString kConfigDirectory = u"/etc/clustd"_s;
const QString kConfigSuffix = u".yml"_s;
/// The configuration file that the systemd unit of earlier releases used.
const QString kLegacyConfigFile = u"/etc/clustd.yml"_s;

} // namespace

std::optional<Instance> Instance::ofFile(const QString &file)
{
    if (file == kLegacyConfigFile)
        return Instance();
    const QFileInfo info(file);
    const QString name
        = info.fileName().chopped(std::min(info.fileName().size(), kConfigSuffix.size()));
    if (info.absolutePath() != kConfigDirectory || !file.endsWith(kConfigSuffix) || !isName(name))
        return std::nullopt;
    return Instance(name);
}

QList<Instance> Instance::all()
{
    QList<Instance> found;
    if (QFileInfo::exists(Instance().file()) || QFileInfo::exists(kLegacyConfigFile))
        found += Instance();
    for (const QString &name :
        QDir(kConfigDirectory).entryList({u'*' + kConfigSuffix}, QDir::Files, QDir::Name)) {
        const std::optional<Instance> one = ofFile(kConfigDirectory + u'/' + name);
        if (one && !one->isUsual())
            found += *one;
    }
    return found;
}

QString Instance::file() const
{
    return kConfigDirectory + u'/' + m_name + kConfigSuffix;
}

QString Instance::systemdUnitName() const
{
    return isUsual() ? u"clustd.service"_s : u"clustd@%1.service"_s.arg(m_name);
}

QString Instance::option() const
{
    return isUsual() ? QString() : u" -i "_s + m_name;
}

QString Instance::stateFolder() const
{
    return isUsual() ? u"/var/lib/clustd"_s : u"/var/lib/clustd/"_s + m_name;
}

QString Instance::runtimeFolder() const
{
    return isUsual() ? u"/run/clustd"_s : u"/run/clustd/"_s + m_name;
}

} // namespace clustd::config
