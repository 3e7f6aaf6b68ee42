#pragma once

#include <QString>

namespace clustd::notify {

/// Whether a machine can notify people, as it tells the others.
enum class Readiness {
    None, ///< The machine's file has no `notify:`
    Ready,
    Busy, ///< The machine is telling something right now
    Failing ///< The machine's last try did not get through by all ways
};
/// "ready", "busy", "failing"; empty for None.
[[nodiscard]] QString toText(Readiness readiness);
/// None for any other word.
[[nodiscard]] Readiness readinessOf(const QString &word);

/// A machine that is reached, this one included.
struct Notifier
{
    QString id;
    Readiness readiness = Readiness::None;
};

} // namespace clustd::notify
