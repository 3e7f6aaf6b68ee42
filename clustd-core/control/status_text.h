#pragma once

#include "control/control_api.h"

#include <QDateTime>
#include <QString>

/// A status and events in words for people: at a terminal, in a mail. Thread: any.
namespace clustd::control {

/// The line to read at 3 a.m.: how it stands, who is master, since when, the worst problem, and
/// what can still fail. Without a line feed.
/// @param now for the span since then; invalid: without it, for a line that changes only with the
/// cluster.
[[nodiscard]] QString statusLine(const ClusterStatus &status, const QDateTime &now = {});

/// "OK", "NO MASTER", ...: how statusLine() begins.
[[nodiscard]] QString verdictWord(const ClusterStatus &status);

/// "by admin/alice until 2026-01-01 12:00:00Z: new disk"; may be empty.
[[nodiscard]] QString orderText(const OrderRow &order);

/// Completes "the update of this host ..." if that update is incomplete, although the machine is
/// not in maintenance for it. Returns an empty string otherwise.
[[nodiscard]] QString updateOutcomeText(const NodeRow &node);

/// What follows it: why it is so, quorum and lease, then machines and drivers.
[[nodiscard]] QString statusDetails(const ClusterStatus &status);
/// Empty where there is none.
[[nodiscard]] QString alarmTable(const ClusterStatus &status);

/// The line, the details and the alarms.
[[nodiscard]] QString statusText(const ClusterStatus &status, const QDateTime &now);

/// The lag of a replica of data, "3 MB behind", how much of it is fetched, or the state of a
/// drain; empty where there is nothing to say.
[[nodiscard]] QString lagText(const DriverRow &driver);

/// The role of @p node in the committed voter set, whereas NodeRow::role is its configured role.
/// Outside the set, a configured voter is a standby (S7), and a witness is still called a witness.
[[nodiscard]] QString committedRole(const NodeRow &node, const ClusterStatus &status);

/// "2026-01-01 12:00:00Z"; empty where @p time (ISO 8601) is none.
[[nodiscard]] QString momentText(const QString &time);

/// One event, without a line feed: "   42  2026-01-01 12:00:00.123Z  cm-1  term 7  active  text".
/// The number is what `clustd explain` takes; with 0 there is none.
[[nodiscard]] QString eventLine(const EventEntry &entry);

} // namespace clustd::control
