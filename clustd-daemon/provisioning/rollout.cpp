#include "provisioning/rollout.h"

#include "provisioning/daemon_access.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/invitations.h"
#include "runner/admissions.h"

#include <QJsonArray>

#include <algorithm>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

std::vector<RolloutTarget> listRolloutTargets(const config::Config &proposed,
    const control::ClusterStatus &status, const QStringList &excluded)
{
    const std::vector<config::Machine> &listed = proposed.cluster.machines;
    std::vector<RolloutTarget> targets;
    for (const control::NodeRow &row : status.nodes) {
        const auto entry = std::ranges::find_if(listed, [&row](const config::Machine &one) {
            return one.uri == QUrl(row.uri) || one.id == NodeId(row.id.toStdString());
        });
        // Prefer the address in the configuration file, because the cluster secret will be sent to
        // it. The address in the status is less trustworthy, since the unprivileged daemon supplies
        // it. Fall back to that address only with etcd, where the file lists no machines.
        const QUrl uri = entry != listed.end()                        ? entry->uri
            : proposed.cluster.election == config::ElectionMode::Etcd ? QUrl(row.uri)
                                                                      : QUrl();
        if (row.id != status.self && !uri.host().isEmpty() && !excluded.contains(row.id)
            && !excluded.contains(uri.host()))
            targets.push_back({row.id.isEmpty() ? uri.host() : row.id, uri, row.link == u"up"});
    }
    targets.push_back({status.self});
    std::stable_partition(targets.begin(), targets.end(),
        [&status](const RolloutTarget &one) { return one.machineName != status.master; });
    return targets;
}

Result<void> checkRemovalsHaveMaster(
    const config::Config &proposed, const control::ClusterStatus &status)
{
    const control::NodeRow *master = status.master ? status.find(*status.master) : nullptr;
    const bool hasMaster
        = master != nullptr && (master->id == status.self || master->link == u"up");
    if (!status.keepsData || proposed.cluster.election != config::ElectionMode::Quorum)
        return {};
    QStringList removed;
    for (const control::NodeRow &row : status.nodes) {
        const QString host = QUrl(row.uri).host();
        const bool isListed
            = std::ranges::any_of(proposed.cluster.machines, [&](const config::Machine &one) {
                  return one.uri.host() == host || one.id == NodeId(row.id.toStdString());
              });
        if (!isListed && row.id != status.self && row.role != u"witness")
            removed += row.id.isEmpty() ? host : row.id;
    }
    if (hasMaster && removed.contains(master->id))
        return fail(ErrorCode::Refused, {},
            u"%1 cannot be removed while it is master, because the replicas would stop following it"_s
                .arg(master->id),
            u"run 'clustd switchover' first"_s);
    if (hasMaster || removed.isEmpty())
        return {};
    return fail(ErrorCode::Refused, {},
        u"%1 cannot be removed while there is no master, because the newest data may be there"_s
            .arg(removed.join(u", "_s)),
        u"apply again when a master is elected ('clustd status' says what is missing); --force "
        u"changes the files anyway, but does not restore a quorum"_s);
}

Result<QJsonObject> buildConfigValidationRequest(const config::Loaded &loaded, bool renewsJoinKey)
{
    const config::Config &config = *loaded.config;
    for (const config::Machine &machine : config.cluster.machines) {
        if (std::optional<Error> why = whyNotFor(machine, loaded))
            return fail(std::move(*why));
    }
    QJsonObject offer{
        {u"step"_s, u"check"_s}, {u"config"_s, QString::fromLatin1(loaded.yaml.toBase64())}};
    if (config.cluster.machines.empty())
        return offer;
    // Read the current join key, or generate one if there is none. Do not save a generated key
    // here, because validation must change nothing. Each machine receives the key with the new
    // configuration, and saves it after installing that configuration.
    const runner::JoinKey current
        = runner::JoinKey::readFrom(config.stateDir).value_or(runner::JoinKey::generate());
    const runner::JoinKey key = renewsJoinKey ? runner::JoinKey::generate() : current;
    offer[u"key"_s] = QString::fromLatin1(key.text());
    const QList<runner::Admission> known
        = runner::Admissions::readFrom(current, config.stateDir).all();
    QJsonArray admissions;
    for (const runner::Admission &one : known)
        admissions += key.sign(one.entry, one.sequenceNumber).signedText;
    offer[u"admissions"_s] = admissions;
    return offer;
}

ConfigValidationResult validateConfigOnTargets(
    const std::vector<RolloutTarget> &targets, const QJsonObject &offer)
{
    ConfigValidationResult check;
    QHash<QString, QStringList> machinesByChange;
    for (const RolloutTarget &target : targets) {
        const Result<QJsonObject> answer = target.sendRequest(offer);
        if (!answer) {
            check.refusals
                += Error{{}, target.machineName, answer.error().what, answer.error().remedy};
            continue;
        }
        check.changedConfigKeys += changedKeysIn(QCborMap::fromJsonObject(*answer));
        if (!target.uri.isEmpty())
            check.previousConfigBase64 = (*answer)[u"previous"_s].toString();
        for (const QString &change : (*answer)[u"changes"_s].toVariant().toStringList()) {
            if (!machinesByChange.contains(change))
                check.changeDescriptions += change;
            machinesByChange[change] += target.machineName;
        }
    }
    for (QString &change : check.changeDescriptions) {
        if (const QStringList &names = machinesByChange[change];
            std::size_t(names.size()) < targets.size())
            change += u" (on %1)"_s.arg(names.join(u", "_s));
    }
    return check;
}

Result<void> runRollout(const std::vector<RolloutTarget> &targets,
    const ConfigValidationResult &check, Unfinished &record)
{
    const DeferredSignals deferred;
    const bool wasUnfinished = record.exists();
    if (Result<void> stored = record.saveProgress(); !stored)
        return stored;
    for (auto next = targets.begin(); next != targets.end(); ++next) {
        const Result<QJsonObject> put = next->sendRequest({{u"step"_s, u"put"_s}});
        if (put)
            continue;
        QStringList uncertain;
        if (put.error().code != ErrorCode::Refused)
            uncertain += next->machineName;
        for (auto done = targets.begin(); done != next; ++done) {
            QJsonObject undo{{u"step"_s, u"undo"_s}};
            if (done->uri.isEmpty())
                undo[u"previous"_s] = check.previousConfigBase64;
            if (!done->sendRequest(undo))
                uncertain += done->machineName;
        }
        Error why{ErrorCode::Refused, next->machineName, put.error().what,
            uncertain.isEmpty()
                ? u"all other machines have their previous file"_s
                : u"the new file may be in effect on %1"_s.arg(uncertain.join(u", "_s))};
        if (wasUnfinished || !uncertain.isEmpty())
            return fail(record.failure(why));
        record.remove();
        return fail(std::move(why));
    }
    record.remove();
    return {};
}

} // namespace clustd::provisioning
