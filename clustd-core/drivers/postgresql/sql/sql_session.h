#pragma once

#include "drivers/postgresql/sql/query.h"
#include "drivers/processes/child_process.h"
#include "util/instant.h"
#include "util/result.h"

#include <QObject>

#include <functional>

namespace clustd::drivers {

/// Quotes @p text as an SQL string literal.
[[nodiscard]] inline QString sqlLiteral(const QString &text)
{
    return u'\'' + QString(text).replace(u'\'', QStringLiteral("''")) + u'\'';
}

/// A connection to a PostgreSQL server, which runs queries in order. Owner: QObject parent.
class SqlSession : public QObject
{
    Q_OBJECT
public:
    using QObject::QObject;
    using Factory = std::function<SqlSession *(QObject *parent)>;
    /// Receives the result as one line per row, with '|' between the columns.
    using RowsCallback = std::function<void(const Result<QStringList> &)>;

    /// Sets the command line and environment of psql, which select the server. If either changes,
    /// the current connection is closed.
    virtual void setPsqlCommand(const ChildSpec &spec) = 0;
    /// Runs @p sql asynchronously. The callback @p then is called once from the event loop, unless
    /// this object is destroyed first.
    virtual void runQuery(const QString &sql, Duration timeout, RowsCallback then) = 0;
    /// Runs @p query and passes its parsed result to @p then as a Result<Value>. If the rows cannot
    /// be parsed, the result is a Malformed error.
    template <typename Value, typename Callback>
    void runQuery(const Query<Value> &query, Duration timeout, const Callback &then)
    {
        runQuery(query.sql, timeout, [parse = query.parse, then](const Result<QStringList> &rows) {
            if (!rows)
                then(Result<Value>(fail(rows.error())));
            else if (const std::optional<Value> value = parse(*rows))
                then(Result<Value>(*value));
            else
                then(Result<Value>(fail(ErrorCode::Malformed, {},
                    QStringLiteral("the result of a query does not have the expected form"))));
        });
    }
    [[nodiscard]] virtual bool isIdle() const = 0;
    /// Closes the connection. Pending queries fail with the message @p why. An idle session
    /// disconnects cleanly if @p why is empty, and is aborted otherwise.
    virtual void close(const QString &why) = 0;
};

} // namespace clustd::drivers
