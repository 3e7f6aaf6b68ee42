#pragma once

#include "control/control_api.h"
#include "drivers/contract/check_state.h"
#include "drivers/contract/drain_message.h"
#include "drivers/contract/service_report.h"
#include "election/move_losses.h"

#include <QCborMap>
#include <QString>

#include <tuple>
#include <type_traits>
#include <variant>
#include <vector>

/// The reports that drivers send. A report travels unchanged through the driver chain and the
/// runner to the daemon. Only the component that consumes a report interprets it.
namespace clustd::drivers {

/// An event for the journal: `driver-started`, `driver-stopped` or `driver-failed`. The map
/// `detail` has the keys `driver`, `type`, `action` and `duration_ms`. A failure adds `why` and
/// `output`.
struct DriverEvent
{
    QString name;
    QCborMap detail;
    [[nodiscard]] auto fields() { return std::tie(name, detail); }
};

/// The drivers' rows in `clustd status`. Sent whenever one of them changes.
struct Rows
{
    std::vector<control::DriverRow> rows;
    [[nodiscard]] auto fields() { return std::tie(rows); }
};

/// Reports that the drivers have finished preparing for a stop, as the command PrepareStop
/// requested.
struct ReadyToStop
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};

/// The result of the preflight check for the drivers of a freshly reloaded configuration.
/// `missingPrerequisites` is empty if the check passed.
struct FreshExamined
{
    QString missingPrerequisites;
    [[nodiscard]] auto fields() { return std::tie(missingPrerequisites); }
};

/// Raises or clears an alarm of the runner. The alarms of a single driver are sent in its status
/// row instead (see Rows).
struct AlarmChanged
{
    QString code;
    control::AlarmMessage what; ///< Empty if the alarm is cleared.
    [[nodiscard]] auto fields() { return std::tie(code, what); }
};

/// The state of a `type: check` driver. Sent when the driver is created, and after each run.
struct CheckRan
{
    QString driver;
    CheckState state = {};
    QString why = {}; ///< Why the latest run failed.
    QString output = {}; ///< The last line that the failed run printed.
    [[nodiscard]] auto fields()
    {
        return std::tie(
            driver, state.verdict, state.failures, state.since, state.ranAt, why, output);
    }
};

/// The reply to ReadConnections. It contains the addresses of clients, so it must not be logged.
struct ConnectionsChanged
{
    QByteArray piece; ///< See ConnectionTable.
    [[nodiscard]] auto fields() { return std::tie(piece); }
};

/// The reply to AwaitPreflight. It follows the reports that contain the results.
struct PreflightFinished
{
    Instant askedAt;
    [[nodiscard]] auto fields() { return std::tie(askedAt); }
};

/// A reply to FindLosses.
struct LossesFound
{
    Instant askedAt;
    election::LossFindings findings = {};
    bool isFinal = false; ///< If false, a more complete report follows.
    QString obstacle = {}; ///< Why a check has no result.
    [[nodiscard]] auto fields()
    {
        return std::tie(askedAt, findings.unloggedData, findings.logicalSlots,
            findings.failoverSlots, isFinal, obstacle);
    }
};

using News = std::variant<ServiceReport, DriverEvent, Rows, ReadyToStop, FreshExamined,
    AlarmChanged, CheckRan, ConnectionsChanged, PreflightFinished, DrainMessage, LossesFound>;

namespace detail {
template <typename T, typename Variant> inline constexpr bool kIsVariantAlternative = false;
template <typename T, typename... All>
inline constexpr bool
    kIsVariantAlternative<T, std::variant<All...>> = (std::is_same_v<T, All> || ...);
} // namespace detail

/// Returns a pointer to the report if it has the type T, and otherwise null. Also looks inside a
/// nested ServiceReport variant.
template <typename T> [[nodiscard]] const T *newsOf(const News &message)
{
    if constexpr (detail::kIsVariantAlternative<T, News>) {
        return std::get_if<T>(&message);
    } else {
        const auto *report = std::get_if<ServiceReport>(&message);
        return report ? std::get_if<T>(report) : nullptr;
    }
}

} // namespace clustd::drivers
