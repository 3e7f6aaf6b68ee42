#include "drivers/chain/mount_freeing.h"

#include "drivers/processes/driver_processes.h"
#include "guard/mount_users.h"
#include "util/log_categories.h"
#include "util/priority.h"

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

} // namespace

MountFreeing::MountFreeing(const QString &driver, const QString &path)
{
    const guard::MountUsers::Spared commands{::getpid(), guard::clockTicksNow()};
    const auto killUsers = [state = m_state, driver, path, commands] {
        raiseThreadPriority();
        guard::MountUsers(path.toStdString())
            .killWhile(
                commands, [&] { return state->isWanted.load(); }, [&] { state->isFree = true; },
                [&](const guard::MountUsers::User &user) {
                    qCWarning(lcDrivers).noquote()
                        << u"%1: %2 -> SIGKILL"_s.arg(driver, describeUsers(path, {user}));
                });
    };
    try {
        std::thread(killUsers).detach();
    } catch (const std::system_error &error) {
        qCWarning(lcDrivers).noquote() << u"%1: cannot search for the users of %2: %3"_s.arg(
            driver, path, QString::fromLocal8Bit(error.what()));
    }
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
