#pragma once

#include <QList>
#include <QString>

namespace clustd::control {

/// One alarm as clustd-alarms(7) explains it. The texts have Markdown's marks and no last full
/// stop.
struct AlarmText
{
    QString code; ///< A contract: scripts depend on it
    QString meaning;
    QString remedy;
};

/// All that a machine can raise. Thread: any.
[[nodiscard]] const QList<AlarmText> &alarmTable();

} // namespace clustd::control
