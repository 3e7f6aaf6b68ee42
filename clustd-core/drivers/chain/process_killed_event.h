#pragma once

#include "drivers/contract/news.h"

namespace clustd::drivers {

/// G17: the event for a process that was killed because it used the mount of @p driver.
[[nodiscard]] inline DriverEvent processKilledEvent(
    const QString &driver, qint64 pid, const QString &why)
{
    using namespace Qt::Literals::StringLiterals;
    return {u"process-killed"_s, {{u"driver"_s, driver}, {u"pid"_s, pid}, {u"why"_s, why}}};
}

} // namespace clustd::drivers
