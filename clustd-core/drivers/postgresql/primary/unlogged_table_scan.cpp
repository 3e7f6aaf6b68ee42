#include "drivers/postgresql/primary/unlogged_table_scan.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr Duration kUnloggedScanTimeout = std::chrono::seconds(10);

/// Prints the OID of each database in which an unlogged table has pages. Every unlogged relation
/// has an init fork, which is empty only for a table.
constexpr auto kListUnloggedDatabasesScript = R"(cd "$1" || exit
for f in base/*/*_init pg_tblspc/*/*/*/*_init; do
    [ -s "$f" ] || [ ! -s "${f%_init}" ] || { d=${f%/*}; echo "${d##*/}"; }
done | uniq)";

/// Prints up to three tables that have rows. A COPY to /dev/full fails as soon as it has written a
/// row. A SELECT would be unsafe, because its planning runs the functions in the table's index
/// expressions with the privileges of this superuser session.
constexpr auto kListUnloggedTablesSql = R"(\set ON_ERROR_STOP on
SET lock_timeout = '500ms'; SET statement_timeout = '10s';
DO $$DECLARE t regclass; tables text[] := '{}'; BEGIN
    FOR t IN SELECT oid FROM pg_class WHERE relpersistence = 'u' AND relkind = 'r' ORDER BY 1 LOOP
        BEGIN
            IF pg_relation_size(t) > 0 THEN
                EXECUTE format('COPY %s TO %L', t, '/dev/full');
            END IF;
        EXCEPTION
            WHEN disk_full THEN tables := tables || t::text;
            WHEN OTHERS THEN tables := tables || (t || ' (locked or unreadable)');
        END;
        EXIT WHEN cardinality(tables) = 3;
    END LOOP;
    PERFORM set_config('clustd.unlogged', tables::text, false);
END$$;
SELECT 'table:' || t FROM unnest(current_setting('clustd.unlogged')::text[]) t;
)";

QStringList describeUnscanned(const QStringList &databases)
{
    return {u"those of database %1 (not checked)"_s.arg(databases.constFirst())};
}

} // namespace

UnloggedTableScan::UnloggedTableScan(LocalServer &server, QObject *parent)
    : QObject(parent)
    , m_server(server)
    , m_tool(this)
    , m_scan(this)
{
}

void UnloggedTableScan::start()
{
    cancel();
    m_isRunning = true;
    m_tool.start(
        m_server.toolSpec({u"/bin/sh"_s, u"-c"_s, QString::fromLatin1(kListUnloggedDatabasesScript),
            u"sh"_s, m_server.directory().path()}),
        u"sh"_s, kUnloggedScanTimeout, m_scan.whileOn([this](const Result<QStringList> &lines) {
            // A disk that fails must not keep the service on its machine.
            QStringList oids = lines.value_or(QStringList());
            oids.removeIf([](const QString &oid) { return oid.toUInt() == 0; });
            if (oids.isEmpty())
                finish({});
            else
                readDatabaseNames(oids);
        }));
}

void UnloggedTableScan::cancel()
{
    m_isRunning = false;
    m_scan.forget();
    m_tool.cancel();
}

void UnloggedTableScan::readDatabaseNames(const QStringList &oids)
{
    Q_EMIT reported({describeUnscanned(oids), false});
    m_server.query(
        u"SELECT datname FROM pg_database WHERE oid IN (%1) ORDER BY 1;"_s.arg(oids.join(u',')),
        m_scan.whileOn([this, oids](const Result<QStringList> &names) {
            if (names)
                scanDatabases(*names);
            else
                finish(describeUnscanned(oids));
        }));
}

/// The scan ends with the first database that has such a table.
void UnloggedTableScan::scanDatabases(QStringList databases)
{
    if (databases.isEmpty())
        return finish({});
    const QStringList unscanned = describeUnscanned(databases);
    Q_EMIT reported({unscanned, false});
    const QString name = databases.takeFirst();
    ChildSpec psql = m_psql;
    psql.argv.last()
        += u" dbname='%1'"_s.arg(QString(name).replace(u'\\', u"\\\\"_s).replace(u'\'', u"\\'"_s));
    m_tool.start(psql, u"psql"_s, kUnloggedScanTimeout,
        m_scan.whileOn([this, name, databases, unscanned](const Result<QStringList> &lines) {
            if (!lines)
                return finish(unscanned);
            QStringList tables;
            for (const QString &line : *lines) {
                if (line.startsWith("table:"_L1))
                    tables += u"%1 in database %2"_s.arg(line.section(u':', 1), name);
            }
            if (tables.isEmpty())
                scanDatabases(databases);
            else
                finish(tables);
        }),
        kListUnloggedTablesSql);
}

void UnloggedTableScan::finish(const QStringList &tables)
{
    m_isRunning = false;
    Q_EMIT reported({tables, true});
}

} // namespace clustd::drivers
