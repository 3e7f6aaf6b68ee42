#pragma once

#include "election/survival.h"

#include <QList>
#include <QString>

#include <chrono>
#include <optional>

namespace clustd::control {

/// Where an alarm appears among the problems of a status; see ProblemFinder. The worst comes first.
enum class AlarmRank {
    Critical, ///< The service may run twice.
    Urgent, ///< Clients are probably not served, or data are at risk.
    Network, ///< The alarm can explain other problems, so it follows the broken links.
    Ordinary,
    Advice ///< The alarm does not change the verdict.
};

/// How clustd treats an alarm. The defaults also apply to unknown codes from other releases.
struct AlarmTraits
{
    AlarmRank rank = AlarmRank::Ordinary;
    /// How long the alarm must last before clustd sends a notification. If it is absent, the
    /// general delay of notify::Patience applies.
    std::optional<std::chrono::seconds> notificationDelay = {};
    /// Files, secrets or releases do not fit together, so `clustd check --peers` reports the alarm.
    bool isMismatch = false;
    /// What the alarm says about its machine's ability to vote, to take over or to replicate.
    std::optional<election::Impairment> impairment = {};
};

/// One alarm. Its texts appear in docs/ALARMS.md and clustd-alarms(7), and are complete sentences
/// in Markdown. They must make sense to a reader who has only the alarm code, without the alarm's
/// message.
struct AlarmText
{
    QString code; ///< The alarm code. It must never change, because scripts depend on it.
    QString meaning;
    /// A template that control/alarm_problem.h fills in. `{machine}` and, in commands, `{id}` stand
    /// for the alarm's machine, and `{driver}` for its driver. A fix in the alarm's message
    /// replaces the part in `[[ ]]`.
    QString remedy;
    AlarmTraits traits = {};
    QString group = {}; ///< The heading under which the alarm is listed.
};

/// All alarms that a machine can raise. Thread: any.
[[nodiscard]] const QList<AlarmText> &alarmTable();
/// Returns the default traits if the table lacks @p code. Thread: any.
[[nodiscard]] AlarmTraits alarmTraitsOf(const QString &code);

} // namespace clustd::control
