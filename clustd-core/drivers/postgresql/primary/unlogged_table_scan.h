#pragma once

#include "drivers/contract/pending_action.h"
#include "drivers/contract/unlogged_tables_report.h"
#include "drivers/postgresql/server/local_server.h"

namespace clustd::drivers {

/// Finds unlogged tables that have rows, in all databases of the primary. It connects only to the
/// databases whose files suggest such a table.
///
/// Thread: the driver chain's. Owner: the driver. Errors: what cannot be read counts as having
/// rows.
class UnloggedTableScan : public QObject
{
    Q_OBJECT
public:
    UnloggedTableScan(LocalServer &server, QObject *parent);

    /// @param psql the command for a session with the local server
    void setPsqlCommand(const ChildSpec &psql) { m_psql = psql; }
    /// Replaces a scan that is in progress.
    void start();
    void cancel();
    [[nodiscard]] bool isRunning() const { return m_isRunning; }

Q_SIGNALS:
    void reported(const clustd::drivers::UnloggedTablesReport &report);

private:
    void readDatabaseNames(const QStringList &oids);
    void scanDatabases(QStringList databases);
    void finish(const QStringList &tables);

    LocalServer &m_server;
    ChildSpec m_psql;
    ToolRun m_tool;
    PendingAction m_scan; ///< Drops the callbacks of a cancelled scan.
    bool m_isRunning = false;
};

} // namespace clustd::drivers
