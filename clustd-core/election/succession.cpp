#include "election/succession.h"

#include "election/mutation.h"

namespace clustd::election {

const char *toText(LastRun run)
{
    switch (run) {
    case LastRun::Good:
        return "good";
    case LastRun::Died:
        return "died";
    case LastRun::DidNotStart:
    case LastRun::CannotStart:
        return "did-not-start";
    }
    return "";
}

LastRun lastRunSince(const ServiceRecord &record, Term workedIn)
{
    if (record.lastRun == LastRun::CannotStart)
        return mutated(Mutation::LackingOverlooked) ? LastRun::Good : LastRun::CannotStart;
    // In the mandate of workedIn itself the failure came after the work.
    const bool isOver = record.failedIn < workedIn && !mutated(Mutation::OldFailuresCount);
    return isOver ? LastRun::Good : record.lastRun;
}

bool comesBefore(const Standing &a, const Standing &b, Term workedIn)
{
    const LastRun ofA = lastRunSince(a.record, workedIn);
    const LastRun ofB = lastRunSince(b.record, workedIn);
    const bool isOneUnhealthy = a.record.wasUnhealthyLately != b.record.wasUnhealthyLately;
    if (isOneUnhealthy && mutated(Mutation::UnhealthyLatelyLast))
        return b.record.wasUnhealthyLately;
    if (ofA != ofB && !mutated(Mutation::FailedTriedAgain))
        return ofA < ofB;
    if (a.record.data != b.record.data)
        return a.record.data > b.record.data;
    if (a.record.isDoubted != b.record.isDoubted && !mutated(Mutation::DoubtNotRanked))
        return b.record.isDoubted;
    if (isOneUnhealthy)
        return b.record.wasUnhealthyLately;
    return a.priority != b.priority ? a.priority > b.priority : a.id < b.id;
}

} // namespace clustd::election
