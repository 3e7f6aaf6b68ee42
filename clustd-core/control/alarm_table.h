#pragma once

#include <QList>
#include <QString>

namespace clustd::control {

/// The documentation of one alarm in clustd-alarms(7). The texts are Markdown, without the final
/// full stop.
struct AlarmText
{
    QString code; ///< The alarm code. It must never change, because scripts depend on it.
    QString meaning;
    QString remedy;
};

/// All alarms that a machine can raise. Thread: any.
[[nodiscard]] const QList<AlarmText> &alarmTable();

} // namespace clustd::control
