#include "drivers/postgresql/sql/query.h"

namespace clustd::drivers {

Query<bool> booleanQuery(const QString &sql)
{
    return {sql, [](const QStringList &rows) {
                RowReader row = RowReader::fromSingleRow(rows);
                return row.valueIfFullyParsed(row.readBoolean());
            }};
}

RowReader RowReader::fromSingleRow(const QStringList &rows)
{
    RowReader reader(rows.value(0));
    reader.m_isValid = rows.size() == 1;
    return reader;
}

QString RowReader::readText()
{
    m_isValid = m_isValid && !m_unreadColumns.isEmpty();
    return m_unreadColumns.isEmpty() ? QString() : m_unreadColumns.takeFirst();
}

QString RowReader::readRestOfRow()
{
    if (m_unreadColumns.size() > 1)
        m_unreadColumns = QStringList{m_unreadColumns.join(u'|')};
    return readText();
}

bool RowReader::readBoolean()
{
    const QString column = readText();
    m_isValid = m_isValid && (column == u"t" || column == u"f");
    return column == u"t";
}

qint64 RowReader::readInteger()
{
    bool isNumber = false;
    const qint64 value = readText().toLongLong(&isNumber);
    m_isValid = m_isValid && isNumber;
    return value;
}

quint64 RowReader::readWalPosition()
{
    bool isNumber = false;
    const quint64 value = readText().toULongLong(&isNumber);
    m_isValid = m_isValid && isNumber;
    return value;
}

bool RowReader::skipIfNull()
{
    const bool isNull = !m_unreadColumns.isEmpty() && m_unreadColumns.constFirst().isEmpty();
    if (isNull)
        m_unreadColumns.removeFirst();
    return isNull;
}

} // namespace clustd::drivers
