#include "config/config_text.h"

#include "config/instance.h"
#include "util/trusted_file.h"
#include "yaml/yaml_document.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>

#include <algorithm>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

QString toText(election::MachineRole role)
{
    return QString::fromLatin1(election::kMachineRoleNames.at(std::size_t(role)));
}

QString toText(ElectionMode mode)
{
    switch (mode) {
    case ElectionMode::Quorum:
        return u"quorum"_s;
    case ElectionMode::Etcd:
        return u"etcd"_s;
    case ElectionMode::Naive:
        return u"naive"_s;
    }
    return {};
}

QString namedConfigFile(const QString &asked)
{
    if (!asked.isEmpty())
        return asked;
    if (QString file = qEnvironmentVariable("CLUSTD_CONFIG"); !file.isEmpty())
        return file;
    const QString instance = qEnvironmentVariable("CLUSTD_INSTANCE");
    return instance.isEmpty() ? QString() : Instance(instance).file();
}

namespace {

Error noSuchInstance(const Instance &instance)
{
    QStringList others;
    for (const Instance &one : Instance::all())
        others += one.name();
    return {ErrorCode::Config, instance.file(), u"does not exist"_s,
        u"create it with 'clustd -i %1 init'"_s.arg(instance.name())
            + (others.isEmpty() ? QString() : u", or use one of "_s + others.join(u", "_s))};
}

/// A file that cannot be read or parsed may be a broken configuration of clustd. Skipping it would
/// make the command act on another cluster.
bool belongsToAnotherProgram(const QString &path)
{
    constexpr qint64 kBytesMax = qint64(2) << 20; // parseYaml() has a lower limit.
    QFile file(path);
    if (!QFileInfo(path).isFile() || !file.open(QIODevice::ReadOnly))
        return false;
    const yaml::YamlDocument document = yaml::parseYaml(file.read(kBytesMax));
    return document.faults.empty()
        && std::ranges::none_of(document.root.children, [](const yaml::YamlNode &node) {
               return node.key == u"cluster" || node.key == u"drivers";
           });
}

} // namespace

Result<QString> findConfigFile(const QString &asked)
{
    if (QString named = namedConfigFile(asked); !named.isEmpty()) {
        const std::optional<Instance> instance = Instance::ofFile(named);
        const QString folder = QFileInfo(named).path();
        if (instance && !instance->isUsual() && !QFileInfo::exists(named)
            && (QFileInfo(folder).isExecutable() || !QFileInfo::exists(folder)))
            return fail(noSuchInstance(*instance));
        return named;
    }
    const QString here = u"config.yml"_s;
    const auto folder = TrustedFolder::open(".");
    if (folder && QFileInfo::exists(here)
        && !(QFileInfo::exists(Instance().file()) && belongsToAnotherProgram(here)))
        return here;
    // The second one is where the unit of earlier builds had it.
    for (const QString &shared : {u"/etc/clustd/config.yml"_s, u"/etc/clustd.yml"_s}) {
        if (QFileInfo::exists(shared))
            return shared;
    }
    if (!folder && QFileInfo::exists(here)) {
        const Error why = toError(folder.error(), QDir::currentPath(), ErrorCode::Config);
        return fail(ErrorCode::Config, u"./config.yml"_s,
            u"is not used automatically because its directory is not safe: %1 %2"_s.arg(
                QDir::currentPath(), why.what),
            u"pass it with --config FILE if you want to use it"_s);
    }
    if (const QList<Instance> named = Instance::all(); !named.isEmpty())
        return fail(ErrorCode::Config, {}, u"this machine has only named instances"_s,
            u"select one, as in 'clustd -i %1 status'; 'clustd status --all' lists them"_s.arg(
                named.first().name()));
    return fail(ErrorCode::Config, {},
        u"no configuration: neither ./config.yml nor /etc/clustd/config.yml exists"_s,
        u"create one with 'clustd init', join a cluster by running 'clustd invite' on a member, "
        u"or pass a file with --config FILE or CLUSTD_CONFIG"_s);
}

} // namespace clustd::config
