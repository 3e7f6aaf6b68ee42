#include "guard/guard_process.h"

#include "guard/guard_log.h"
#include "guard/guard_loop.h"
#include "guard/plan_file.h"
#include "util/clock.h"

#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>

#include <errno.h>
#include <sys/random.h>
#include <time.h>

namespace clustd::guard {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view kMarkName = "CLUSTD_GUARD";
constexpr Duration kLeftOverMost = 30s;
/// The lease of a killed guard may be about to end.
constexpr Duration kLeftOverHurryDelay = 200ms;

std::string_view textOf(const Mark &mark)
{
    return {mark.data(), mark.size()};
}

/// A mark that no other guard has, put into the environment of all that will be started.
bool makeMark(Mark &mark)
{
    std::array<unsigned char, 16> random{};
    if (getrandom(random.data(), random.size(), 0) != static_cast<ssize_t>(random.size()))
        return false;
    std::array<char, kMarkBytes + 1> text{};
    std::size_t at = static_cast<std::size_t>(
        std::snprintf(text.data(), text.size(), "%s=", kMarkName.data()));
    const std::size_t value = at;
    for (const unsigned char byte : random)
        at += static_cast<std::size_t>(
            std::snprintf(text.data() + at, text.size() - at, "%02x", byte));
    std::copy_n(text.begin(), mark.size(), mark.begin());
    return setenv(kMarkName.data(), text.data() + value, 1) == 0;
}

/// The part of carryOutLeftOverPlan() behind the lock.
bool carryOut(PlanFile &plans, Duration limit, std::vector<Incarnation> *former)
{
    const auto plan = std::make_unique<FencePlan>();
    PlanOwner owner;
    switch (plans.load(owner, *plan)) {
    case PlanFile::Left::Nothing:
        return true;
    case PlanFile::Left::Damaged:
        logLine(LogLevel::Critical,
            "the fence plan left by a previous guard is damaged -> not started; make sure that all "
            "services have stopped, then delete the file 'plan' in the plan directory");
        return false;
    case PlanFile::Left::Refused:
        return false;
    case PlanFile::Left::Plan:
        break;
    }
    logLine(LogLevel::Warning,
        "fence plan of term %llu was left by a guard that was killed (runner pid %d) -> fencing",
        number(owner.token), owner.runner);

    FenceRun run;
    run.setPlanFile(plans);
    const Instant end = clusterNow() + limit;
    // The lease was last renewed before this process began.
    const std::optional<Duration> lease = plans.leaseDuration();
    Instant lateAt = lease ? clusterNow() + *lease : kNever;
    if (lease)
        run.assumeLease(*lease, clusterNow());
    long failures = 0;
    std::string_view culprit;
    for (Instant now = clusterNow(); now < end; now = clusterNow()) {
        if (run.state() != FenceRun::State::Running) {
            run.begin(*plan, {owner.runner, owner.runnerStart, textOf(owner.mark)}, end, now,
                failures == 0 ? FenceRun::Attempt::First : FenceRun::Attempt::Retry);
            run.hurryFrom(now + kLeftOverHurryDelay);
        }
        const FenceRun::State state = run.advance(run.reapChildren(), now);
        if (state == FenceRun::State::Stopped) {
            logLine(LogLevel::Info,
                "fence plan of term %llu carried out: everything has stopped -> starting up",
                number(owner.token));
            plans.remove();
            if (former && owner.incarnation.value() != 0)
                former->push_back(owner.incarnation);
            return true;
        }
        if (now >= lateAt && !run.isNothingRunning()) {
            lateAt = kNever;
            logLine(LogLevel::Critical,
                "lease of term %llu has ended, but not everything has stopped -> still trying; two "
                "machines may be active",
                number(owner.token));
            plans.noteMissedDeadline(owner.token, run.obstacle());
        }
        if (state == FenceRun::State::Failed) {
            culprit = run.culprit();
            if (failures == 0)
                noteFailure(plans, "new guard", run);
            failures = std::min(failures + 1, 10L);
        }
        const timespec pause{
            0, state == FenceRun::State::Failed ? failures * 99'000'000 : 2'000'000};
        nanosleep(&pause, nullptr);
    }
    if (culprit.empty())
        culprit = run.obstacle();
    run.abandon();
    logLine(LogLevel::Critical,
        "fence plan of term %llu cannot be carried out: %.*s -> not started; stop the services by "
        "hand, and only then delete the file 'plan' in the plan directory",
        number(owner.token), static_cast<int>(culprit.size()), culprit.data());
    return false;
}

} // namespace

bool carryOutLeftOverPlan(const std::string &planDirectory, Duration limit,
    std::vector<Incarnation> *former, const std::string &startPermit)
{
    PlanFile plans;
    plans.setStartPermit(startPermit);
    return plans.open(planDirectory, limit) && carryOut(plans, limit, former);
}

int runGuarded(const GuardOptions &options, const ChildMain &childMain)
{
    tzset(); // Here, so that the times of log lines read no file while it fences.
    PlanFile plans;
    plans.setStartPermit(options.startPermit);
    std::vector<Incarnation> former;
    if (!options.planDirectory.empty()
        && (!plans.open(options.planDirectory, kLeftOverMost)
            || !carryOut(plans, kLeftOverMost, &former)))
        return 1;
    plans.noteLeaseDuration(options.lease);
    Mark mark{};
    if (!makeMark(mark)) {
        logLine(LogLevel::Critical, "cannot get random numbers: %s -> not started",
            std::strerror(errno));
        return 1;
    }
    const auto loop = std::make_unique<GuardLoop>(options, childMain, plans, mark);
    for (const Incarnation incarnation : former)
        loop->addFormerIncarnation(incarnation);
    return loop->run();
}

} // namespace clustd::guard
