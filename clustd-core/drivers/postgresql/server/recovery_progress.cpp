#include "drivers/postgresql/server/recovery_progress.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

void RecoveryProgress::enter(State state)
{
    m_state = state;
    m_idleTime = {};
}

void RecoveryProgress::countRecovery()
{
    enter(++m_recoveryCount > kConsecutiveRecoveriesMax ? State::Looping : State::Recovering);
}

void RecoveryProgress::recordCrash(Instant now)
{
    if (m_state != State::Idle && m_state != State::Reconnecting)
        return;
    if (now - m_upSince >= kStableUptime)
        m_recoveryCount = 0;
    m_startupPid = 0;
    countRecovery();
}

void RecoveryProgress::recordExit(Instant now)
{
    recordCrash(now);
    if (m_state == State::Recovering)
        enter(State::AwaitingRestart);
}

void RecoveryProgress::recordRestart()
{
    if (m_state == State::AwaitingRestart || m_state == State::Recovering)
        enter(State::Recovering);
}

void RecoveryProgress::recordServerUp(Instant now)
{
    if (m_state == State::Idle || m_state == State::Reconnecting)
        return;
    m_upSince = now;
    enter(m_state == State::Recovering ? State::Reconnecting : State::Idle);
}

void RecoveryProgress::recordPoll(const std::vector<Sample> &samples)
{
    m_idleTime += kPollInterval;
    if (m_state == State::Reconnecting && m_idleTime >= kReconnectTime)
        enter(State::Idle);
    if (m_state != State::Recovering)
        return;
    const auto startup = std::ranges::find(samples, ServerProcessKind::Startup, &Sample::kind);
    if (startup != samples.end()) {
        const pid_t previous = std::exchange(m_startupPid, startup->pid);
        if (previous != 0 && previous != startup->pid)
            countRecovery();
        if (std::ranges::any_of(samples, [this](const Sample &one) { return hasWorked(one); }))
            m_idleTime = {};
    }
    m_previousSamples = samples;
    if (m_idleTime >= kStallTimeout)
        enter(State::Stalled);
}

bool RecoveryProgress::hasWorked(const Sample &sample) const
{
    // The startup process syncs the files and replays the WAL. It then waits for a checkpoint.
    if (sample.kind != ServerProcessKind::Startup && sample.kind != ServerProcessKind::Checkpointer)
        return false;
    const auto previous = std::ranges::find(m_previousSamples, sample.pid, &Sample::pid);
    if (previous == m_previousSamples.end())
        return true;
    // Each finished disk request ends a wait. However, timers also wake a process that sleeps.
    constexpr quint64 kTimerWakeUpsMax = 3;
    const quint64 timerWakeUps = sample.state == 'S' ? kTimerWakeUpsMax : 0;
    return sample.cpuTicks > previous->cpuTicks
        || sample.waitCount > previous->waitCount + timerWakeUps
        || (sample.state == 'R' && previous->state == 'R'); // It waits for a CPU.
}

} // namespace clustd::drivers
