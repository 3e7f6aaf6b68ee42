#pragma once

#include "drivers/contract/news.h"
#include "drivers/contract/orders.h"
#include "drivers/contract/pending_action.h"
#include "drivers/postgresql/server/local_server.h"

namespace clustd::drivers {

/// Finds what a change of master would lose (M10): the primary's logical slots, and the unlogged
/// tables and sequences that are in use. It connects only to the databases that have unlogged
/// files.
///
/// Thread: the driver chain's. Owner: the driver. Errors: a check that fails has no result.
class MoveLossScan : public QObject
{
    Q_OBJECT
public:
    MoveLossScan(LocalServer &server, QObject *parent);

    /// @param psql the command for a session with the local server
    void setPsqlCommand(const ChildSpec &psql) { m_psql = psql; }
    /// Replaces a scan that is in progress.
    void start(const FindLosses &command);
    void cancel();

Q_SIGNALS:
    void reported(const clustd::drivers::LossesFound &report);

private:
    void recordSlots(const QStringList &rows);
    void listDatabases();
    void readDatabaseNames(const QString &condition);
    void scanDatabases(const QStringList &hexNames);
    void finish(const QString &obstacle = {});

    LocalServer &m_server;
    ChildSpec m_psql;
    ToolRun m_tool;
    PendingAction m_scan; ///< Drops the callbacks of a cancelled scan.
    Duration m_timeout{};
    LossesFound m_report;
};

} // namespace clustd::drivers
