#pragma once

#include "commands/control_session.h"

#include <QCommandLineOption>

/// The options that waive rule M10 for one move. Thread: main.
namespace clustd::daemon {

inline constexpr QLatin1StringView kAcceptUnloggedLoss{"accept-unlogged-loss"};
inline constexpr QLatin1StringView kAcceptSlotLoss{"accept-slot-loss"};

[[nodiscard]] QCommandLineOption acceptUnloggedLossOption();
[[nodiscard]] QCommandLineOption acceptSlotLossOption();
/// Returns the request @p params with the consent that those options give.
[[nodiscard]] QCborMap withAcceptedLosses(QCborMap params, const Arguments &arguments);

} // namespace clustd::daemon
