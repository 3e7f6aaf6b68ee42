#include "drivers/processes/command_environment.h"

#include "drivers/processes/command_run.h"
#include "drivers/processes/driver_processes.h"

#include <QFile>

#include <algorithm>
#include <iterator>
#include <utility>

#include <unistd.h>

namespace clustd::drivers {
namespace {

/// Meant for the daemon, harmful to a child that believes it is addressed (sd_notify(3),
/// sd_listen_fds(3)).
constexpr const char *kNotInherited[]{
    "NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID", "LISTEN_FDS", "LISTEN_PID", "LISTEN_FDNAMES"};

/// Said by clustd, and otherwise by a shell for its clients, where it leads to other servers.
constexpr const char *kNotForPostgresql[]{"PGDATA", "PGDATABASE", "PGHOST", "PGHOSTADDR",
    "PGOPTIONS", "PGPORT", "PGSERVICE", "PGTARGETSESSIONATTRS", "PGUSER"};

QByteArray nameOf(const QByteArray &entry)
{
    return entry.left(entry.indexOf('='));
}

template <std::size_t Size>
QList<QByteArray> without(const char *const (&names)[Size], QList<QByteArray> environment)
{
    environment.removeIf([&](const QByteArray &entry) {
        return std::any_of(std::begin(names), std::end(names),
            [&](const char *name) { return nameOf(entry) == name; });
    });
    return environment;
}

} // namespace

QList<QByteArray> inheritedEnvironment()
{
    QList<QByteArray> result;
    for (char **at = environ; at != nullptr && *at != nullptr; ++at)
        result += QByteArray(*at);
    return without(kNotInherited, std::move(result));
}

QList<QByteArray> forPostgresql(QList<QByteArray> environment)
{
    return without(kNotForPostgresql, std::move(environment));
}

QList<QByteArray> commandEnvironment(const ProcessScope &scope, const QString &driver,
    const Environment &env, const char *action, const Activation &activation, Duration within)
{
    QList<QByteArray> result;
    for (const auto &[name, value] : env)
        result += name.toLocal8Bit() + '=' + value.toLocal8Bit();
    const QByteArray token = QByteArray::number(qulonglong{activation.token.value()});
    result += QByteArray("CLUSTD_ACTION=") + action;
    result += "CLUSTD_TERM=" + token;
    // The guard starts fence commands where this says, too.
    if (!scope.folder.isEmpty())
        result += "PWD=" + QFile::encodeName(scope.folder);
    result += "CLUSTD_NODE=" + scope.node.toUtf8();
    result += "CLUSTD_MASTER=" + activation.master.toUtf8();
    result += "CLUSTD_PREVIOUS_MASTER=" + activation.previousMaster.toUtf8();
    result += "CLUSTD_CLUSTER=" + scope.cluster.toUtf8();
    result += "CLUSTD_REASON=" + activation.reason.toUtf8().replace('\0', ' ');
    result += "CLUSTD_DEADLINE_MS=" + QByteArray::number(qlonglong{timerSpan(within).count()});
    result += QByteArray(DriverProcesses::kMarkName) + '=' + scope.mark(driver) + token;
    return result;
}

ChildSpec commandSpec(const Driver &driver, const char *action, const Activation &activation,
    Duration within, const Environment &env, const std::optional<Account> &account)
{
    ChildSpec spec;
    spec.account = account;
    spec.folder = QFile::encodeName(driver.scope().folder);
    spec.environment = inheritedEnvironment();
    if (account)
        spec.environment = withEnvironment(spec.environment, account->environment());
    spec.environment = withEnvironment(spec.environment,
        commandEnvironment(driver.scope(), driver.config().name, env, action, activation, within));
    return spec;
}

QList<QByteArray> withEnvironment(const QList<QByteArray> &base, const QList<QByteArray> &added)
{
    QList<QByteArray> result;
    for (const QByteArray &entry : base) {
        const bool isReplaced = std::any_of(added.begin(), added.end(),
            [&](const QByteArray &ours) { return nameOf(ours) == nameOf(entry); });
        if (!isReplaced)
            result += entry;
    }
    return result + added;
}

} // namespace clustd::drivers
