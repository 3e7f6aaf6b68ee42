#pragma once

#include "drivers/postgresql/server/server_processes.h"
#include "util/instant.h"

namespace clustd::drivers {

/// Follows a primary through its crashes, and judges whether its recovery progresses (R12). It
/// counts polls instead of time, so that a suspension is no stall. The code is pure; thread: any.
class RecoveryProgress
{
public:
    static constexpr std::chrono::milliseconds kPollInterval{500};
    static constexpr std::chrono::seconds kStallTimeout{30};
    /// After the recovery, the replicas and the other drivers get this long to reconnect.
    static constexpr std::chrono::seconds kReconnectTime{2};
    /// Recoveries count as consecutive unless the server was up for this long between them.
    static constexpr std::chrono::seconds kStableUptime{10};
    static constexpr int kConsecutiveRecoveriesMax = 3;

    enum class State { Idle, AwaitingRestart, Recovering, Reconnecting, Stalled, Looping };

    /// One child of the server at one poll.
    struct Sample
    {
        ServerProcessKind kind = ServerProcessKind::Other;
        pid_t pid = 0;
        char state = 'S'; ///< See Process::state.
        quint64 cpuTicks = 0;
        quint64 waitCount = 0; ///< See readWaitCount().
    };

    [[nodiscard]] State state() const { return m_state; }
    /// The server has crashed. Further calls for the same crash have no effect.
    void recordCrash(Instant now);
    /// The server has crashed, and will not recover until it is restarted.
    void recordExit(Instant now);
    /// A restart has begun, or has reached its next step.
    void recordRestart();
    void recordServerUp(Instant now);
    void recordPoll(const std::vector<Sample> &samples);

private:
    void enter(State state);
    void countRecovery();
    [[nodiscard]] bool hasWorked(const Sample &sample) const;

    State m_state = State::Idle;
    Duration m_idleTime{}; ///< Since the last progress or change of state.
    Instant m_upSince{};
    int m_recoveryCount = 0;
    pid_t m_startupPid = 0;
    std::vector<Sample> m_previousSamples;
};

} // namespace clustd::drivers
