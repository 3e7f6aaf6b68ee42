#include "control/text_table.h"

#include "util/escaped_text.h"

#include <algorithm>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

QString textTable(const std::vector<QStringList> &rows)
{
    if (rows.size() < 2)
        return {};
    std::vector<qsizetype> widths;
    for (const QStringList &row : rows) {
        for (qsizetype i = 0; i < row.size(); ++i) {
            const auto column = static_cast<std::size_t>(i);
            if (column >= widths.size())
                widths.push_back(0);
            widths[column] = std::max(widths[column], row[i].size());
        }
    }
    QString text;
    for (const QStringList &row : rows) {
        QString line;
        for (qsizetype i = 0; i < row.size(); ++i)
            line += printable(row[i]).leftJustified(widths[static_cast<std::size_t>(i)] + 2);
        while (line.endsWith(u' '))
            line.chop(1);
        text += line + u'\n';
    }
    return text;
}

} // namespace clustd::control
