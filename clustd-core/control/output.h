#pragma once

#include <QCborMap>
#include <QString>

#include <optional>

namespace clustd::control {

struct ClusterStatus;
struct EventEntry;

/// What programs of a driver printed last. It may hold a password, so it travels beside the texts
/// that say why something failed, never in them, and reaches only those who may act.
/// Nothing: it is withheld from this reader. Empty: there is none.
using Output = std::optional<QString>;

/// The key of output in rows and events: a text, null where it is withheld, else absent.
inline constexpr QLatin1StringView kOutputKey{"output"};
void addOutput(QCborMap &map, const Output &output);
[[nodiscard]] Output outputOf(const QCborMap &map);

/// For who may only look.
void withhold(Output &output);
[[nodiscard]] ClusterStatus withholdOutput(ClusterStatus status);
[[nodiscard]] EventEntry withholdOutput(EventEntry entry);

/// @p said with what was printed, for people: "check exited with code 7 (it printed: ...)".
[[nodiscard]] QString withOutput(const QString &said, const Output &output);

} // namespace clustd::control
