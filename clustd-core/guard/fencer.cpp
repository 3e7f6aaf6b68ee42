#include "guard/fencer.h"

#include "guard/fence_run.h"
#include "guard/fencer_rules.h"
#include "guard/guard_log.h"
#include "guard/last_resort.h"
#include "guard/passed_descriptor.h"
#include "guard/process_scan.h"
#include "guard/realtime.h"
#include "guard/timespec.h"
#include "util/clock.h"
#include "util/priority.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstring>
#include <new>
#include <utility>

#include <errno.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

namespace clustd::guard {
namespace {

using namespace std::chrono_literals;

constexpr Duration kStepMost = 5ms; ///< Of a fence: its children's ends are found by looking
constexpr Duration kAgainMin = 50ms;
constexpr Duration kAgainMax = 1s;
/// What cannot be stopped for so long is left to a person and to the next start.
constexpr Duration kTryMost = 10min;

/// The process itself. Allocates nothing.
class FencerLoop
{
public:
    FencerLoop(
        int pipe, pid_t guard, LeasePage &page, PlanFile &plans, const LastResort &lastResort)
        : m_pipe(pipe)
        , m_page(page)
        , m_plans(plans)
        , m_lastResort(lastResort)
        , m_guard(guard)
    {
        const std::optional<ProcessStat> stat = readProcessStat(m_guard);
        m_guardStart = stat ? stat->start : 0;
        // Counts suspend, as the deadlines do.
        m_timer = timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
    }

    void run()
    {
        for (;;) {
            const Instant now = clusterNow();
            const GuardView seen = view();
            switch (m_rules.look(seen, now)) {
            case FencerAction::Wait:
                waitUntil(m_rules.nextLook(seen, now));
                break;
            case FencerAction::Fence:
                fence(seen);
                if (m_isGivenUp)
                    return; // with the plan where it is
                break;
            case FencerAction::End:
                leaveFormerIncarnation();
                return;
            }
        }
    }

private:
    [[nodiscard]] GuardView view() const
    {
        GuardView seen;
        seen.isGuardAlive = m_guardGoneSince == kNever;
        seen.guardGoneSince = m_guardGoneSince;
        seen.active = m_page.active();
        seen.deadline = m_page.deadline();
        seen.lastLook = m_page.lastLook();
        seen.takeOvers = m_page.takeOvers();
        seen.isGuardFencing = m_page.fencing() == FenceWorker::Guard;
        if (seen.isGuardFencing) {
            const std::optional<ProcessStat> guard = readProcessStat(m_guard);
            seen.isGuardRunnable = guard && guard->isRunnable();
        }
        seen.fence = m_page.fence();
        seen.isSuspendable = m_page.isSuspendable();
        seen.isRunnerAlive = isRunnerAlive();
        return seen;
    }

    [[nodiscard]] bool isRunnerAlive() const
    {
        if (m_page.runner() == 0)
            return false;
        const std::optional<ProcessStat> runner = readProcessStat(m_page.runner());
        return runner && runner->start == m_page.runnerStart() && !runner->isDead();
    }

    void waitUntil(Instant next)
    {
        itimerspec alarm{}; // zero: no alarm
        if (next != kNever)
            alarm.it_value = toTimespec(std::max(next - clusterNow(), Duration(1)));
        timerfd_settime(m_timer, 0, &alarm, nullptr);
        std::array<pollfd, 2> watched{{{m_timer, POLLIN, 0},
            {m_guardGoneSince == kNever ? m_pipe : -1, POLLIN, 0}}}; // poll() skips -1
        poll(watched.data(), watched.size(), -1);
        readPipe();
    }

    void readPipe()
    {
        ssize_t size = 0;
        Descriptor directory;
        while ((size = receiveWords(m_pipe, directory)) > 0) {
            if (directory.isOpen())
                m_plans.replaceBy(std::move(directory));
        }
        if (m_guardGoneSince == kNever && (size == 0 || (errno != EAGAIN && errno != EINTR)))
            m_guardGoneSince = clusterNow();
    }

    void fence(const GuardView &seen)
    {
        m_held = m_nothingHeld;
        const bool isCopied = !seen.active || m_page.copyHeld(m_held);
        if (!isCopied || m_page.active() != seen.active)
            return; // This process was stopped meanwhile.
        const unsigned long long token = number(seen.active.value_or(Term{}));
        logLine(LogLevel::Critical,
            "fencer: guard (pid %d) %s, runner (pid %d) %s, term %llu %s, lease valid for %lld ms "
            "-> the fencer stops all services",
            m_guard, seen.isGuardAlive ? "does not respond" : "is gone", m_page.runner(),
            seen.isRunnerAlive ? "alive" : "gone", token, seen.active ? "active" : "not active",
            seen.active ? milliseconds(seen.deadline - clusterNow()) : 0LL);
        Orphans orphans;
        orphans.runner = m_page.runner();
        orphans.start = m_page.runnerStart();
        orphans.mark = std::string_view(m_held.owner.mark.data(), m_held.owner.mark.size());
        if (!seen.active)
            orphans.mark = {};
        orphans.guard = seen.isGuardAlive ? m_guard : 0;
        orphans.guardStart = m_guardStart;

        m_isResortTaken = m_isDeadlineMissed = false;
        const Instant end = clusterNow() + kTryMost;
        m_page.takeFenceOver(FenceWorker::Fencer);
        Instant lastLook = seen.lastLook;
        for (unsigned attempts = 1;; ++attempts) {
            // A guard that has come back before an attempt does the work; one that comes back in
            // the middle of it waits for its end.
            const FenceRun::State state = m_guardGoneSince == kNever && m_page.lastLook() > lastLook
                ? FenceRun::State::Idle
                : carryOut(m_held.plan, orphans, seen.active ? seen.deadline : kNever,
                    attempts == 1 ? FenceRun::Attempt::First : FenceRun::Attempt::Retry);
            if (state == FenceRun::State::Stopped && seen.active) {
                m_rules.fenced(*seen.active);
                m_page.sayFenced(*seen.active);
            }
            m_page.leaveFence(FenceWorker::Fencer);
            if (state == FenceRun::State::Idle) {
                logLine(LogLevel::Warning,
                    "fencer: the guard is responding again -> the guard takes over");
                return;
            }
            if (state == FenceRun::State::Stopped) {
                logLine(LogLevel::Info,
                    "fencer: fence plan of term %llu carried out at attempt %u: everything has "
                    "stopped",
                    token, attempts);
                return;
            }
            // What fails for ever is said ever more rarely.
            if ((attempts & (attempts - 1)) == 0) {
                logLine(LogLevel::Warning, "fencer: fence attempt %u failed at %.*s -> retrying",
                    attempts, static_cast<int>(m_run.culprit().size()), m_run.culprit().data());
                noteFailure(m_plans, "fencer", m_run);
            }
            m_run.clear();
            if (clusterNow() >= end) {
                logLine(LogLevel::Critical,
                    "fencer: %.*s still fails -> giving up; stop the remaining services by hand; "
                    "the next start and 'clustd fence' will try again",
                    static_cast<int>(m_run.culprit().size()), m_run.culprit().data());
                m_isGivenUp = true;
                return;
            }
            const timespec pause = toTimespec(
                std::min(kAgainMin * (1U << std::min(attempts - 1, 5U)), Duration(kAgainMax)));
            lastLook = m_page.lastLook();
            nanosleep(&pause, nullptr);
            readPipe();
            // Where the guard has taken it, that is seen above or by the first step.
            (void)m_page.takeFence(FenceWorker::Fencer);
        }
    }

    /// One attempt. Idle: ended in the middle, because the guard has taken over.
    FenceRun::State carryOut(
        const FencePlan &plan, const Orphans &orphans, Instant deadline, FenceRun::Attempt attempt)
    {
        const OrdinaryScheduling ordinary;
        m_run.setPlanFile(m_plans);
        m_run.setTurnMax(turnMaxFor(m_page.fence()));
        m_run.begin(plan, orphans, deadline, clusterNow(), attempt);
        // The fencer begins so late that a working attempt may outlast the lease. Before a reset,
        // the attempt gets as much time as the guard's would have had.
        Instant patientUntil = clusterNow() + m_page.fence() / 2;
        for (;;) {
            readPipe();
            m_page.fencerLooked(clusterNow());
            if (m_page.fencing() != FenceWorker::Fencer) {
                m_run.abandon();
                return FenceRun::State::Idle;
            }
            const FenceRun::State state = m_run.advance(m_run.reapChildren(), clusterNow());
            if (m_run.isNothingRunning())
                patientUntil = deadline;
            if (state != FenceRun::State::Stopped && clusterNow() >= deadline
                && !m_run.isNothingRunning()) {
                if ((state == FenceRun::State::Failed || clusterNow() >= patientUntil)
                    && !std::exchange(m_isResortTaken, true))
                    m_lastResort.take("fencer: ", m_held.owner.token);
                if (!std::exchange(m_isDeadlineMissed, true))
                    m_plans.noteMissedDeadline(m_held.owner.token, m_run.obstacle());
            }
            if (state != FenceRun::State::Running)
                return state;
            const timespec pause = toTimespec(
                std::clamp(m_run.nextStep() - clusterNow(), Duration(1ms), Duration(kStepMost)));
            nanosleep(&pause, nullptr);
        }
    }

    /// The next start finds whose incarnation has ended, and has nothing left to stop.
    void leaveFormerIncarnation()
    {
        if (m_page.hasHeld() && m_plans.isOpen())
            (void)m_plans.store(m_page.held().owner, m_nothingHeld.plan);
    }

    int m_pipe;
    LeasePage &m_page;
    PlanFile &m_plans;
    const LastResort &m_lastResort;
    pid_t m_guard;
    std::uint64_t m_guardStart = 0;
    Instant m_guardGoneSince = kNever;
    int m_timer = -1;
    FencerRules m_rules;
    bool m_isGivenUp = false;
    bool m_isResortTaken = false;
    bool m_isDeadlineMissed = false;
    FenceRun m_run;
    LeasePage::Held m_held{}; ///< What is being stopped, or was
    const LeasePage::Held m_nothingHeld{};
};

/// The fencer's memory is that of the guard at the fork: nothing of it is allocated later.
alignas(FencerLoop) std::array<std::byte, sizeof(FencerLoop)> s_loop;

[[noreturn]] void becomeFencer(int pipe, pid_t guard, LeasePage &page, PlanFile &plans,
    const LastResort &lastResort, bool wantsRealtime)
{
    // A session of its own, with all signals blocked: neither a terminal nor a service manager that
    // ends the others in order ends it. It goes when they are gone.
    setsid();
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, nullptr);
    prctl(PR_SET_NAME, "clustd-fencer");
    prctl(PR_SET_CHILD_SUBREAPER, 1); // of what fence commands leave behind
    if (wantsRealtime) {
        becomeRealtime(true);
        raiseSessionPriority();
    }
    auto *loop = new (s_loop.data()) FencerLoop(pipe, guard, page, plans, lastResort);
    loop->run();
    _exit(0);
}

} // namespace

bool Fencer::start(const std::function<void()> &letGo, bool wantsRealtime)
{
    forget();
    std::array<int, 2> ends{-1, -1};
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0) {
        logLine(
            LogLevel::Warning, "no pipe to the fencer: %s -> not started", std::strerror(errno));
        return false;
    }
    std::fflush(nullptr); // or both processes would print what is buffered
    const pid_t guard = getpid();
    // Whom it comes to when its parent ends is decided at that moment: not to this process, which
    // is therefore no subreaper until then.
    int isSubreaper = 0;
    prctl(PR_GET_CHILD_SUBREAPER, &isSubreaper);
    prctl(PR_SET_CHILD_SUBREAPER, 0);
    const pid_t between = fork();
    if (between == 0) {
        const pid_t pid = fork();
        if (pid != 0)
            _exit(pid < 0 ? 1 : 0);
        close(ends[0]);
        letGo();
        becomeFencer(ends[1], guard, m_page, m_plans, m_lastResort, wantsRealtime);
    }
    int status = -1;
    if (between > 0) {
        while (waitpid(between, &status, 0) < 0 && errno == EINTR) { }
    }
    prctl(PR_SET_CHILD_SUBREAPER, isSubreaper);
    close(ends[1]);
    if (status != 0) {
        logLine(LogLevel::Warning, "cannot fork the fencer process -> not started");
        close(ends[0]);
        return false;
    }
    m_pipe = ends[0];
    return true;
}

void Fencer::wake() const
{
    if (m_pipe >= 0)
        send(m_pipe, "a", 1, MSG_NOSIGNAL | MSG_DONTWAIT);
}

bool Fencer::passDirectory() const
{
    if (m_pipe < 0)
        return true; // The next fencer inherits it.
    return passDescriptor(m_pipe, m_plans.descriptor());
}

void Fencer::forget()
{
    if (m_pipe >= 0)
        close(m_pipe);
    m_pipe = -1;
}

} // namespace clustd::guard
