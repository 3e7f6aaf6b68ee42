#include "drivers/postgresql/files/persistent_replication_state.h"

#include <QFile>

#include <array>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::array<std::pair<PersistentReplicationState::Role, const char *>, 3>
    kPersistedRoleNames{{{PersistentReplicationState::Role::Primary, "primary"},
        {PersistentReplicationState::Role::Replica, "replica"},
        {PersistentReplicationState::Role::RepairedReplica, "mended"}}};

} // namespace

PersistentReplicationState::PersistentReplicationState(
    const ProcessScope &scope, const QString &driver)
    : m_roleAndHistoryFile(scope, driver, u"history"_s)
    , m_preRepairPositionFile(scope, driver, u"touched"_s)
    , m_divergenceLsnFile(scope, driver, u"parted"_s)
    , m_unusableDataMarker(scope, driver, u"rewinding"_s)
    , m_everHadDataMarkerFile(scope, driver, u"copy"_s)
    , m_tablespacePathsFile(scope, driver, u"tablespaces"_s)
    , m_dataReplacementRequestMarker(scope, driver, u"replace"_s)
    , m_generation(scope, driver)
    , m_volumes(scope, driver)
{
    // The history file holds the replication role, the system identifier and the write history, for
    // example "replica 7721968849635991634 5@50331648,7@83886080". Each history entry is a master's
    // election term and the WAL position at which its writes begin.
    const QList<QByteArray> fields = m_roleAndHistoryFile.readAll().split(' ');
    for (const auto &[role, name] : kPersistedRoleNames) {
        if (fields.value(0) == name)
            m_recordedRole = role;
    }
    m_systemId = QString::fromLatin1(fields.value(1));
    m_writeHistory = WriteHistory::fromText(QString::fromLatin1(fields.value(2)));
    if (m_preRepairPositionFile.exists()) {
        const QList<QByteArray> words = m_preRepairPositionFile.readAll().split(' ');
        m_positionBeforeRepair
            = DataCopy{Term{words.value(0).toULongLong()}, words.value(1).toULongLong(), false};
    }
    if (m_divergenceLsnFile.exists())
        m_divergenceLsn = m_divergenceLsnFile.readAll().toULongLong();
}

Result<void> PersistentReplicationState::setDataReplacementRequested(bool isRequested)
{
    if (isRequested)
        return m_dataReplacementRequestMarker.write();
    m_dataReplacementRequestMarker.remove();
    return {};
}

Result<void> PersistentReplicationState::recordRoleAndHistory(
    Role role, const QString &system, const WriteHistory &history)
{
    if (role == Role::RepairedReplica || role == Role::Primary)
        m_dataReplacementRequestMarker.remove();
    Result<void> stored = hasEverHadData() ? Result<void>() : m_everHadDataMarkerFile.write();
    if (!stored || (role == m_recordedRole && system == m_systemId && history == m_writeHistory))
        return stored;
    for (const auto &[known, name] : kPersistedRoleNames) {
        if (known == role)
            stored = m_roleAndHistoryFile.write(
                name + (u' ' + system + u' ' + history.toText()).toLatin1());
    }
    if (!stored)
        return stored;
    m_recordedRole = role;
    m_systemId = system;
    m_writeHistory = history;
    return {};
}

void PersistentReplicationState::recordFinishedRepair(
    const QString &system, const WriteHistory &history)
{
    m_unstoredRepair = FinishedRepair{system, history};
    (void)storeFinishedRepair(); // The next start of the server reports a failure.
}

Result<void> PersistentReplicationState::storeFinishedRepair()
{
    if (!m_unstoredRepair)
        return {};
    Result<void> stored = recordRoleAndHistory(
        Role::RepairedReplica, m_unstoredRepair->systemId, m_unstoredRepair->history);
    if (stored) {
        m_unstoredRepair.reset();
        clearDivergenceLsn();
    }
    return stored;
}

Result<void> PersistentReplicationState::recordPositionBeforeRepair(DataCopy position)
{
    return m_positionBeforeRepair ? Result<void>() : storePositionBeforeRepair(position);
}

Result<void> PersistentReplicationState::storePositionBeforeRepair(DataCopy position)
{
    position.isWhole = false;
    Result<void> stored = m_preRepairPositionFile.write(
        QByteArray::number(position.token.value()) + ' ' + QByteArray::number(position.offset));
    if (stored)
        m_positionBeforeRepair = position;
    return stored;
}

Result<void> PersistentReplicationState::limitPositionBeforeRepairTo(const DataCopy &end)
{
    if (!m_positionBeforeRepair
        || std::pair(m_positionBeforeRepair->token, m_positionBeforeRepair->offset)
            <= std::pair(end.token, end.offset))
        return {};
    return storePositionBeforeRepair(end);
}

void PersistentReplicationState::clearPositionBeforeRepair()
{
    m_preRepairPositionFile.remove();
    m_positionBeforeRepair.reset();
}

Result<void> PersistentReplicationState::recordDivergenceLsn(quint64 from)
{
    Result<void> stored = m_divergenceLsnFile.write(QByteArray::number(from));
    if (stored)
        m_divergenceLsn = from;
    return stored;
}

void PersistentReplicationState::clearDivergenceLsn()
{
    if (std::exchange(m_divergenceLsn, std::nullopt))
        m_divergenceLsnFile.remove();
}

Result<void> PersistentReplicationState::markDataUnusable()
{
    const Result<void> marked = m_unusableDataMarker.write();
    return marked ? m_generation.stopTracking() : marked;
}

void PersistentReplicationState::markDataUsable()
{
    if (m_unusableDataMarker.exists())
        m_unusableDataMarker.remove();
}

Result<bool> PersistentReplicationState::detectReplacement(const DataDirectory &data)
{
    if (!m_generation.isTracking())
        return false;
    const Result<bool> isRecognized = m_generation.recognizes(data);
    if (!isRecognized)
        return fail(isRecognized.error());
    if (*isRecognized)
        return false;
    // The system identifier stays, so that a restored copy starts as a replica and writes no WAL.
    // The generation is raised last, because a crash before that makes the next start repeat this.
    Result<void> stored = m_recordedRole == Role::Unknown
        ? Result<void>()
        : recordRoleAndHistory(Role::Replica, m_systemId, {});
    if (stored) {
        clearDivergenceLsn();
        clearPositionBeforeRepair();
        stored = m_generation.raise();
    }
    return stored ? Result<bool>(true) : fail(stored.error());
}

std::optional<DataAbsence> PersistentReplicationState::findAbsence(const DataDirectory &data) const
{
    if (!hasEverHadData())
        return std::nullopt;
    return m_volumes.findAbsence(data, m_generation.recognizes(data).value_or(false));
}

Result<void> PersistentReplicationState::abandonAbsentData()
{
    m_volumes.forget();
    return m_generation.isTracking() ? m_generation.raise() : Result<void>();
}

QStringList PersistentReplicationState::tablespacePaths() const
{
    return QFile::decodeName(m_tablespacePathsFile.readAll()).split(u'\n', Qt::SkipEmptyParts);
}

void PersistentReplicationState::setTablespacePaths(const QStringList &paths)
{
    if (paths != tablespacePaths())
        m_tablespacePathsFile.writeOrWarn(QFile::encodeName(paths.join(u'\n')));
}

} // namespace clustd::drivers
