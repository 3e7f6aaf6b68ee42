#include "provisioning/cluster_dissolution.h"

#include "config/config_loader.h"
#include "config/instance.h"
#include "provisioning/deferred_signals.h"
#include "util/shell_quoted.h"

#include <QFileInfo>
#include <QJsonArray>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

ClusterDissolution::ClusterDissolution(config::Config config, DaemonAccess &daemon,
    HostRequestFunction ask, Departure::Options options)
    : m_config(std::move(config))
    , m_daemon(daemon)
    , m_sendRequestToHost(std::move(ask))
    , m_options(std::move(options))
    , m_progressFile(m_config.file, Unfinished::Kind::LeaveAll)
{
    m_progressFile.setLine(m_options.retryCommandLine);
}

Result<void> ClusterDissolution::checkPreconditions()
{
    if (m_config.cluster.role == election::MachineRole::Witness
        || m_config.cluster.election == config::ElectionMode::Etcd)
        return fail(ErrorCode::Usage, u"--all"_s, u"cannot be used on a witness or with etcd"_s,
            u"run it on the machine that should keep the service, or 'clustd leave' on each"_s);
    // If an earlier `leave --all` was interrupted, the progress file lists the hosts that must
    // still leave. Use that list, because the configuration may no longer contain all of them.
    m_machineIdsYetToLeaveByHost = m_progressFile.value(u"others"_s).toObject();
    m_hostsInLeaveOrder = m_machineIdsYetToLeaveByHost.keys();
    const bool isLastMachine = m_progressFile.exists()
        ? m_hostsInLeaveOrder.isEmpty() && !m_daemon.isRunning()
        : m_config.cluster.machines.empty();
    if (isLastMachine)
        return {};
    const Result<control::ClusterStatus> status = m_daemon.status();
    Result<void> checked = status ? findOtherMachines(*status) : fail(status.error());
    if (checked)
        checked = switchOverToThisMachine(true);
    for (qsizetype i = 0; checked && i < m_hostsInLeaveOrder.size(); ++i) {
        if (const auto answer
            = m_sendRequestToHost(m_hostsInLeaveOrder[i], {{u"step"_s, u"check"_s}});
            !answer)
            checked = fail(ErrorCode::Refused,
                m_machineIdsYetToLeaveByHost.value(m_hostsInLeaveOrder[i]).toString(),
                answer.error().what, answer.error().remedy);
    }
    return checked || !m_progressFile.exists() ? checked
                                               : fail(m_progressFile.failure(checked.error()));
}

Result<void> ClusterDissolution::findOtherMachines(const control::ClusterStatus &status)
{
    const QStringList departedHosts = m_progressFile.value(u"gone"_s).toVariant().toStringList();
    QStringList down;
    for (const control::NodeRow &row : status.nodes) {
        const QString host = QUrl(row.uri).host();
        const QString name = row.id.isEmpty() ? host : row.id;
        // Skip this machine and those that have already left. The status still lists departed
        // machines if `leave` could not remove them from a read-only configuration file.
        // A machine that is connected or votes has joined again since then.
        const bool hasDeparted = departedHosts.contains(host) && row.link != u"up"
            && !status.set.voters.contains(row.id);
        if (row.id == status.self || hasDeparted)
            continue;
        if (row.link != u"up") {
            const bool isForced = m_options.force != Departure::ForcedLeaveMode::None;
            if (!isForced && !m_machineIdsYetToLeaveByHost.contains(host))
                down += name;
            if (isForced) {
                m_machineIdsYetToLeaveByHost.remove(host);
                m_hostsInLeaveOrder.removeAll(host);
            }
            continue;
        }
        m_machineIdsYetToLeaveByHost[host] = name;
        m_hostsInLeaveOrder.removeAll(host);
        // Witnesses leave first. Each removal needs a majority of the voters, and this order lets
        // the machines with data form that majority on their own.
        m_hostsInLeaveOrder.insert(row.role == u"witness" ? 0 : m_hostsInLeaveOrder.size(), host);
    }
    // Each departure needs a majority of the remaining voters, until a single voter remains. That
    // can get past one unreachable voter, but not past two.
    QStringList downVoters;
    for (const auto &voter : status.set.voters) {
        const control::NodeRow *row = status.find(voter.first);
        if (voter.first != status.self && (row == nullptr || row->link != u"up"))
            downVoters += voter.first;
    }
    if (downVoters.size() > 1)
        return fail(ErrorCode::Refused, {},
            u"%1 cannot be reached, so the cluster would lose its quorum while the others leave"_s
                .arg(downVoters.join(u", "_s)),
            u"start them, or if they are permanently lost, remove them from cluster.machines and run 'clustd apply'"_s);
    if (down.isEmpty())
        return {};
    return fail(ErrorCode::Refused, {}, u"%1 cannot be reached"_s.arg(down.join(u", "_s)),
        u"start it, or if it is permanently lost, remove it from cluster.machines and run "
        u"'clustd apply'; --force skips it"_s);
}

/// Switches over to this machine before the others leave, so that the service moves only once.
Result<void> ClusterDissolution::switchOverToThisMachine(bool isDryRun)
{
    if (m_hostsInLeaveOrder.isEmpty())
        return {};
    const Result<control::ClusterStatus> status = m_daemon.status();
    if (!status)
        return fail(status.error());
    if (status->master == status->self)
        return {};
    if (!isDryRun)
        m_options.reportProgress(u"moving the service to this machine"_s);
    const Result<QCborMap> moved = m_daemon.request(u"switchover"_s,
        {{u"to"_s, status->self}, {u"dry_run"_s, isDryRun},
            {u"wait_ms"_s, qint64(m_options.removalTimeout.count())}},
        m_options.removalTimeout + 5s);
    return moved ? Result<void>() : fail(moved.error());
}

Result<Departure::Outcome> ClusterDissolution::run()
{
    const DeferredSignals deferred;
    bool hasChanged = m_progressFile.exists();
    const auto failWith = [&](const Error &why) {
        if (hasChanged || why.code == ErrorCode::Timeout)
            return fail(m_progressFile.failure(why));
        m_progressFile.remove();
        return fail(why);
    };
    if (const Result<void> stored
        = m_progressFile.saveProgress({{u"others"_s, m_machineIdsYetToLeaveByHost}});
        !stored)
        return fail(stored.error());
    if (const Result<void> moved = switchOverToThisMachine(false); !moved)
        return failWith(moved.error());
    QJsonArray departedHosts = m_progressFile.value(u"gone"_s).toArray();
    for (const QString &host : std::as_const(m_hostsInLeaveOrder)) {
        const QString name = m_machineIdsYetToLeaveByHost.value(host).toString();
        if (DeferredSignals::isInterrupted())
            return failWith({ErrorCode::Timeout, {},
                u"interrupted before %1 left the cluster"_s.arg(name), {}});
        m_options.reportProgress(name + u" leaves"_s);
        const Result<QJsonObject> left = m_sendRequestToHost(host,
            {{u"step"_s, u"leave"_s},
                {u"force"_s, m_options.force != Departure::ForcedLeaveMode::None}});
        hasChanged = hasChanged || left || left.error().code != ErrorCode::Refused;
        if (!left)
            return failWith({left.error().code, name, left.error().what, left.error().remedy});
        for (const QString &note : left->value(u"notes"_s).toVariant().toStringList())
            m_options.reportProgress(name + u": "_s + note);
        m_machineIdsYetToLeaveByHost.remove(host);
        departedHosts += host;
        if (const auto stored = m_progressFile.saveProgress(
                {{u"others"_s, m_machineIdsYetToLeaveByHost}, {u"gone"_s, departedHosts}});
            !stored)
            return failWith(stored.error());
    }
    Result<Departure::Outcome> outcome = leaveAsLastMachine();
    // failWith() extends an error with advice on which command to repeat. A Timeout error already
    // contains that advice, so return it unchanged.
    return outcome || outcome.error().code == ErrorCode::Timeout ? outcome
                                                                 : failWith(outcome.error());
}

Result<Departure::Outcome> ClusterDissolution::leaveAsLastMachine()
{
    // Once other machines have left, allow this one to leave even if they seem to be down. If the
    // configuration file is read-only, it still lists them. They then look unreachable, which would
    // normally block the departure.
    Departure::Options options = m_options;
    if (options.force == Departure::ForcedLeaveMode::None
        && !m_progressFile.value(u"gone"_s).toArray().isEmpty())
        options.force = Departure::ForcedLeaveMode::EvenIfMachinesAreDown;
    std::optional<Departure> departure;
    Result<Departure::Plan> plan = Departure::Plan();
    const auto isLast = [&] {
        departure.emplace(
            config::loadConfig(m_config.file).config.value_or(m_config), m_daemon, options);
        plan = departure->createPlan();
        return plan && plan->isLastMachine;
    };
    if (waitUnlessInterrupted(isLast, m_hostsInLeaveOrder.isEmpty() ? 0s : 10s))
        return departure->run(*plan);
    return fail(ErrorCode::Refused, {},
        u"cannot confirm that all other machines have left"_s
            + (plan ? QString() : u": "_s + plan.error().what),
        u"see 'clustd status'"_s);
}

RemoteLeaveHandler::RemoteLeaveHandler(QString file, DaemonAccess &daemon)
    : m_configPath(std::move(file))
    , m_daemon(daemon)
{
}

Result<QJsonObject> RemoteLeaveHandler::handleRequest(const QJsonObject &question)
{
    if (!m_lock) {
        Result<CommandLock> lock = CommandLock::acquire(m_configPath);
        if (!lock)
            return fail(lock.error());
        m_lock.emplace(std::move(*lock));
    }
    QJsonObject answer{{u"ok"_s, true}};
    if (!QFileInfo::exists(m_configPath) && !m_daemon.isRunning()) {
        static_cast<void>(Departure::resumeLeaveIfConfigRenamed(m_configPath));
        return answer;
    }
    const config::Loaded loaded = config::loadConfig(m_configPath);
    if (!loaded.config)
        return fail(ErrorCode::Refused, {}, loaded.faultText().section(u'\n', 0, 0));
    if (question[u"step"_s].toString() != u"leave")
        return answer;

    QStringList notes;
    const std::optional<config::Instance> instance = config::Instance::ofFile(m_configPath);
    Departure departure(*loaded.config, m_daemon,
        {.force = question[u"force"_s].toBool() ? Departure::ForcedLeaveMode::EvenIfMachinesAreDown
                                                : Departure::ForcedLeaveMode::None,
            .retryCommandLine = instance ? u"clustd%1 leave"_s.arg(instance->option())
                                         : u"clustd leave --config "_s + shellQuoted(m_configPath),
            .reportProgress = [&notes](const QString &note) { notes += note; }});
    const Result<Departure::Plan> plan = departure.createPlan();
    if (!plan)
        return fail(plan.error());
    if (plan->isLastMachine)
        return fail(ErrorCode::Refused, {},
            u"that machine considers itself the last member of the cluster"_s,
            u"see 'clustd status' there"_s);
    const Result<Departure::Outcome> outcome = departure.run(*plan);
    if (!outcome)
        return fail(outcome.error());
    answer[u"notes"_s] = QJsonArray::fromStringList(notes + outcome->secretWarnings);
    return answer;
}

} // namespace clustd::provisioning
