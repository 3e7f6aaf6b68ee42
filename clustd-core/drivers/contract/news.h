#pragma once

#include "control/control_api.h"
#include "drivers/contract/service_report.h"

#include <QCborMap>
#include <QString>

#include <tuple>
#include <type_traits>
#include <variant>
#include <vector>

/// What drivers say, each as one value: chain, runner and daemon pass it on as it is, and who
/// receives it decides what it means.
namespace clustd::drivers {

/// An event of the journal: `driver-started`, `driver-stopped` or `driver-failed`. @p detail has
/// `driver`, `type`, `action`, `duration_ms` and, of a failure, `why` and `output`.
struct DriverEvent
{
    QString name;
    QCborMap detail;
    [[nodiscard]] auto fields() { return std::tie(name, detail); }
};

/// What `status` shows of each driver, whenever that changes.
struct Rows
{
    std::vector<control::DriverRow> rows;
    [[nodiscard]] auto fields() { return std::tie(rows); }
};

/// Answer to PrepareStop.
struct ReadyToStop
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};

/// What this machine lacks for the drivers of a new file; empty: nothing.
struct FreshExamined
{
    QString lacks;
    [[nodiscard]] auto fields() { return std::tie(lacks); }
};

/// An alarm of the process that runs the drivers. Their own alarms are in their rows.
struct AlarmChanged
{
    QString code;
    QString what; ///< With the remedy; empty: it is over
    [[nodiscard]] auto fields() { return std::tie(code, what); }
};

using News
    = std::variant<ServiceReport, DriverEvent, Rows, ReadyToStop, FreshExamined, AlarmChanged>;

namespace detail {
template <typename T, typename Variant> inline constexpr bool kIsOneOf = false;
template <typename T, typename... All>
inline constexpr bool kIsOneOf<T, std::variant<All...>> = (std::is_same_v<T, All> || ...);
} // namespace detail

/// @p news if it is a T, else null.
template <typename T> [[nodiscard]] const T *newsOf(const News &news)
{
    if constexpr (detail::kIsOneOf<T, News>) {
        return std::get_if<T>(&news);
    } else {
        const auto *report = std::get_if<ServiceReport>(&news);
        return report ? std::get_if<T>(report) : nullptr;
    }
}

} // namespace clustd::drivers
