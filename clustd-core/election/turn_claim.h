#pragma once

#include "election/survival.h"

#include <string>
#include <vector>

namespace clustd::election {

/// One machine's attempt to get a turn (H2, H3). The machine shows its claim before it surveys the
/// others. Of any machines that succeed, the last to claim has therefore seen all the others, and
/// has counted them as lost. Rivals yield to the lowest id, as in the one-bit algorithm of Lamport
/// (The mutual exclusion problem, part II, 1986).
///
/// Thread: any one.
class TurnClaim
{
public:
    enum class State { None, Pending, Granted };
    enum class Verdict {
        Possible, ///< The caller obtains the master's approval, and then calls grant().
        Refused,
        Undecided ///< The caller begins another survey shortly.
    };
    struct Decision
    {
        Verdict verdict = Verdict::Undecided;
        std::string why; ///< Empty for Verdict::Possible.
    };

    /// What the machine answers to the surveys of others.
    [[nodiscard]] State state() const { return m_state; }

    /// Call it before the first question of each survey is sent.
    void beginSurvey();
    /// Judges the survey that began last.
    /// @param facts shows each machine that has not answered as absent, and each that has a turn or
    /// a granted claim as Impairment::Away
    /// @param rivals the machines whose claims are pending
    /// @param isExclusive no rival may succeed beside this machine, as in a rolling update
    [[nodiscard]] Decision judge(ClusterFacts facts, const NodeId &self,
        const std::vector<NodeId> &rivals, bool isExclusive);
    void grant() { m_state = State::Granted; }
    /// Call it when the command has ended, or was cancelled.
    void release();

private:
    State m_state = State::None;
    bool m_isYielding = false; ///< The last survey found a rival with a lower id.
};

} // namespace clustd::election
