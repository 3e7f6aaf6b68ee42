#pragma once

#include <QString>

#include <algorithm>
#include <optional>
#include <utility>

/// Converts the values of an enumeration for which `namesOf()` lists the names. Thread: any.
namespace clustd {

template <typename Enum> [[nodiscard]] QString nameOfValue(Enum value)
{
    return QString::fromLatin1(namesOf(value).at(std::size_t(std::to_underlying(value))));
}

template <typename Enum> [[nodiscard]] std::optional<Enum> valueNamed(const QString &name)
{
    const auto names = namesOf(Enum());
    const auto found = std::ranges::find_if(
        names, [&name](const char *one) { return name == QLatin1StringView(one); });
    return found == names.end() ? std::nullopt : std::optional(Enum(found - names.begin()));
}

} // namespace clustd
