#include "drivers/postgresql/slot_watch.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kLostShown = 1h;

QString idleTwin(const QString &name)
{
    return u"FROM pg_replication_slots WHERE slot_name = %1 AND slot_type = 'physical' AND NOT "
           u"active"_s.arg(sqlText(name));
}

/// One that is worn out, or that holds back the clean-up of rows for a former reader, is made anew.
/// @param position of the primary's; empty: it keeps nothing yet
QString keepTwin(const QString &name, const QString &position)
{
    const QString keeps = position.isEmpty() ? u"false"_s : u"true"_s;
    QString sql
        = u"SELECT pg_drop_replication_slot(slot_name) %1 AND ((restart_lsn IS NOT NULL) <> %3 OR "
          u"xmin IS NOT NULL OR catalog_xmin IS NOT NULL); SELECT "
          u"pg_create_physical_replication_slot(%2, %3) WHERE NOT EXISTS (SELECT FROM "
          u"pg_replication_slots WHERE slot_name = %2); "_s.arg(
              idleTwin(name), sqlText(name), keeps);
    if (!position.isEmpty())
        sql += u"SELECT pg_replication_slot_advance(slot_name, %2) %1 AND restart_lsn < least(%2, "
               u"pg_last_wal_replay_lsn()); "_s.arg(idleTwin(name), sqlText(position));
    return sql;
}

} // namespace

SlotWatch::SlotWatch(
    PsqlSession &server, const ProcessScope &scope, const QString &driver, QObject *parent)
    : QObject(parent)
    , m_server(server)
    , m_note(scope, driver, u"slots"_s)
    , m_self(scope.node)
{
    // "cm-1 barman debezium"
    const QStringList words = QString::fromUtf8(m_note.text()).split(u' ', Qt::SkipEmptyParts);
    m_master = words.value(0);
    for (const QString &name : words.mid(1))
        m_known += name;
}

void SlotWatch::remember(const QString &master, const QSet<QString> &names)
{
    const bool isNews = names != m_known || (master != m_master && !names.isEmpty());
    m_master = master;
    m_known = names;
    if (isNews)
        m_note.write((QStringList{master} + names.values()).join(u' ').toUtf8());
}

void SlotWatch::noteOwn(const QStringList &names)
{
    QSet<QString> others;
    for (const QString &name : names) {
        if (!name.startsWith("clustd_"_L1) && !name.startsWith("pg_"_L1))
            others += name;
    }
    remember(m_self, others);
}

void SlotWatch::end()
{
    tell(u"slot-lost"_s, {});
    tell(u"slot-unused"_s, {});
}

void SlotWatch::look(const QString &master, PsqlSession &primary)
{
    primary.ask(queries::foreignSlots(), 5s,
        [this, master, isHere = &primary == &m_server](const Result<QList<queries::Slot>> &rows) {
            if (rows)
                onPrimaryRead(master, *rows, isHere);
        });
}

void SlotWatch::onPrimaryRead(const QString &master, const QList<queries::Slot> &rows, bool isHere)
{
    const Instant now = clusterNow();
    QSet<QString> names;
    QString sql;
    QStringList texts;
    for (const queries::Slot &slot : rows) {
        names += slot.name;
        if (isHere && slot.isLost)
            texts += u"the replication slot %1 has fallen behind by more than "
                     u"max_slot_wal_keep_size -> drop it and create it again; its program has lost "
                     u"its place"_s.arg(slot.name);
        if (!isHere && slot.isPhysical)
            sql += keepTwin(slot.name, slot.restartLsn);
    }
    for (const QString &gone : m_known - names) {
        if (master != m_master) // Else somebody has dropped it.
            m_lost.insert(gone, now);
        if (!isHere)
            sql += u"SELECT pg_drop_replication_slot(slot_name) %1; "_s.arg(idleTwin(gone));
    }
    remember(master, names);
    m_lost.removeIf([&](const std::pair<const QString &, Instant &> &lost) {
        return names.contains(lost.first) || now - lost.second >= kLostShown;
    });
    if (const QStringList missing = m_lost.keys(); !missing.isEmpty())
        texts += u"the former primary had the replication slot %1, and %2 does not -> create it "
                 u"there; its program has lost its place"_s.arg(missing.join(u", "_s), master);
    tell(u"slot-lost"_s, texts.join(u"; "_s));
    if (!sql.isEmpty())
        m_server.ask(sql, 5s, [](const auto &) {});
    m_server.ask(
        queries::unusedSlots(), 5s, [this, isHere](const Result<QList<queries::Slot>> &unused) {
            if (unused)
                tellUnused(*unused, isHere);
        });
}

void SlotWatch::tellUnused(const QList<queries::Slot> &rows, bool isHere)
{
    QStringList texts;
    for (const queries::Slot &slot : rows) {
        const QString &name = slot.name;
        if (isHere || !m_known.contains(name) || !slot.isPhysical) // Not for twins
            texts
                += u"nobody reads the replication slot %1, for which WAL is kept here -> start its "
                   u"program, or SELECT pg_drop_replication_slot('%1') on this machine"_s.arg(name);
    }
    tell(u"slot-unused"_s, texts.join(u"; "_s));
}

void SlotWatch::tell(const QString &code, const QString &what)
{
    if (std::exchange(m_told[code], what) != what)
        Q_EMIT alarmed(code, what);
}

} // namespace clustd::drivers
