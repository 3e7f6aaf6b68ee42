#include "common/row_copy.h"

#include <QClipboard>
#include <QGuiApplication>
#include <QHeaderView>
#include <QKeyEvent>
#include <QTableView>

#include <algorithm>
#include <utility>

namespace clustd::monitor {

RowCopier::RowCopier(QTableView *table, std::function<QList<int>()> rows)
    : QObject(table)
    , m_table(table)
    , m_rows(std::move(rows))
{
    table->installEventFilter(this);
}

QString RowCopier::textOf(int row) const
{
    const QAbstractItemModel &model = *m_table->model();
    const QHeaderView *across = m_table->horizontalHeader();
    QStringList cells;
    if (!m_table->verticalHeader()->isHidden())
        cells << model.headerData(row, Qt::Vertical).toString();
    for (int visual = 0; visual < across->count(); ++visual) {
        const int column = across->logicalIndex(visual);
        if (across->isSectionHidden(column))
            continue;
        const QModelIndex index = model.index(row, column);
        const QString shown = index.data(Qt::DisplayRole).toString();
        // What is shown as a sign is said in words.
        cells << (shown.isEmpty() ? index.data(Qt::AccessibleTextRole).toString() : shown)
                     .simplified();
    }
    return cells.join(u'\t');
}

QString RowCopier::headings() const
{
    const QHeaderView *across = m_table->horizontalHeader();
    QStringList cells;
    if (!m_table->verticalHeader()->isHidden())
        cells << QString();
    for (int visual = 0; visual < across->count(); ++visual) {
        if (const int column = across->logicalIndex(visual); !across->isSectionHidden(column))
            cells << m_table->model()->headerData(column, Qt::Horizontal).toString();
    }
    return cells.join(u'\t');
}

void RowCopier::copy() const
{
    QList<int> rows;
    if (m_rows) {
        rows = m_rows();
    } else {
        for (const QModelIndex &index : m_table->selectionModel()->selectedRows())
            rows << index.row();
    }
    std::sort(rows.begin(), rows.end());
    QStringList lines;
    for (const int row : rows)
        lines << textOf(row);
    if (!lines.isEmpty())
        QGuiApplication::clipboard()->setText(headings() + u'\n' + lines.join(u'\n'));
}

bool RowCopier::eventFilter(QObject *watched, QEvent *event)
{
    if (event->type() != QEvent::KeyPress
        || !static_cast<QKeyEvent *>(event)->matches(QKeySequence::Copy))
        return QObject::eventFilter(watched, event);
    copy();
    return true;
}

} // namespace clustd::monitor
