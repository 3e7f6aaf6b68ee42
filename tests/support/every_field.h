#pragma once

#include "control/row_fields.h"

#include <QString>
#include <QStringList>

#include <map>
#include <optional>
#include <type_traits>
#include <vector>

namespace clustd::test {

template <typename T> void fill(T &value);

/// A row whose every field differs from its default, also one that nobody had thought of here.
/// @param isHere those, too, that never leave their machine
template <control::IsRow Row> [[nodiscard]] Row filledRow(bool isHere = false)
{
    Row row;
    const auto fillOne = [&row, isHere](const auto &field) {
        if (isHere || field.visibility != control::Shown::Here)
            fill(row.*field.member);
    };
    control::forEachField<Row>(fillOne);
    return row;
}

template <typename T> void fillOptional(std::optional<T> &value)
{
    fill(value.emplace());
}

template <typename T> void fillOptional(std::vector<T> &value)
{
    fill(value.emplace_back());
}

template <typename T> void fillOptional(std::map<QString, T> &value)
{
    fill(value[QStringLiteral("key")]);
}

template <typename T> void fill(T &value)
{
    if constexpr (control::IsRow<T>)
        value = filledRow<T>();
    else if constexpr (std::is_same_v<T, bool>)
        value = !value;
    else if constexpr (std::is_integral_v<T>)
        value = 7;
    else if constexpr (std::is_enum_v<T>)
        value = T(1);
    else if constexpr (std::is_same_v<T, QString>)
        value = QStringLiteral("said");
    else if constexpr (std::is_same_v<T, QStringList>)
        value = {QStringLiteral("said")};
    else
        fillOptional(value);
}

} // namespace clustd::test
