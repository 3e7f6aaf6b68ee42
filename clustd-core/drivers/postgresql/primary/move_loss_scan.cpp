#include "drivers/postgresql/primary/move_loss_scan.h"

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// Prints "t|NAME" for a failover slot, and "f|NAME" for another logical slot. An invalidated slot
/// is already lost. Older servers lack the columns that are read through JSON.
constexpr QStringView kListLogicalSlotsSql
    = u"SELECT to_jsonb(s) @> '{\"failover\": true}', slot_name FROM pg_replication_slots s WHERE "
      u"slot_type = 'logical' AND NOT temporary AND wal_status IS DISTINCT FROM 'lost' AND "
      u"to_jsonb(s) ->> 'invalidation_reason' IS NULL ORDER BY 2;";

/// Prints the OID of each database that has an init fork, as every unlogged relation does. Any
/// other output means that the search is incomplete.
constexpr auto kListUnloggedDatabasesScript = R"(cd "$1" || exit
set -- base/
for d in pg_tblspc/*/PG_*/; do [ ! -d "$d" ] || set -- "$@" "$d"; done
{ find "$@" -name '*_init' || echo failed; } | sed 's,/[^/]*$,,; s,.*/,,' | uniq)";

/// Connects to the database %1. If tables have rows or sequences were used, prints up to three of
/// them and quits.
/// - A COPY to /dev/full fails as soon as it has written a row. A SELECT would be unsafe, because
///   its planning runs the functions in the table's index expressions as a superuser.
/// - A database's own settings could make the session assume a role that sees fewer rows.
/// - The inner block always ends with an exception, which releases the relation's lock.
constexpr QStringView kScanDatabaseSql = uR"(\connect -reuse-previous=on postgresql:///%1
SET role = none; SET row_security = off; SET lock_timeout = '500ms'; SET statement_timeout = %2;
DO $$DECLARE r record; is_used bool; names text[] := '{}'; BEGIN
    FOR r IN SELECT oid::regclass AS id, relkind, relname FROM pg_class
            WHERE relpersistence = 'u' AND relkind IN ('r', 'S') ORDER BY oid LOOP
        BEGIN
            IF r.relkind = 'S' THEN
                EXECUTE format('SELECT is_called OR last_value <> seqstart FROM %s, pg_sequence '
                    'WHERE seqrelid = $1', r.id) INTO is_used USING r.id;
                IF is_used THEN RAISE disk_full; END IF;
            ELSIF pg_relation_size(r.id) > 0 THEN
                EXECUTE format('COPY %s TO ''/dev/full''', r.id);
            END IF;
            RAISE no_data_found;
        EXCEPTION
            WHEN no_data_found THEN NULL;
            WHEN disk_full THEN names := names || r.id::text;
            WHEN OTHERS THEN names := names || (r.id || ' (locked or unreadable)');
        END;
        EXIT WHEN cardinality(names) = 3;
    END LOOP;
    PERFORM set_config('clustd.unlogged', array_to_string(names, ', '), false);
END$$;
SELECT 'found:' || names || ' in database ' || current_database()
    FROM current_setting('clustd.unlogged') names WHERE names <> '';
\if :ROW_COUNT
\quit
\endif
)";

} // namespace

MoveLossScan::MoveLossScan(LocalServer &server, QObject *parent)
    : QObject(parent)
    , m_server(server)
    , m_tool(this)
    , m_scan(this)
{
}

void MoveLossScan::start(const FindLosses &command)
{
    cancel();
    m_timeout = command.timeout;
    m_report = {command.askedAt};
    m_server.query(kListLogicalSlotsSql.toString(),
        m_scan.whileOn([this, command](const Result<QStringList> &rows) {
            if (!rows)
                return finish(rows.error().text());
            recordSlots(*rows);
            if (!command.includesUnloggedData)
                return finish();
            Q_EMIT reported(m_report);
            listDatabases();
        }));
}

void MoveLossScan::cancel()
{
    m_scan.forget();
    m_tool.cancel();
}

void MoveLossScan::recordSlots(const QStringList &rows)
{
    auto &failover = m_report.findings.failoverSlots.emplace();
    auto &others = m_report.findings.logicalSlots.emplace();
    for (const QString &row : rows)
        (row.startsWith("t|"_L1) ? failover : others).push_back(row.mid(2).toStdString());
}

/// The search only saves time. If it fails, all databases are scanned.
void MoveLossScan::listDatabases()
{
    m_tool.start(
        m_server.toolSpec({u"/bin/sh"_s, u"-c"_s, QString::fromLatin1(kListUnloggedDatabasesScript),
            u"sh"_s, m_server.directory().path()}),
        u"sh"_s, m_timeout, m_scan.whileOn([this](const Result<QStringList> &oids) {
            const auto isOid = [](const QString &line) { return line.toUInt() != 0; };
            if (!oids || !std::ranges::all_of(*oids, isOid))
                readDatabaseNames(u"datallowconn"_s);
            else if (oids->isEmpty())
                scanDatabases({});
            else
                readDatabaseNames(u"oid IN (%1)"_s.arg(oids->join(u',')));
        }));
}

/// A name may contain any byte, so it travels in hexadecimal. The connection limit -2 marks a
/// database that was partly dropped.
void MoveLossScan::readDatabaseNames(const QString &condition)
{
    m_server.query(u"SELECT encode(convert_to(datname, 'SQL_ASCII'), 'hex') FROM pg_database WHERE "
                   u"datconnlimit <> -2 AND %1 ORDER BY datname;"_s.arg(condition),
        m_scan.whileOn([this](const Result<QStringList> &hexNames) {
            if (hexNames)
                scanDatabases(*hexNames);
            else
                finish(hexNames.error().text());
        }));
}

/// One psql visits all databases, because starting it takes longer than scanning most of them.
void MoveLossScan::scanDatabases(const QStringList &hexNames)
{
    const auto record = [this](const Result<QStringList> &lines) {
        if (!lines)
            return finish(lines.error().text());
        auto &names = m_report.findings.unloggedData.emplace();
        for (const QString &line : *lines) {
            if (line.startsWith("found:"_L1))
                names.push_back(line.section(u':', 1).toStdString());
        }
        finish();
    };
    if (hexNames.isEmpty())
        return record(QStringList());
    QString script = u"\\set ON_ERROR_STOP on\n"_s;
    for (const QString &hex : hexNames) {
        const QByteArray name = QByteArray::fromHex(hex.toLatin1()).toPercentEncoding();
        script += kScanDatabaseSql.arg(QString::fromLatin1(name), QString::number(m_timeout / 1ms));
    }
    m_tool.start(m_psql, u"psql"_s, m_timeout, m_scan.whileOn(record), script.toUtf8());
}

void MoveLossScan::finish(const QString &obstacle)
{
    m_report.isFinal = true;
    m_report.obstacle = obstacle;
    Q_EMIT reported(m_report);
}

} // namespace clustd::drivers
