#pragma once

#include <QString>
#include <QStringList>

#include <vector>

/// Text for people, in columns. Thread: any.
namespace clustd::control {

/// Left-aligned columns, two spaces apart; the first row is the head. Cells are made printable. No
/// trailing spaces; every row ends with a line feed. Empty when there is only a head.
[[nodiscard]] QString textTable(const std::vector<QStringList> &rows);

} // namespace clustd::control
