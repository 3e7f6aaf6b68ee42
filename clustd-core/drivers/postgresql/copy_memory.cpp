#include "drivers/postgresql/copy_memory.h"

#include <QFile>

#include <array>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::array<std::pair<CopyMemory::Role, const char *>, 3> kRoles{
    {{CopyMemory::Role::Primary, "primary"}, {CopyMemory::Role::Replica, "replica"},
        {CopyMemory::Role::Mended, "mended"}}};

} // namespace

CopyMemory::CopyMemory(const ProcessScope &scope, const QString &driver)
    : m_historyNote(scope, driver, u"history"_s)
    , m_beforeNote(scope, driver, u"touched"_s)
    , m_partingNote(scope, driver, u"parted"_s)
    , m_brokenNote(scope, driver, u"rewinding"_s)
    , m_copyNote(scope, driver, u"copy"_s)
    , m_tablespacesNote(scope, driver, u"tablespaces"_s)
    , m_replaceNote(scope, driver, u"replace"_s)
{
    // "replica 7721968849635991634 5@50331648,7@83886080"
    const QList<QByteArray> said = m_historyNote.text().split(' ');
    for (const auto &[role, name] : kRoles) {
        if (said.value(0) == name)
            m_role = role;
    }
    m_system = QString::fromLatin1(said.value(1));
    m_history = WriteHistory::fromText(QString::fromLatin1(said.value(2)));
    if (m_beforeNote.isThere()) {
        const QList<QByteArray> words = m_beforeNote.text().split(' ');
        m_before
            = DataCopy{Term{words.value(0).toULongLong()}, words.value(1).toULongLong(), false};
    }
    if (m_partingNote.isThere())
        m_parting = m_partingNote.text().toULongLong();
}

void CopyMemory::setReplacementAsked(bool isAsked)
{
    if (isAsked)
        m_replaceNote.write();
    else
        m_replaceNote.remove();
}

void CopyMemory::note(Role role, const QString &system, const WriteHistory &history)
{
    if (role == Role::Mended || role == Role::Primary)
        setReplacementAsked(false);
    if (!m_copyNote.isThere())
        m_copyNote.write();
    if (role == m_role && system == m_system && history == m_history)
        return;
    m_role = role;
    m_system = system;
    m_history = history;
    for (const auto &[known, name] : kRoles) {
        if (known == role)
            m_historyNote.write(name + (u' ' + system + u' ' + history.toText()).toLatin1());
    }
}

void CopyMemory::noteBefore(DataCopy copy)
{
    if (m_before)
        return;
    copy.isWhole = false;
    m_before = copy;
    m_beforeNote.write(
        QByteArray::number(copy.token.value()) + ' ' + QByteArray::number(copy.offset));
}

void CopyMemory::limitBefore(const DataCopy &end)
{
    if (!m_before
        || std::pair(m_before->token, m_before->offset) <= std::pair(end.token, end.offset))
        return;
    m_before.reset();
    noteBefore(end);
}

void CopyMemory::forgetBefore()
{
    m_beforeNote.remove();
    m_before.reset();
}

void CopyMemory::setParting(std::optional<quint64> from)
{
    if (std::exchange(m_parting, from) == from)
        return;
    if (from)
        m_partingNote.write(QByteArray::number(*from));
    else
        m_partingNote.remove();
}

void CopyMemory::setBroken(bool isBroken)
{
    if (isBroken)
        m_brokenNote.write();
    else if (m_brokenNote.isThere())
        m_brokenNote.remove();
}

QStringList CopyMemory::tablespaces() const
{
    return QFile::decodeName(m_tablespacesNote.text()).split(u'\n', Qt::SkipEmptyParts);
}

void CopyMemory::setTablespaces(const QStringList &folders)
{
    if (folders != tablespaces())
        m_tablespacesNote.write(QFile::encodeName(folders.join(u'\n')));
}

} // namespace clustd::drivers
