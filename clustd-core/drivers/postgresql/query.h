#pragma once

#include <QString>
#include <QStringList>

#include <functional>
#include <optional>

namespace clustd::drivers {

/// SQL statements together with the parser of their result. PsqlSession::ask() runs both.
template <typename Value> struct Query
{
    QString sql;
    /// Takes psql's output, one row per line with '|' between the columns. Returns nothing if the
    /// output does not have the form that `sql` produces.
    std::function<std::optional<Value>(const QStringList &rows)> parse;
};

/// Runs @p statements, ignores their rows, and then runs @p query, which must return one row.
template <typename Value>
[[nodiscard]] Query<Value> afterStatements(const QString &statements, const Query<Value> &query)
{
    return {statements + query.sql, [parse = query.parse](const QStringList &rows) {
                return parse(rows.isEmpty() ? rows : QStringList{rows.constLast()});
            }};
}

/// A query whose result is a single boolean.
[[nodiscard]] Query<bool> booleanQuery(const QString &sql);

/// Reads the columns of one row from left to right. A missing or malformed column reads as a
/// default value and makes isComplete() false. psql prints NULL as an empty column.
///
/// Thread: any.
class RowReader
{
public:
    explicit RowReader(const QString &row)
        : m_columns(row.split(u'|'))
    {
    }
    /// Returns a reader for a result that must have exactly one row. If @p rows has any other size,
    /// the reader's isComplete() always returns false.
    [[nodiscard]] static RowReader fromSingleRow(const QStringList &rows);

    [[nodiscard]] QString text();
    /// The rest of the row, for a last column that may contain '|'.
    [[nodiscard]] QString remainder();
    [[nodiscard]] bool boolean();
    [[nodiscard]] qint64 integer();
    /// Reads the next column as a WAL position, given as the number of bytes since 0/0.
    [[nodiscard]] quint64 position();
    /// Skips the next column if it is NULL, and returns whether it did.
    [[nodiscard]] bool skipNull();

    /// Whether all columns were read, and each had the expected type.
    [[nodiscard]] bool isComplete() const { return m_isValid && m_columns.isEmpty(); }
    template <typename Value>
    [[nodiscard]] std::optional<Value> ifComplete(const Value &value) const
    {
        return isComplete() ? std::optional<Value>(value) : std::nullopt;
    }

private:
    QStringList m_columns; ///< The columns that have not been read yet.
    bool m_isValid = true;
};

} // namespace clustd::drivers
