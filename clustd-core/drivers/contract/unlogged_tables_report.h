#pragma once

#include "drivers/contract/news.h"

#include <QCborArray>
#include <QStringList>

#include <optional>

namespace clustd::drivers {

/// The rows that a planned move would lose. A primary sends this report in reply to AwaitPreflight.
/// It travels as a DriverEvent, which the daemon does not record.
struct UnloggedTablesReport
{
    static constexpr QStringView kEventName = u"unlogged-tables";

    /// Names a few of the tables that have rows, or that may have. Empty if the loss is accepted.
    QStringList tables;
    bool isFinal = false; ///< If false, a more precise report follows.

    [[nodiscard]] DriverEvent toEvent() const
    {
        return {kEventName.toString(),
            {{QStringLiteral("tables"), QCborArray::fromStringList(tables)},
                {QStringLiteral("final"), isFinal}}};
    }
    [[nodiscard]] static std::optional<UnloggedTablesReport> fromNews(const News &news)
    {
        const auto *event = newsOf<DriverEvent>(news);
        if (event == nullptr || event->name != kEventName)
            return std::nullopt;
        return UnloggedTablesReport{
            event->detail[QStringLiteral("tables")].toVariant().toStringList(),
            event->detail[QStringLiteral("final")].toBool()};
    }
};

} // namespace clustd::drivers
