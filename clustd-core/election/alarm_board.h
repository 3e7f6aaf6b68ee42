#pragma once

#include "election/effects.h"

#include <string>
#include <vector>

namespace clustd::election {

/// The alarms that hold now. Each is told once when it begins or its text changes, and once when it
/// ends.
class AlarmBoard
{
public:
    /// Adds an Alarm to @p notices unless the same is known.
    void raise(ElectionAlarm code, const NodeId &node, Term term, std::string text,
        std::vector<Notice> &notices);
    /// Adds an AlarmCleared to @p notices if it held.
    void clear(ElectionAlarm code, const NodeId &node, Term term, std::vector<Notice> &notices);

    /// Clears @p code for every machine that the alarm is about.
    void clearAll(ElectionAlarm code, Term term, std::vector<Notice> &notices);

    /// T3: whether the file of @p self has other times than that of the master.
    /// @param promise how long the master wants to be waited for; 0: it does not say
    void compareTimes(const NodeId &self, Duration ownPromise, const NodeId &master,
        Duration promise, Term term, std::vector<Notice> &notices);

    [[nodiscard]] bool isEmpty() const { return m_alarms.empty(); }
    [[nodiscard]] const std::vector<Notice> &all() const { return m_alarms; }

private:
    std::vector<Notice> m_alarms;
};

} // namespace clustd::election
