#pragma once

#include <QList>
#include <QObject>

#include <functional>

class QTableView;

namespace clustd::monitor {

/// Makes Ctrl+C in a table copy whole rows: a line of headings, and one for each row, its visible
/// cells between tabs, as spreadsheets take them. A header that names the rows is their first cell.
///
/// Thread: the GUI's. Owner: the table.
class RowCopier : public QObject
{
    Q_OBJECT
public:
    /// @param rows which are meant; nothing: the selected ones
    explicit RowCopier(QTableView *table, std::function<QList<int>()> rows = {});

    void copy() const;

protected:
    bool eventFilter(QObject *watched, QEvent *event) override;

private:
    [[nodiscard]] QString headings() const;
    [[nodiscard]] QString textOf(int row) const;

    QTableView *m_table;
    std::function<QList<int>()> m_rows;
};

} // namespace clustd::monitor
