#include "provisioning/membership.h"

#include "drivers/chain/former_run.h"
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

} // namespace

Result<void> writeStateFile(const config::Config &config, const char *name, const QByteArray &bytes)
{
    using Missing = TrustedFolder::Missing;
    for (const auto &[path, missing] :
        {std::pair(QFileInfo(config.stateDir).path(), Missing::MadeWithParents),
            std::pair(config.stateDir, Missing::Made)}) {
        // A sticky folder above it is none to write in, and is there already.
        if (QFileInfo::exists(path))
            continue;
        const auto folder = TrustedFolder::open(QFile::encodeName(path).toStdString(), missing);
        if (!folder)
            return fail(toError(folder.error(), path, ErrorCode::System));
    }
    return replaceTrustedFile(config.stateDir + u'/' + QLatin1StringView(name), bytes);
}

Result<void> forgetCluster(const config::Config &config)
{
    for (const char *name : {kVoteName, "commitment", storage::kNamesName, storage::kSettingsName,
             drivers::kRunRecordName, runner::kJoinKeyName, runner::kAdmissionsName,
             runner::kDepartureName}) {
        QFile file(config.stateDir + u'/' + QLatin1StringView(name));
        if (file.exists() && !file.remove())
            return fail(ErrorCode::System, file.fileName(),
                u"cannot be deleted: "_s + file.errorString(), u"run this as root"_s);
    }
    return {};
}

Result<void> beginCluster(const config::Config &config)
{
    if (Result<void> forgotten = forgetCluster(config); !forgotten)
        return forgotten;
    if (const auto key = joinKeyOf(config); !key)
        return fail(key.error());
    const NodeId &id = config.cluster.id;
    return writeStateFile(config, kVoteName,
        storage::formatState({config.cluster.name.toStdString(), id}, election::firstState(id)));
}

bool isOnlyVoter(const config::Config &config)
{
    const QByteArray vote = runner::readStateFile(config.stateDir, kVoteName) + '\n';
    const std::optional<storage::StateOwner> owner = storage::ownerOf(vote);
    if (!owner)
        return false;
    const Result<election::DurableState> state = storage::parseState(*owner, vote);
    return state && state->set->size() == 1;
}

Result<runner::JoinKey> joinKeyOf(const config::Config &config)
{
    if (const auto known = runner::JoinKey::readFrom(config.stateDir))
        return *known;
    const runner::JoinKey key = runner::JoinKey::fresh();
    const Result<void> stored = storeJoinKey(config, key, {});
    return stored ? Result<runner::JoinKey>(key) : fail(stored.error());
}

Result<void> storeJoinKey(
    const config::Config &config, const runner::JoinKey &key, const runner::Admissions &admissions)
{
    // These first: with the key alone, what the file has had long ago would count again.
    const Result<void> stored = writeStateFile(config, runner::kAdmissionsName, admissions.text());
    return stored ? writeStateFile(config, runner::kJoinKeyName, key.text() + '\n') : stored;
}

} // namespace clustd::provisioning
