#pragma once

#include "control/control_api.h"
#include "election/timing.h"
#include "util/instant.h"

#include <QString>

#include <map>
#include <utility>
#include <vector>

namespace clustd::node {

/// Decides which links are too slow for a machine to be elected and hold its lease. The result only
/// informs users, and never affects an election. Thread: any single thread.
class SlowLinks
{
public:
    struct Machine
    {
        QString id;
        Duration roundTripMax{}; ///< See election::Timing::roundTripMax().
        bool isWitness = false;
        bool isVoter = true;
    };
    struct Measurement
    {
        Machine one;
        Machine other;
        Duration roundTrip{}; ///< 0 if it is unknown.
    };

    /// Judges @p links, and forgets all others. Returns whether a verdict has changed.
    bool update(const std::vector<Measurement> &links);
    /// In each row, the candidate `from` cannot count on the voter `to`.
    [[nodiscard]] std::vector<control::LinkRow> rows() const;
    /// Returns the text of the alarm `link-slow`, or an empty string.
    /// @param slowestInCluster the round trip that the advice must allow for as well
    [[nodiscard]] control::AlarmMessage alarm(
        const election::Timing &timing, Duration slowestInCluster) const;

private:
    struct Direction
    {
        Measurement link; ///< `one` is the candidate, and `other` is the voter.
        bool isSlow = false;
    };
    std::map<std::pair<QString, QString>, Direction> m_directions;
};

} // namespace clustd::node
