#pragma once

#include <QByteArray>
#include <QString>

#include <optional>

namespace clustd::drivers {

/// Returns the string, integer or boolean at @p path in @p json, as text. Returns an empty string
/// if there is no such value. Returns std::nullopt if @p json is not valid JSON.
/// @param path keys and array indices, separated by dots: "addresses.0.server.id"
[[nodiscard]] std::optional<QString> jsonValueAtPath(const QByteArray &json, const QString &path);

} // namespace clustd::drivers
