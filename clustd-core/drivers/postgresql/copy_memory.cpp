#include "drivers/postgresql/copy_memory.h"

#include <QFile>

#include <array>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::array<std::pair<CopyMemory::Role, const char *>, 3> kRoles{
    {{CopyMemory::Role::Primary, "primary"}, {CopyMemory::Role::Replica, "replica"},
        {CopyMemory::Role::Repaired, "mended"}}};

} // namespace

CopyMemory::CopyMemory(const ProcessScope &scope, const QString &driver)
    : m_historyFile(scope, driver, u"history"_s)
    , m_positionBeforeRepairFile(scope, driver, u"touched"_s)
    , m_divergencePointFile(scope, driver, u"parted"_s)
    , m_unusableDataMarker(scope, driver, u"rewinding"_s)
    , m_hadDataMarker(scope, driver, u"copy"_s)
    , m_tablespacePathsFile(scope, driver, u"tablespaces"_s)
    , m_replacementRequestMarker(scope, driver, u"replace"_s)
{
    // The history file holds the replication role, the system identifier and the write history, for
    // example "replica 7721968849635991634 5@50331648,7@83886080".
    const QList<QByteArray> fields = m_historyFile.readAll().split(' ');
    for (const auto &[role, name] : kRoles) {
        if (fields.value(0) == name)
            m_role = role;
    }
    m_systemId = QString::fromLatin1(fields.value(1));
    m_history = WriteHistory::fromText(QString::fromLatin1(fields.value(2)));
    if (m_positionBeforeRepairFile.exists()) {
        const QList<QByteArray> words = m_positionBeforeRepairFile.readAll().split(' ');
        m_positionBeforeRepair
            = DataCopy{Term{words.value(0).toULongLong()}, words.value(1).toULongLong(), false};
    }
    if (m_divergencePointFile.exists())
        m_divergencePoint = m_divergencePointFile.readAll().toULongLong();
}

void CopyMemory::setReplacementAsked(bool isAsked)
{
    if (isAsked)
        m_replacementRequestMarker.write();
    else
        m_replacementRequestMarker.remove();
}

void CopyMemory::record(Role role, const QString &system, const WriteHistory &history)
{
    if (role == Role::Repaired || role == Role::Primary)
        setReplacementAsked(false);
    if (!m_hadDataMarker.exists())
        m_hadDataMarker.write();
    if (role == m_role && system == m_systemId && history == m_history)
        return;
    m_role = role;
    m_systemId = system;
    m_history = history;
    for (const auto &[known, name] : kRoles) {
        if (known == role)
            m_historyFile.write(name + (u' ' + system + u' ' + history.toText()).toLatin1());
    }
}

void CopyMemory::recordPositionBeforeRepair(DataCopy copy)
{
    if (m_positionBeforeRepair)
        return;
    copy.isWhole = false;
    m_positionBeforeRepair = copy;
    m_positionBeforeRepairFile.write(
        QByteArray::number(copy.token.value()) + ' ' + QByteArray::number(copy.offset));
}

void CopyMemory::limitPositionBeforeRepair(const DataCopy &end)
{
    if (!m_positionBeforeRepair
        || std::pair(m_positionBeforeRepair->token, m_positionBeforeRepair->offset)
            <= std::pair(end.token, end.offset))
        return;
    m_positionBeforeRepair.reset();
    recordPositionBeforeRepair(end);
}

void CopyMemory::clearPositionBeforeRepair()
{
    m_positionBeforeRepairFile.remove();
    m_positionBeforeRepair.reset();
}

void CopyMemory::setDivergence(std::optional<quint64> from)
{
    if (std::exchange(m_divergencePoint, from) == from)
        return;
    if (from)
        m_divergencePointFile.write(QByteArray::number(*from));
    else
        m_divergencePointFile.remove();
}

void CopyMemory::setBroken(bool isBroken)
{
    if (isBroken)
        m_unusableDataMarker.write();
    else if (m_unusableDataMarker.exists())
        m_unusableDataMarker.remove();
}

QStringList CopyMemory::tablespaces() const
{
    return QFile::decodeName(m_tablespacePathsFile.readAll()).split(u'\n', Qt::SkipEmptyParts);
}

void CopyMemory::setTablespaces(const QStringList &folders)
{
    if (folders != tablespaces())
        m_tablespacePathsFile.write(QFile::encodeName(folders.join(u'\n')));
}

} // namespace clustd::drivers
