#include "provisioning/sync_services.h"

#include "config/config_checks.h"
#include "config/listed_files.h"
#include "drivers/contract/mount_provider.h"
#include "drivers/exec/exec_settings.h"
#include "drivers/processes/command_environment.h"
#include "drivers/processes/command_run.h"
#include "drivers/systemd/systemd_settings.h"
#include "provisioning/programs.h"
#include "util/find_by.h"

#include <QCborArray>
#include <QDateTime>
#include <QEventLoop>
#include <QFile>

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

bool isUnitFile(const QByteArray &path)
{
    return path.contains("/systemd/system/");
}

Result<void> runPreflightOf(const drivers::DriverConfig &driver, const drivers::ProcessScope &scope)
{
    drivers::ChildSpec spec{driver.preflight, drivers::inheritedEnvironment()};
    spec.folder = QFile::encodeName(scope.folder);
    // cron and SSH may leave out the directories in which the daemon finds the command.
    spec.environment = drivers::withEnvironment(spec.environment,
        {"PATH=" + qgetenv("PATH") + ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/sbin"});
    drivers::Environment variables;
    if (driver.type->name() == u"exec") {
        variables = driver.own.as<drivers::ExecSettings>().env;
        spec.account = driver.own.as<drivers::ExecSettings>().account;
    }
    if (spec.account)
        spec.environment = drivers::withEnvironment(spec.environment, spec.account->environment());
    spec.environment = drivers::withEnvironment(spec.environment,
        drivers::commandEnvironment(scope, driver.name + u":preflight"_s, variables, "preflight",
            {}, driver.timeouts.start));
    QEventLoop loop;
    drivers::CommandRun run(&loop);
    drivers::Outcome outcome;
    run.start(spec, u"preflight"_s, {driver.timeouts.start, {}, drivers::kKillWithin},
        [&](const drivers::Outcome &result) {
            outcome = result;
            loop.quit();
        });
    loop.exec();
    if (outcome.isOk)
        return {};
    return fail(ErrorCode::Refused, driver.name,
        outcome.output.isEmpty() ? outcome.why : u"%1 (%2)"_s.arg(outcome.why, outcome.output),
        u"correct what the driver's preflight command reports"_s);
}

} // namespace

Result<void> SyncServices::runPreflight() const
{
    const drivers::ProcessScope scope = config::scopeOf(config);
    bool lacksMount = false;
    for (const drivers::DriverConfig &driver : config.drivers) {
        const bool isRunning = runningDrivers.contains(driver.name);
        lacksMount = lacksMount || (!isRunning && !drivers::mountsOf(driver).isEmpty());
        // The test of a driver without files, such as a provider's, says nothing about the copy.
        const bool isUnrelated
            = driver.files.isEmpty() && driver.onFailure == drivers::OnFailure::Ignore;
        if (driver.preflight.isEmpty() || isUnrelated || (lacksMount && !isRunning))
            continue;
        if (Result<void> passed = runPreflightOf(driver, scope); !passed)
            return passed;
    }
    return {};
}

Result<SyncServices::ReloadResult> SyncServices::reload(const QByteArrayList &changed) const
{
    const std::vector<config::ListedPath> listed = config::listedPaths(config);
    ReloadResult result;
    for (const drivers::DriverConfig &driver : config.drivers) {
        QByteArrayList paths = changed;
        paths.removeIf([&](const QByteArray &path) {
            return std::ranges::none_of(listed, [&](const config::ListedPath &one) {
                return one.driver == driver.name && one.covers(path);
            });
        });
        if (paths.isEmpty() || !driver.type->hasProcesses())
            continue;
        const auto *own = driver.type->name() == u"systemd"
            ? &driver.own.as<drivers::SystemdSettings>()
            : nullptr;
        bool isRestartDue = runningDrivers.contains(driver.name);
        if (own != nullptr && !own->isOfUser) {
            const Result<QString> shown = systemctl(
                {u"show"_s, u"--property=ActiveState,CanReload,EnvironmentFiles,ExecStart"_s,
                    u"--"_s, own->unit});
            if (!shown)
                return fail(shown.error());
            if (!shown->contains(u"ActiveState=active") || !own->unit.endsWith(u".service"))
                continue;
            const bool canReload = shown->contains(u"CanReload=yes");
            if (const Result<QString> done
                = canReload ? systemctl({u"reload"_s, u"--"_s, own->unit}) : QString();
                !done)
                return fail(done.error());
            if (canReload) {
                result.notes += u"reloaded "_s + driver.name;
                result.hasReloaded = true;
            }
            // A reload affects neither the unit's settings, nor its environment, nor its program.
            isRestartDue
                = !canReload || std::ranges::any_of(paths, [&shown](const QByteArray &path) {
                      return isUnitFile(path)
                          || shown->contains(u'=' + QFile::decodeName(path) + u' ');
                  });
        }
        if (isRestartDue && reportsRestarts)
            result.notes
                += u"%1 needs a restart, unless it has had one since the change"_s.arg(driver.name);
    }
    return result;
}

QStringList SyncServices::failedDrivers(
    const control::ClusterStatus &status, const QStringList &senders) const
{
    QStringList names;
    const control::NodeRow *node = status.find(status.self);
    for (const drivers::DriverConfig &driver : config.drivers) {
        const auto *row
            = node ? findBy(node->drivers, &control::DriverRow::name, driver.name) : nullptr;
        if (!row
            || (driver.onFailure == drivers::OnFailure::Ignore && !senders.contains(driver.name)))
            continue;
        if (row->isUp() ? !row->healthy
                        : row->state == u"failed" || runningDrivers.contains(driver.name)
                    || crashedDrivers.contains(driver.name)
                    || (node->failedStarts + node->ignoredFailedStarts).contains(driver.name))
            names += driver.name;
    }
    return names;
}

QStringList driversCrashedSince(const QCborMap &events, const QString &machine, qint64 since)
{
    QStringList names;
    for (const QCborValue value : events.value(u"entries"_s).toArray()) {
        const Result<control::EventEntry> entry = control::eventFromCbor(value.toMap());
        if (!entry || entry->node != machine)
            continue;
        const QString name = entry->detail.value(u"driver"_s).toString();
        if (entry->event == u"driver-started")
            names.removeAll(name);
        else if (entry->event == u"driver-failed"
            && QDateTime::fromString(entry->time, Qt::ISODateWithMs).toSecsSinceEpoch() >= since)
            names += name;
    }
    return names;
}

Result<void> reloadUnitFiles(const QByteArrayList &changed)
{
    const Result<QString> done
        = std::ranges::any_of(changed, isUnitFile) ? systemctl({u"daemon-reload"_s}) : QString();
    return done ? Result<void>() : fail(done.error());
}

} // namespace clustd::provisioning
