#include "drivers/postgresql/persistent_replication_state.h"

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

void PersistentReplicationState::setDataReplacementRequested(bool isRequested)
{
    if (isRequested)
        m_dataReplacementRequestMarker.write();
    else
        m_dataReplacementRequestMarker.remove();
}

void PersistentReplicationState::recordRoleAndHistory(
    Role role, const QString &system, const WriteHistory &history)
{
    if (role == Role::RepairedReplica || role == Role::Primary)
        setDataReplacementRequested(false);
    if (!m_everHadDataMarkerFile.exists())
        m_everHadDataMarkerFile.write();
    if (role == m_recordedRole && system == m_systemId && history == m_writeHistory)
        return;
    m_recordedRole = role;
    m_systemId = system;
    m_writeHistory = history;
    for (const auto &[known, name] : kPersistedRoleNames) {
        if (known == role)
            m_roleAndHistoryFile.write(name + (u' ' + system + u' ' + history.toText()).toLatin1());
    }
}

void PersistentReplicationState::recordPositionBeforeRepair(DataCopy position)
{
    if (m_positionBeforeRepair)
        return;
    position.isWhole = false;
    m_positionBeforeRepair = position;
    m_preRepairPositionFile.write(
        QByteArray::number(position.token.value()) + ' ' + QByteArray::number(position.offset));
}

void PersistentReplicationState::limitPositionBeforeRepairTo(const DataCopy &end)
{
    if (!m_positionBeforeRepair
        || std::pair(m_positionBeforeRepair->token, m_positionBeforeRepair->offset)
            <= std::pair(end.token, end.offset))
        return;
    m_positionBeforeRepair.reset();
    recordPositionBeforeRepair(end);
}

void PersistentReplicationState::clearPositionBeforeRepair()
{
    m_preRepairPositionFile.remove();
    m_positionBeforeRepair.reset();
}

void PersistentReplicationState::setDivergenceLsn(std::optional<quint64> from)
{
    if (std::exchange(m_divergenceLsn, from) == from)
        return;
    if (from)
        m_divergenceLsnFile.write(QByteArray::number(*from));
    else
        m_divergenceLsnFile.remove();
}

void PersistentReplicationState::setDataUnusable(bool isBroken)
{
    if (isBroken)
        m_unusableDataMarker.write();
    else if (m_unusableDataMarker.exists())
        m_unusableDataMarker.remove();
}

QStringList PersistentReplicationState::tablespacePaths() const
{
    return QFile::decodeName(m_tablespacePathsFile.readAll()).split(u'\n', Qt::SkipEmptyParts);
}

void PersistentReplicationState::setTablespacePaths(const QStringList &paths)
{
    if (paths != tablespacePaths())
        m_tablespacePathsFile.write(QFile::encodeName(paths.join(u'\n')));
}

} // namespace clustd::drivers
