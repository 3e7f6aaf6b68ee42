#pragma once

#include <QByteArray>
#include <QString>

#include <optional>

namespace clustd::drivers {

/// The string, integer or boolean at @p path in @p json, as text. The text is empty if there is no
/// such value, which is how APIs report an unassigned address. Nothing if @p json is not JSON.
/// @param path keys and array indices, separated by dots: "addresses.0.server.id"
[[nodiscard]] std::optional<QString> jsonField(const QByteArray &json, const QString &path);

} // namespace clustd::drivers
