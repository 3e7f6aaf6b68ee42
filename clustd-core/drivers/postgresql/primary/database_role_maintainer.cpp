#include "drivers/postgresql/primary/database_role_maintainer.h"

#include "drivers/postgresql/sql/replication_queries.h"
#include "util/log_categories.h"

#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kReplicationRolePollInterval = 5s;

/// The SQL functions that the database role `clustd` is allowed to execute. pg_rewind needs some of
/// them (see its documentation), and replicas call the others on the primary.
constexpr QStringView kFunctionsGrantedToRole
    = u"pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), pg_read_binary_file(text), "
      u"pg_read_binary_file(text, bigint, bigint, boolean), pg_control_system(), "
      u"pg_control_checkpoint(), pg_hba_file_rules()";

/// Ends the streams of a role `clustd` that was dropped or renamed. They count as replicas again
/// when they have reconnected. A renamed role still has the write history.
constexpr QStringView kEndStreamsOfFormerRoleSql
    = u"SELECT pg_terminate_backend(pid) FROM pg_stat_replication WHERE usename IS NULL OR usename "
      u"<> 'clustd' AND usesysid IN (SELECT setrole FROM pg_db_role_setting, unnest(setconfig) c "
      u"WHERE c LIKE 'clustd.history=%'); ";

} // namespace

DatabaseRoleMaintainer::DatabaseRoleMaintainer(SqlSession &server, QString driver, QObject *parent)
    : QObject(parent)
    , m_localSession(server)
    , m_driverName(std::move(driver))
    , m_pollTimer(this)
{
    connect(&m_pollTimer, &QTimer::timeout, this, &DatabaseRoleMaintainer::restoreRoleIfChanged);
}

QString DatabaseRoleMaintainer::storeWriteHistorySql(const WriteHistory &history)
{
    return u"DO $$BEGIN IF NOT EXISTS (SELECT FROM pg_roles WHERE rolname = 'clustd') THEN CREATE "
           u"ROLE clustd; END IF; END$$; ALTER ROLE clustd SET clustd.history = %1;"_s.arg(
               sqlLiteral(history.toText()));
}

void DatabaseRoleMaintainer::setPassword(const QByteArray &password)
{
    if (std::exchange(m_password, password) == password)
        return;
    m_expectedRoleDefinitionHash.clear();
    if (m_pollTimer.isActive())
        restoreRoleIfChanged();
}

void DatabaseRoleMaintainer::startMaintainingLoginRole(const WriteHistory &history)
{
    m_writeHistory = history;
    m_pollTimer.start(kReplicationRolePollInterval);
    createOrRestoreRole();
}

/// Creates the database role `clustd`, or restores its password and privileges. Statement logging
/// and pg_stat_statements are disabled first, so that neither records the password.
void DatabaseRoleMaintainer::createOrRestoreRole()
{
    m_expectedRoleDefinitionHash.clear();
    const QString sql
        = u"SET log_statement = 'none'; SET log_min_duration_statement = -1; SET "
          u"log_min_duration_sample = -1; SET log_transaction_sample_rate = 0; SET "
          u"log_min_error_statement = 'panic'; SET pg_stat_statements.track_utility = off; SET "
          u"password_encryption = 'scram-sha-256'; %1 ALTER ROLE clustd LOGIN REPLICATION INHERIT "
          u"CONNECTION LIMIT -1 VALID UNTIL 'infinity' PASSWORD %2; GRANT CONNECT ON DATABASE "
          u"postgres TO clustd; GRANT pg_read_all_stats, pg_read_all_settings TO clustd; GRANT "
          u"EXECUTE ON FUNCTION %3 TO clustd; GRANT SELECT ON pg_roles, pg_db_role_setting, "
          u"pg_settings TO clustd; "_s.arg(storeWriteHistorySql(m_writeHistory),
              sqlLiteral(QString::fromLatin1(m_password)), kFunctionsGrantedToRole);
    const Query<QString> query = prependStatements(
        sql + kEndStreamsOfFormerRoleSql.toString(), queries::clustdDatabaseUserDigest());
    m_localSession.runQuery(query, 1min, [this, password = m_password](const Result<QString> &digest) {
        if (digest && password == m_password)
            m_expectedRoleDefinitionHash = *digest;
        else if (!digest && m_pollTimer.isActive())
            qCWarning(lcDrivers).noquote()
                << u"%1: cannot set up the database role clustd, which replicas need to connect: %2"_s
                       .arg(m_driverName, digest.error().text());
    });
}

void DatabaseRoleMaintainer::restoreRoleIfChanged()
{
    if (!m_localSession.isIdle())
        return;
    m_localSession.runQuery(
        queries::clustdDatabaseUserDigest(), 5s, [this](const Result<QString> &digest) {
            if (!digest || !m_pollTimer.isActive() || *digest == m_expectedRoleDefinitionHash)
                return;
            if (!m_expectedRoleDefinitionHash.isEmpty())
                qCWarning(lcDrivers).noquote() << u"%1: somebody has changed the role clustd, "
                                                  u"which replicas need to connect -> "
                                                  u"restore the role"_s.arg(m_driverName);
            createOrRestoreRole();
        });
}

} // namespace clustd::drivers
