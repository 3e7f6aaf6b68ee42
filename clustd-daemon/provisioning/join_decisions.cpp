#include "provisioning/join_decisions.h"

#include "config/config_loader.h"
#include "config/stored_machine_id.h"
#include "provisioning/membership.h"
#include "provisioning/neighbours.h"
#include "provisioning/own_address.h"
#include "util/manual_path.h"

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Whether the state was stored under another name and another address, as on a cloned disk.
bool isStateOfAnotherMachine(const config::Config &config)
{
    const QByteArray name
        = runner::readStateFile(config.stateDir, config::kKeptName).split(' ').constFirst();
    const NodeId owner = storedVoteOwner(config).value_or(NodeId(name.toStdString()));
    return owner != NodeId() && owner != config.cluster.id
        && !config::isThisMachinesStateDirectory(config, config.stateDir);
}

Error noMasterError(const control::ClusterStatus &own)
{
    Error error{ErrorCode::NoMaster, {}, u"no master has admitted this machine yet"_s,
        u"see 'clustd status'"_s};
    QStringList unreachable;
    for (const control::NodeRow &row : own.nodes) {
        if (!row.isReachable() && row.role != u"witness")
            unreachable += row.uri;
    }
    if (!unreachable.isEmpty()) {
        error.what += u", and it has no connection to "_s + unreachable.join(u", "_s);
        error.remedy
            += u". A machine behind NAT must be listed at its public address (--address)"_s;
    }
    return error;
}

} // namespace

election::MachineRole defaultJoinRole(const JoinRequest::Answer &answer, const QString &id)
{
    // A read-only configuration file can still list a machine that has left.
    const bool hasLeft
        = std::ranges::any_of(answer.pending.all(), [&id](const runner::Admission &one) {
              return !one.entry.role && one.entry.id.compare(id, Qt::CaseInsensitive) == 0;
          });
    return hasLeft ? election::MachineRole::Voter : config::listedRoleOf(answer.yaml, id);
}

bool mustDiscardStoredState(
    const config::Config &config, const runner::JoinKey &key, const JoinRequest::Answer &answer)
{
    const std::optional<election::DurableState> state = storedState(config);
    const bool hasDeparted
        = state && !state->set->contains(config.cluster.id) && isDepartureStored(config);
    if (hasDeparted || isStateOfAnotherMachine(config))
        return true;
    if (config::loadConfig(config.file).asFarAsRead.cluster.secret == config.cluster.secret)
        return false;
    if (state && storedVoteOwner(config) == config.cluster.id) {
        const election::Identity &stored = state->set->identity();
        const bool isSameCluster = stored.isSettled && answer.clusterNumber != 0
            ? stored.number == answer.clusterNumber
            : key == runner::JoinKey::readFrom(config.stateDir);
        if (isSameCluster)
            return false;
    }
    // The only voter of another cluster would elect itself. Any other vote is kept while there is
    // no master, in case the election needs it. If it is foreign, rule S6 sets it aside later.
    return answer.hasMaster || (state && state->set->size() == 1);
}

Result<void> checkListedAddresses(const config::Config &config, const QUrl &inviter)
{
    const std::vector<config::Machine> &others = config.cluster.machines;
    if (others.empty() || std::ranges::count(others, inviter, &config::Machine::uri) > 0)
        return {};
    QStringList listed;
    for (const config::Machine &machine : others) {
        if (isListening(machine.uri.host(), machine.uri.port()))
            return {};
        listed += machine.uri.authority();
    }
    return fail(ErrorCode::Refused, u"join"_s,
        u"the inviting machine answers at %1, but cluster.machines lists only %2, which this "
        u"machine cannot reach; nothing was changed"_s.arg(
            inviter.authority(), listed.join(u", "_s)),
        others.size() == 1
            ? u"if that machine is behind NAT, repeat its 'clustd init' command with --force %1, "
              u"and use a new join command"_s.arg(addressOptionFor(inviter))
            : withManualPath(u"list the machines at addresses that this one can reach "
                             u"(/usr/share/doc/clustd/MACHINES.md)"_s));
}

Result<QString> checkAdmission(DaemonAccess &daemon)
{
    const control::ClusterStatus own = daemon.status().value_or(control::ClusterStatus());
    const control::NodeRow *master = own.master ? own.find(*own.master) : nullptr;
    if (master == nullptr)
        return fail(noMasterError(own));
    if (master->id == own.self || own.set.voters.contains(own.self))
        return QString();
    const Result<control::ClusterStatus> remote = daemon.status(QUrl(master->uri));
    if (!remote)
        return fail(ErrorCode::NoMaster, remote.error().where,
            u"cannot ask the master whether it has admitted this machine: "_s + remote.error().what,
            remote.error().remedy);
    // A status has no rows for non-members (rule S5).
    if (const control::NodeRow *row = remote->find(own.self); row != nullptr && row->link == u"up")
        return QString();
    if (const control::AlarmRow *alarm = findPendingAdmissionAlarm(*remote, master->id))
        return u"It becomes a member once the configuration of %1 lists it: %2"_s.arg(
            master->id, alarm->text);
    return fail(ErrorCode::Refused, {},
        u"the master %1 has not admitted this machine, probably because their join keys differ"_s
            .arg(master->id),
        u"on %1, add this machine to cluster.machines, then run 'clustd reload' and 'clustd apply'"_s
            .arg(master->id));
}

} // namespace clustd::provisioning
