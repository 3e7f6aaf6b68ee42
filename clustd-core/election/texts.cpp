#include "election/effects.h"

#include <algorithm>
#include <array>

/// The words of the election as they stand in logs, events and on the wire.
namespace clustd::election {

const char *toText(Refusal refusal)
{
    switch (refusal) {
    case Refusal::Promised:
        return "promised";
    case Refusal::Engaged:
        return "engaged";
    case Refusal::Starting:
        return "starting";
    case Refusal::Amnesia:
        return "amnesia";
    case Refusal::OlderSet:
        return "older-set";
    case Refusal::OlderTerm:
        return "older-term";
    case Refusal::Voted:
        return "voted";
    case Refusal::Released:
        return "released";
    case Refusal::NotAVoter:
        return "not-a-voter";
    case Refusal::ReadingData:
        return "reading-data";
    case Refusal::OlderData:
        return "older-data";
    }
    return "";
}

const char *toText(HandOverReason reason)
{
    switch (reason) {
    case HandOverReason::Switchover:
        return "switchover";
    case HandOverReason::Maintenance:
        return "maintenance";
    case HandOverReason::Unhealthy:
        return "unhealthy";
    case HandOverReason::Shutdown:
        return "shutdown";
    case HandOverReason::Failback:
        return "failback";
    case HandOverReason::FailedCheck:
        return "failed check";
    case HandOverReason::SetChange:
        return "set-change";
    case HandOverReason::Unguarded:
        return "unguarded";
    case HandOverReason::Storage:
        return "storage";
    case HandOverReason::NewData:
        return "new-data";
    }
    return "";
}

const char *toText(ElectionAlarm alarm)
{
    switch (alarm) {
    case ElectionAlarm::RegisterChanged:
        return "etcd-changed";
    case ElectionAlarm::Recovering:
        return "recovering";
    case ElectionAlarm::VoterSetMismatch:
        return "voter-set-mismatch";
    case ElectionAlarm::TwoMasters:
        return "two-masters";
    case ElectionAlarm::StopFailed:
        return "stop-failed";
    case ElectionAlarm::InvalidTerm:
        return "invalid-term";
    case ElectionAlarm::ForeignState:
        return "foreign-state";
    case ElectionAlarm::NaiveElection:
        return "naive-election";
    case ElectionAlarm::TimingMismatch:
        return "timing-mismatch";
    case ElectionAlarm::NaiveMachines:
        return "naive-machines";
    case ElectionAlarm::BothActive:
        return "both-active";
    }
    return "";
}

const char *stateText(Phase phase)
{
    switch (phase) {
    case Phase::None:
        return "follower";
    case Phase::Starting:
        return "promoting";
    case Phase::Active:
        return "active";
    case Phase::Stopping:
        return "demoting";
    case Phase::Fencing:
        return "fencing";
    case Phase::Suspended:
        return "suspended";
    }
    return "";
}

bool saysEngaged(const NodeStatus &status)
{
    constexpr std::array kEngaged{
        Phase::Starting, Phase::Active, Phase::Stopping, Phase::Fencing, Phase::Suspended};
    return std::any_of(kEngaged.begin(), kEngaged.end(),
        [&](Phase phase) { return status.state == stateText(phase); });
}

} // namespace clustd::election
