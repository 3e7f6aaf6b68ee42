#pragma once

#include "drivers/postgresql/sql/sql_session.h"
#include "drivers/processes/child_process.h"
#include "util/descriptor.h"
#include "util/instant.h"
#include "util/result.h"

#include <QByteArray>
#include <QSocketNotifier>
#include <QStringList>
#include <QTimer>

#include <deque>
#include <memory>

namespace clustd::drivers {

/// The command that runs psql from the directory @p programs and connects to @p connection. It
/// overrides session defaults that the user may have set, such as timeouts and read-only mode.
/// Names resolve only in pg_catalog, so that no role can make clustd call a function of its own.
[[nodiscard]] QStringList psqlCommand(const QString &programs, const QString &connection);

/// One connection to a PostgreSQL server, through a long-running psql process. psql runs as the
/// database's user and executes the queries in order. The session connects at the first query, and
/// again after a failure.
///
/// A normal connection fails when clients have used up max_connections, but a replication
/// connection still works. The session therefore tries the other kind of connection each time psql
/// exits.
///
/// Thread: the driver chain's thread. Owner: QObject parent. Errors: ErrorCode::System, with psql's
/// message.
class PsqlSession final : public SqlSession
{
    Q_OBJECT
public:
    explicit PsqlSession(QObject *parent = nullptr);
    ~PsqlSession() override;

    void setPsqlCommand(const ChildSpec &spec) override;
    using SqlSession::runQuery;
    void runQuery(const QString &sql, Duration timeout, RowsCallback then) override;
    [[nodiscard]] bool isIdle() const override { return m_pendingQueries.empty(); }
    void close(const QString &why) override;

private:
    [[nodiscard]] Result<void> open();
    void onReadable();
    /// Consumes psql's error output up to @p endMarker, and returns the first error message in it.
    /// An empty marker consumes all error output.
    [[nodiscard]] QString consumeErrorOutput(const QByteArray &endMarker);
    void handleOutputLine(const QByteArray &line);
    void restartQueryTimer();

    struct PendingQuery
    {
        QByteArray endMarker; ///< The output line that ends this query's result.
        Instant deadline{};
        RowsCallback onResult;
    };

    ChildSpec m_psqlCommand;
    /// Whether the next connection is a replication connection.
    bool m_usesReplicationConnection = false;
    std::unique_ptr<ChildProcess> m_psqlProcess;
    std::unique_ptr<QSocketNotifier> m_socketNotifier;
    int m_stdioSocket = -1;
    std::deque<PendingQuery> m_pendingQueries;
    quint64 m_lastQuerySequenceNumber = 0;
    QByteArray m_partialLine;
    qsizetype m_currentResultBytes = 0; ///< The bytes received so far for the oldest pending query.
    QStringList m_currentResultLines; ///< The lines received so far for the oldest pending query.
    Descriptor m_errorPipe; ///< The pipe from psql's standard error.
    /// The error output that has been read from psql, but not yet assigned to a query.
    QByteArray m_unconsumedErrorOutput;
    QTimer m_queryTimer;
};

} // namespace clustd::drivers
