#pragma once

#include <QString>
#include <QStringList>

#include <functional>
#include <optional>

namespace clustd::drivers {

/// SQL statements together with the parser of their result. SqlSession::runQuery() runs both.
template <typename Value> struct Query
{
    QString sql;
    /// Parses psql's output. Each row is one line, with '|' between the columns. Returns
    /// std::nullopt if the rows do not have the expected format.
    std::function<std::optional<Value>(const QStringList &rows)> parse;
};

/// Runs @p statements, ignores their rows, and then runs @p query, which must return one row.
template <typename Value>
[[nodiscard]] Query<Value> prependStatements(const QString &statements, const Query<Value> &query)
{
    return {statements + query.sql, [parse = query.parse](const QStringList &rows) {
                return parse(rows.isEmpty() ? rows : QStringList{rows.constLast()});
            }};
}

/// A query whose result is a single boolean.
[[nodiscard]] Query<bool> booleanQuery(const QString &sql);

/// Reads the columns of one row from left to right. A missing or malformed column reads as a
/// default value and makes isFullyParsed() false. psql prints NULL as an empty column.
///
/// Thread: any.
class RowReader
{
public:
    explicit RowReader(const QString &row)
        : m_unreadColumns(row.split(u'|'))
    {
    }
    /// Returns a reader for a result that must have exactly one row. If @p rows has any other size,
    /// the reader's isFullyParsed() always returns false.
    [[nodiscard]] static RowReader fromSingleRow(const QStringList &rows);

    [[nodiscard]] QString readText();
    /// The rest of the row, for a last column that may contain '|'.
    [[nodiscard]] QString readRestOfRow();
    [[nodiscard]] bool readBoolean();
    [[nodiscard]] qint64 readInteger();
    /// Reads the next column as a WAL position, given as the number of bytes since 0/0.
    [[nodiscard]] quint64 readWalPosition();
    /// Skips the next column if it is NULL, and returns whether it did.
    [[nodiscard]] bool skipIfNull();

    /// Whether all columns were read, and each had the expected type.
    [[nodiscard]] bool isFullyParsed() const { return m_isValid && m_unreadColumns.isEmpty(); }
    template <typename Value>
    [[nodiscard]] std::optional<Value> valueIfFullyParsed(const Value &value) const
    {
        return isFullyParsed() ? std::optional<Value>(value) : std::nullopt;
    }

private:
    QStringList m_unreadColumns; ///< The columns that have not been read yet.
    bool m_isValid = true;
};

} // namespace clustd::drivers
