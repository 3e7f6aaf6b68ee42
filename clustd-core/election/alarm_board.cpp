#include "election/alarm_board.h"

#include "election/trace_text.h"

#include <algorithm>

namespace clustd::election {
namespace {

template <typename Alarms> auto findAlarm(Alarms &alarms, ElectionAlarm code, const NodeId &node)
{
    return std::find_if(alarms.begin(), alarms.end(),
        [&](const Notice &alarm) { return alarm.alarm == code && alarm.node == node; });
}

} // namespace

void AlarmBoard::raise(ElectionAlarm code, const NodeId &node, Term term, std::string text,
    std::vector<Notice> &notices)
{
    const auto known = findAlarm(m_alarms, code, node);
    if (known != m_alarms.end()) {
        if (known->text == text)
            return;
        known->text = std::move(text);
        notices.push_back(*known);
        return;
    }
    m_alarms.push_back({EventKind::Alarm, code, node, term, std::move(text)});
    notices.push_back(m_alarms.back());
}

void AlarmBoard::clear(
    ElectionAlarm code, const NodeId &node, Term term, std::vector<Notice> &notices)
{
    const auto known = findAlarm(m_alarms, code, node);
    if (known == m_alarms.end())
        return;
    notices.push_back(
        {EventKind::AlarmCleared, code, node, term, known->text + ": resolved -> cleared"});
    m_alarms.erase(known);
}

void AlarmBoard::clearAll(ElectionAlarm code, Term term, std::vector<Notice> &notices)
{
    for (auto it = m_alarms.begin(); it != m_alarms.end();) {
        if (it->alarm != code) {
            ++it;
            continue;
        }
        notices.push_back(
            {EventKind::AlarmCleared, code, it->node, term, it->text + ": resolved -> cleared"});
        it = m_alarms.erase(it);
    }
}

void AlarmBoard::compareTimes(const NodeId &self, Duration ownPromise, const NodeId &master,
    Duration promise, Term term, std::vector<Notice> &notices)
{
    // It is told in whole microseconds.
    const bool isSame = promise <= Duration::zero()
        || std::chrono::abs(ownPromise - promise) < std::chrono::microseconds(1);
    if (isSame)
        return clear(ElectionAlarm::TimingMismatch, self, term, notices);
    raise(ElectionAlarm::TimingMismatch, self, term,
        "the timing settings differ from those of " + master.value() + ": voters wait "
            + milliseconds(promise) + " for a lost master there, but " + milliseconds(ownPromise)
            + " here -> the master's values apply. To fix: make cluster.failover_within and timing "
              "identical everywhere, and restart clustd where they were changed, the master last",
        notices);
}

} // namespace clustd::election
