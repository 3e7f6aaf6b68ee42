#pragma once

#include "drivers/postgresql/query.h"
#include "drivers/processes/child_process.h"
#include "util/descriptor.h"
#include "util/instant.h"
#include "util/result.h"

#include <QByteArray>
#include <QObject>
#include <QSocketNotifier>
#include <QStringList>
#include <QTimer>

#include <deque>
#include <functional>
#include <memory>

namespace clustd::drivers {

/// @p text as a literal of SQL.
[[nodiscard]] inline QString sqlText(const QString &text)
{
    return u'\'' + QString(text).replace(u'\'', QStringLiteral("''")) + u'\'';
}

/// psql in the folder @p programs, for a session with the server at @p connection: whatever people
/// have set for sessions does not hold for this one.
[[nodiscard]] QStringList psqlCommand(const QString &programs, const QString &connection);

/// One connection to a PostgreSQL server: psql, which stays, is told one statement after the other,
/// and runs as the database's own user. It connects with the first statement, and again after a
/// failure: then by the other of two doors, as clients may have taken all ordinary connections, but
/// not those of replicas.
///
/// Thread: the chain's. Owner: QObject parent. Errors: System, with what psql says.
class PsqlSession : public QObject
{
    Q_OBJECT
public:
    /// Lines of the answer, columns joined by '|'.
    using Then = std::function<void(const Result<QStringList> &)>;

    explicit PsqlSession(QObject *parent = nullptr);
    ~PsqlSession() override;

    /// @param spec psql with its options and its environment; a session to another server ends
    void setServer(const ChildSpec &spec);
    /// @p then comes once, from the event loop, unless this object goes before.
    void ask(const QString &sql, Duration timeout, Then then);
    /// Calls @p then with a Result<Value>. Rows that @p query cannot parse are a Malformed error.
    template <typename Value, typename Callback>
    void ask(const Query<Value> &query, Duration timeout, const Callback &then)
    {
        ask(query.sql, timeout, [parse = query.parse, then](const Result<QStringList> &rows) {
            if (!rows)
                then(Result<Value>(fail(rows.error())));
            else if (const std::optional<Value> value = parse(*rows))
                then(Result<Value>(*value));
            else
                then(Result<Value>(fail(ErrorCode::Malformed, {},
                    QStringLiteral("the result of a query does not have the expected form"))));
        });
    }
    [[nodiscard]] bool isIdle() const { return m_pendingQueries.empty(); }
    /// Whoever waits hears @p why.
    void close(const QString &why);

private:
    [[nodiscard]] Result<void> open();
    void onReadable();
    /// The first error before @p mark, or before the end if @p mark is empty.
    [[nodiscard]] QString takeError(const QByteArray &endMarker);
    void handleLine(const QByteArray &line);
    void restartTimeout();

    struct PendingQuery
    {
        QByteArray endMarker; ///< The line that ends its answer
        Instant deadline{};
        Then then;
    };

    ChildSpec m_spec;
    bool m_usesReplicationConnection = false; ///< The next connection is one of theirs
    std::unique_ptr<ChildProcess> m_psql;
    std::unique_ptr<QSocketNotifier> m_socketNotifier;
    int m_socket = -1;
    std::deque<PendingQuery> m_pendingQueries;
    quint64 m_queryCount = 0;
    QByteArray m_partialLine;
    qsizetype m_answerBytes = 0; ///< Bytes of the first question's answer, of whatever kind
    QStringList m_answerLines; ///< Of the first question's answer
    Descriptor m_errorPipe; ///< psql's standard error
    QByteArray m_errorText; ///< What was read from it, and belongs to unanswered questions
    QTimer m_timer;
};

} // namespace clustd::drivers
