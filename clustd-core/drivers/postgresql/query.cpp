#include "drivers/postgresql/query.h"

namespace clustd::drivers {

Query<bool> booleanQuery(const QString &sql)
{
    return {sql, [](const QStringList &rows) {
                RowReader row = RowReader::fromSingleRow(rows);
                return row.ifComplete(row.boolean());
            }};
}

RowReader RowReader::fromSingleRow(const QStringList &rows)
{
    RowReader reader(rows.value(0));
    reader.m_isValid = rows.size() == 1;
    return reader;
}

QString RowReader::text()
{
    m_isValid = m_isValid && !m_columns.isEmpty();
    return m_columns.isEmpty() ? QString() : m_columns.takeFirst();
}

QString RowReader::remainder()
{
    if (m_columns.size() > 1)
        m_columns = QStringList{m_columns.join(u'|')};
    return text();
}

bool RowReader::boolean()
{
    const QString column = text();
    m_isValid = m_isValid && (column == u"t" || column == u"f");
    return column == u"t";
}

qint64 RowReader::integer()
{
    bool isNumber = false;
    const qint64 value = text().toLongLong(&isNumber);
    m_isValid = m_isValid && isNumber;
    return value;
}

quint64 RowReader::position()
{
    bool isNumber = false;
    const quint64 value = text().toULongLong(&isNumber);
    m_isValid = m_isValid && isNumber;
    return value;
}

bool RowReader::skipNull()
{
    const bool isNull = !m_columns.isEmpty() && m_columns.constFirst().isEmpty();
    if (isNull)
        m_columns.removeFirst();
    return isNull;
}

} // namespace clustd::drivers
