#include "drivers/chain/mount_freeing.h"

#include "drivers/chain/managed_driver.h"
#include "drivers/chain/process_killed_event.h"
#include "drivers/contract/mount_provider.h"
#include "drivers/processes/control_group.h"
#include "drivers/processes/driver_processes.h"
#include "drivers/processes/process_table.h"
#include "util/log_categories.h"
#include "util/priority.h"

#include <QFile>
#include <QPointer>

#include <algorithm>
#include <system_error>
#include <thread>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

QString describeUsers(const QString &path, const std::vector<guard::MountUsers::User> &users)
{
    QList<FoundProcess> found;
    for (const guard::MountUsers::User &user : users)
        found += {user.process.pid, 0, 0, QString::fromStdString(user.name)};
    return u"%1 is in use by %2"_s.arg(path, toText(found));
}

/// Returns a function that any thread may call. It queues a call in the thread of @p context, and
/// drops the call if @p context has been deleted by then.
auto queueFor(QObject &context)
{
    const std::shared_ptr<QObject> relay(new QObject, [](QObject *one) { one->deleteLater(); });
    return [relay, alive = QPointer(&context)](const std::function<void()> &call) {
        const auto callIfAlive = [alive, call] {
            if (alive)
                call();
        };
        QMetaObject::invokeMethod(relay.get(), callIfAlive, Qt::QueuedConnection);
    };
}

bool startSearch(const ManagedDriver &driver, const std::function<void()> &search)
{
    try {
        std::thread(search).detach();
        return true;
    } catch (const std::system_error &error) {
        qCWarning(lcDrivers).noquote() << u"%1: cannot search for the users of %2: %3"_s.arg(
            driver.name(), providedMount(driver.config()), QString::fromLocal8Bit(error.what()));
        return false;
    }
}

bool isOfService(const guard::ProcessStat &process, const ServiceProcesses &service)
{
    const QByteArray cgroup
        = controlGroupDirectory(QFile::decodeName(controlGroupOf(process.pid))) + '/';
    if (std::ranges::any_of(
            service.cgroups, [&](const QByteArray &own) { return cgroup.startsWith(own + '/'); }))
        return true;
    for (std::optional at = process; at && at->pid > 1; at = guard::readProcessStat(at->parent)) {
        const auto isWithin = [start = at->start](const auto &period) {
            return period.first <= start && start <= period.second;
        };
        if (at->pid == ::getpid() || std::ranges::any_of(service.starts, isWithin))
            return true;
    }
    return false;
}

} // namespace

MountFreeing::MountFreeing(ManagedDriver &driver, const std::shared_ptr<guard::RunningStops> &stops)
{
    const guard::MountUsers::Spared commands{::getpid(), guard::clockTicksNow()};
    const QString path = providedMount(driver.config());
    const auto reportKill
        = [&driver, path, queue = queueFor(driver)](const guard::MountUsers::User &user) {
              queue([&driver, why = describeUsers(path, {user}), pid = user.process.pid] {
                  qCWarning(lcDrivers).noquote() << u"%1: %2 -> SIGKILL"_s.arg(driver.name(), why);
                  Q_EMIT driver.said(processKilledEvent(driver.name(), pid, why));
              });
          };
    startSearch(driver, [state = m_state, stops, path, commands, reportKill] {
        raiseThreadPriority();
        guard::MountUsers(path.toStdString())
            .killWhile(
                commands, *stops, [&] { return state->isWanted.load(); },
                [&] { state->isFree = true; }, reportKill);
    });
}

void describeForeignMountUsers(ManagedDriver &driver, const ServiceProcesses &service,
    const std::function<void(const QString &)> &done)
{
    const QString path = providedMount(driver.config());
    const auto search = [path, service, done, queue = queueFor(driver)] {
        const auto users = guard::MountUsers(path.toStdString()).find([&](const auto &user) {
            return !isOfService(user.process, service);
        });
        queue(
            [done, text = users.empty() ? QString() : describeUsers(path, users)] { done(text); });
    };
    if (!startSearch(driver, search))
        done(u"clustd cannot search for the users of "_s + path);
}

QString describeMountUsers(const QString &path)
{
    guard::MountUsers mount(path.toStdString());
    if (const std::vector<guard::MountUsers::User> users = mount.find(); !users.empty())
        return describeUsers(path, users);
    return mount.wasDenied()
        ? u"%1 may be in use by a process that clustd cannot inspect without CAP_SYS_PTRACE"_s.arg(
            path)
        : QString();
}

} // namespace clustd::drivers
