#include "commands/host_instances.h"

#include "commands/load_config.h"
#include "commands/provisioning_support.h"
#include "config/config_text.h"
#include "config/instance.h"
#include "control/remedy.h"
#include "control/request_limits.h"
#include "drivers/contract/driver_type.h"
#include "drivers/postgresql/monitors/replaced_files.h"
#include "drivers/vip/drain/drain_key.h"
#include "output.h"
#include "provisioning/programs.h"
#include "runner/instance_conflicts.h"
#include "util/escaped_text.h"

#include <QFile>

#include <algorithm>
#include <cerrno>

#include <unistd.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

Result<HostInstance> readInstance(const QString &file)
{
    if (::access(QFile::encodeName(file).constData(), R_OK) != 0 && errno == EACCES)
        return fail(
            ErrorCode::Forbidden, file, u"this user cannot read the file"_s, u"run this as root"_s);
    const config::Loaded loaded = loadFile(file, Uses::File);
    if (loaded.isOfOthers || !QFile::exists(file))
        return fail(ErrorCode::Config, {}, loaded.faultText(), {});
    const std::optional<config::Instance> instance = config::Instance::ofFile(file);
    return HostInstance{instance && !instance->isUsual() ? instance->name() : QString(),
        loaded.asFarAsRead, instance ? instance->systemdUnitName() : QString()};
}

QString unitProperty(const QString &unit, const QString &name)
{
    return drivers::systemctl({u"show"_s, u"--value"_s, u"--property="_s + name, unit})
        .value_or(QString())
        .trimmed();
}

} // namespace

Result<std::unique_ptr<ControlSession>> HostInstance::connect() const
{
    if (!OwnDaemonAccess(config).isRunning())
        return fail(ErrorCode::Unreachable, {}, u"clustd is not running"_s,
            unit.isEmpty() ? QString() : u"see 'systemctl status %1'"_s.arg(unit));
    return ControlSession::toOwn(config);
}

Result<control::ClusterStatus> HostInstance::status() const
{
    const auto session = connect();
    return session ? (*session)->status() : fail(session.error());
}

Result<control::ClusterStatus> HostInstance::survey() const
{
    const auto session = connect();
    if (!session)
        return fail(session.error());
    const ControlSession::Answer answer
        = (*session)->request(u"survey"_s, {}, control::kStepDownWaitMax);
    if (!answer && answer.error().code == u"unknown-method")
        return fail(ErrorCode::Refused, {}, u"the running clustd is older than this program"_s,
            u"restart it, or run 'clustd upgrade'"_s);
    return answer ? control::statusFromCbor(*answer)
                  : fail(control::toError(answer.error(), (*session)->where()));
}

QString HostInstance::label(const QString &text) const
{
    return name.isEmpty() ? text : u"%1: %2"_s.arg(name, control::forInstance(text, name));
}

bool HostInstance::isDisabled() const
{
    const QString state = unit.isEmpty() ? QString() : unitProperty(unit, u"UnitFileState"_s);
    return state == u"disabled" || state == u"masked";
}

Result<void> HostInstance::send(const QString &method, const QCborMap &params) const
{
    const auto session = connect();
    if (!session)
        return fail(session.error().code, {}, label(session.error().text()), {});
    const ControlSession::Answer answer = (*session)->request(method, params);
    if (!answer)
        return fail(ErrorCode::Refused, {}, label(printable(answer.error().message)), {});
    return {};
}

bool HostInstance::runsReplacedDatabase() const
{
    return std::ranges::any_of(config.drivers, [](const drivers::DriverConfig &driver) {
        if (driver.type == nullptr || driver.type->name() != u"postgresql")
            return false;
        const auto &settings = driver.own.as<drivers::PostgresqlSettings>();
        return drivers::findReplacedFiles(settings.dataDirectory, settings.ownerAccount)
            != drivers::ReplacedFiles::None;
    });
}

Result<std::vector<HostInstance>> findHostInstances(const Arguments &arguments)
{
    const bool isNamed = !arguments.config().isEmpty();
    const QList<config::Instance> all
        = isNamed ? QList<config::Instance>() : config::Instance::all();
    QStringList files;
    for (const config::Instance &one : all) // Earlier releases kept the default file elsewhere.
        files << (QFile::exists(one.file()) ? one.file() : u"/etc/clustd.yml"_s);
    if (files.isEmpty()) {
        if (const std::optional<Error> denial = whyUserMayNotReadConfig(arguments))
            return fail(*denial);
        const Result<QString> file = config::findConfigFile(arguments.config());
        if (!file)
            return fail(file.error());
        files << *file;
    }
    std::vector<HostInstance> instances;
    for (const QString &file : std::as_const(files)) {
        const Result<HostInstance> instance = readInstance(file);
        if (!instance)
            return fail(instance.error());
        if (files.size() > 1 && !OwnDaemonAccess(instance->config).isRunning()
            && instance->isDisabled()
            && unitProperty(instance->unit, u"ActiveState"_s) == u"inactive")
            printNote(u"skipping %1, because %2 is disabled"_s.arg(file, instance->unit));
        else
            instances.push_back(*instance);
    }
    if (instances.empty())
        return fail(ErrorCode::Config, {}, u"all instances of this machine are disabled"_s, {});
    return instances;
}

std::chrono::milliseconds longestDrainOf(const std::vector<HostInstance> &instances)
{
    Duration longest{};
    for (const HostInstance &instance : instances)
        longest = std::max(longest, drivers::longestDrain(instance.config.drivers));
    return std::chrono::ceil<std::chrono::milliseconds>(longest);
}

QStringList obstaclesToBoot(const std::vector<HostInstance> &instances)
{
    QStringList obstacles;
    for (const HostInstance &instance : instances) {
        const config::Loaded loaded = loadFile(instance.config.file, Uses::State);
        QString why;
        if (!loaded.config)
            why = loaded.faultText().section(u'\n', 0, 0);
        else if (const auto conflict = harmfulConflict(loaded, Against::Running))
            why = conflict->text(loaded.file);
        else if (instance.isDisabled())
            why = u"%1 is disabled; run 'systemctl enable %1'"_s.arg(instance.unit);
        if (!why.isEmpty())
            obstacles << instance.label(u"clustd could not start after a reboot: "_s + why);
    }
    return obstacles;
}

QStringList awaitNoObstacle(const std::vector<HostInstance> &instances, const HostRule &rule,
    std::chrono::milliseconds timeout)
{
    QStringList obstacles;
    const auto isClear = [&] {
        obstacles.clear();
        for (const HostInstance &instance : instances) {
            const Result<control::ClusterStatus> status = instance.survey();
            const QStringList found = status ? rule(*status) : QStringList{status.error().text()};
            for (const QString &obstacle : found)
                obstacles << instance.label(printable(obstacle));
        }
        return obstacles.isEmpty();
    };
    static_cast<void>(provisioning::waitUnlessInterrupted(isClear, timeout));
    return obstacles;
}

} // namespace clustd::daemon
