#include "provisioning/membership.h"

#include "drivers/chain/former_run.h"
#include "provisioning/driver_hooks.h"
#include "provisioning/founder.h"
#include "storage/machine_names.h"
#include "storage/settings.h"
#include "storage/state_file.h"
#include "util/trusted_file.h"

#include <QFile>
#include <QFileInfo>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr const char *kVoteName = "vote";
constexpr const char *kCommitmentFileName = "commitment";

Result<void> removeStateFiles(const config::Config &config, const QList<const char *> &names)
{
    for (const char *name : names) {
        QFile file(config.stateDir + u'/' + QLatin1StringView(name));
        if (file.exists() && !file.remove())
            return fail(ErrorCode::System, file.fileName(),
                u"cannot be deleted: "_s + file.errorString(), u"run this as root"_s);
    }
    // Sync the directory. Otherwise the deleted vote file could reappear after a power cut, and be
    // used with a new configuration.
    if (const auto directory
        = TrustedFolder::open(QFile::encodeName(config.stateDir).toStdString()))
        static_cast<void>(directory->sync());
    return {};
}

/// Removes this machine's cluster state, except for the file `commitment`. That file is kept
/// because it records whether the machine has left the cluster.
Result<void> removeStateKeepCommitmentFile(const config::Config &config)
{
    if (const auto data = localDataOf(config)) {
        if (Result<void> cleared = data->setReplacementRequested(false); !cleared)
            return cleared;
    }
    return removeStateFiles(config,
        {kVoteName, storage::kNamesName, storage::kSettingsName, drivers::kRunRecordName,
            runner::kJoinKeyFileName, runner::kAdmissionsFileName, runner::kDepartureFileName,
            runner::kJoinNotesFileName, kFounderFileName});
}

} // namespace

Result<void> createStateDirectory(const config::Config &config)
{
    using Missing = TrustedFolder::Missing;
    for (const auto &[path, missing] :
        {std::pair(QFileInfo(config.stateDir).path(), Missing::MadeWithParents),
            std::pair(config.stateDir, Missing::Made)}) {
        // Call TrustedFolder::open() only to create a missing directory. It also checks owners and
        // permissions, and would reject an existing world-writable parent such as /tmp.
        if (QFileInfo::exists(path))
            continue;
        const auto directory = TrustedFolder::open(QFile::encodeName(path).toStdString(), missing);
        if (!directory)
            return fail(toError(directory.error(), path, ErrorCode::System));
    }
    return {};
}

Result<void> writeStateFile(const config::Config &config, const char *name, const QByteArray &bytes)
{
    if (Result<void> created = createStateDirectory(config); !created)
        return created;
    return replaceTrustedFile(config.stateDir + u'/' + QLatin1StringView(name), bytes);
}

Result<void> removeClusterState(const config::Config &config)
{
    const Result<void> removed = removeStateKeepCommitmentFile(config);
    return removed ? removeStateFiles(config, {kCommitmentFileName}) : removed;
}

Result<void> markAsLeftAndRemoveState(const config::Config &config)
{
    const Result<void> written = writeStateFile(config, kCommitmentFileName, "left\n");
    return written ? removeStateKeepCommitmentFile(config) : written;
}

bool hasLeftCluster(const config::Config &config)
{
    return readCommitmentFile(config).hasLeft && storedVoters(config).isEmpty();
}

Result<void> clearLeftClusterMarker(const config::Config &config)
{
    return readCommitmentFile(config).hasLeft ? removeStateFiles(config, {kCommitmentFileName})
                                              : Result<void>();
}

Result<void> beginCluster(const config::Config &config)
{
    if (Result<void> forgotten = removeClusterState(config); !forgotten)
        return forgotten;
    if (const auto key = joinKeyOf(config); !key)
        return fail(key.error());
    const NodeId &id = config.cluster.id;
    return writeStateFile(config, kVoteName,
        storage::formatState({config.cluster.name.toStdString(), id}, election::firstState(id)));
}

bool awaitsFirstMaster(const config::Config &config)
{
    const std::optional<election::DurableState> state = storedState(config);
    const election::DurableState first = election::firstState(config.cluster.id);
    return state && state->term == first.term && !state->votedFor && *state->set == *first.set
        && state->commitment == first.commitment;
}

std::optional<NodeId> storedVoteOwner(const config::Config &config)
{
    const auto owner = storage::ownerOf(runner::readStateFile(config.stateDir, kVoteName) + '\n');
    return owner ? std::optional(owner->machine) : std::nullopt;
}

std::optional<election::DurableState> storedState(const config::Config &config)
{
    const QByteArray vote = runner::readStateFile(config.stateDir, kVoteName) + '\n';
    const std::optional<storage::StateOwner> owner = storage::ownerOf(vote);
    if (!owner)
        return std::nullopt;
    Result<election::DurableState> state = storage::parseState(*owner, vote);
    if (!state)
        return std::nullopt;
    state->commitment = readCommitmentFile(config);
    return *state;
}

bool isDepartureStored(const config::Config &config)
{
    const Result<storage::Settings> settings = storage::Settings::fromJson(
        runner::readStateFile(config.stateDir, storage::kSettingsName));
    return settings && settings->maintenance.isDeparture
        && settings->maintenance.holds(QDateTime::currentDateTimeUtc());
}

QStringList storedVoters(const config::Config &config)
{
    QStringList ids;
    if (const std::optional<election::DurableState> state = storedState(config)) {
        for (const election::Member &member : state->set->members())
            ids += QString::fromStdString(member.id.value());
    }
    return ids;
}

bool isOnlyVoter(const config::Config &config)
{
    return storedVoters(config) == QStringList{QString::fromStdString(config.cluster.id.value())};
}

election::Commitment readCommitmentFile(const config::Config &config)
{
    return storage::parseCommitment(
        runner::readStateFile(config.stateDir, kCommitmentFileName) + '\n');
}

Result<void> storeSignedDeparture(const config::Config &config)
{
    const std::optional<runner::JoinKey> key = runner::JoinKey::readFrom(config.stateDir);
    if (!key)
        return fail(ErrorCode::Refused, {}, u"this machine has no join key"_s);
    const QString id = QString::fromStdString(config.cluster.id.value());
    runner::Admissions known = runner::Admissions::readFrom(*key, config.stateDir);
    if (const auto last = key->verify(
            QString::fromUtf8(runner::readStateFile(config.stateDir, runner::kDepartureFileName))))
        known.add(*last);
    const runner::Admission departure
        = key->sign({id, config.server.remoteAddress, std::nullopt}, known.numberOf(id) + 1);
    return writeStateFile(config, runner::kDepartureFileName, departure.signedText.toUtf8());
}

Result<runner::JoinKey> joinKeyOf(const config::Config &config)
{
    if (const auto known = runner::JoinKey::readFrom(config.stateDir))
        return *known;
    const runner::JoinKey key = runner::JoinKey::generate();
    const Result<void> stored = storeJoinKey(config, key, {});
    return stored ? Result<runner::JoinKey>(key) : fail(stored.error());
}

Result<void> storeJoinKey(
    const config::Config &config, const runner::JoinKey &key, const runner::Admissions &admissions)
{
    // Write the admissions file before the join key. The file lists the admissions that are already
    // applied. If a crash left only the key, the runner would accept old admissions signed with
    // that key and apply them again.
    const Result<void> stored
        = writeStateFile(config, runner::kAdmissionsFileName, admissions.toFileContent());
    return stored ? writeStateFile(config, runner::kJoinKeyFileName, key.text() + '\n') : stored;
}

} // namespace clustd::provisioning
