#pragma once

#include "control/alarm_message.h"
#include "drivers/contract/activation.h"
#include "drivers/contract/driver_config.h"
#include "drivers/contract/duty.h"
#include "drivers/contract/exclusive_resource.h"
#include "drivers/contract/news.h"
#include "drivers/contract/orders.h"
#include "drivers/contract/process_scope.h"
#include "guard/fence_plan.h"
#include "util/instant.h"
#include "util/result.h"

#include <QObject>
#include <QString>

#include <functional>
#include <optional>

/// What starts and stops things on the master: the drivers of the configuration, in their order.
namespace clustd::drivers {

/// What a driver is doing. Failed: the last action failed, or what runs ended by itself. Promoted:
/// started, and the master's (RunOn::Promotable).
enum class Phase { Stopped, Starting, Started, Promoted, Stopping, Failed };
[[nodiscard]] QString toText(Phase phase);

/// How an action ended. A timeout is a failure.
struct Outcome
{
    bool isOk = false;
    QString why; ///< Of a failure, for people
    /// The last line that a failed action printed. Never a part of `why`, since it may hold a
    /// password, and not everybody may read it.
    QString output;
    /// Set by a finished check of an address: the HTTP status, or 0 if there was none.
    std::optional<int> httpStatus = {};

    [[nodiscard]] static Outcome ok() { return {true, {}, {}}; }
    [[nodiscard]] static Outcome failed(QString why, QString output = {})
    {
        return {false, std::move(why), std::move(output)};
    }
};

/// One thing to start and stop. Knows nothing of the others, nor of elections.
///
/// Every action answers exactly once, through its Done, from the event loop and never from inside
/// the call. One action at a time (start, stop, fence, sweep); a check may run beside none of them.
///
/// Thread: the chain's. Owner: a ManagedDriver, as QObject parent.
/// Errors: values of Outcome; a Done that is not called in time is a fault of the driver.
class Driver : public QObject
{
    Q_OBJECT
public:
    using Done = std::function<void(const Outcome &)>;

    [[nodiscard]] const DriverConfig &config() const { return m_config; }
    /// Other times, check or limits by a reload: what runs is the same
    /// (DriverType::isSameService()). Between two actions, unless canAdjustWhileStarting().
    void adjust(const DriverConfig &config);
    [[nodiscard]] virtual bool canAdjustWhileStarting() const { return false; }
    [[nodiscard]] const ProcessScope &scope() const { return m_scope; }
    [[nodiscard]] QString typeName() const;

    /// C4 of docs/RULES.md: somebody works here by hand. What a driver finds changed it does not
    /// put right by itself until this is over; then reassert() follows.
    void setPaused(bool isPaused) { m_isPaused = isPaused; }
    [[nodiscard]] bool isPaused() const { return m_isPaused; }

    /// The driver's turn to be started comes: what it will have may be there before, by the start
    /// of others.
    void setAwaited(bool isAwaited) { m_isAwaited = isAwaited; }
    [[nodiscard]] bool isAwaited() const { return m_isAwaited; }

    /// Called whenever the duty changes.
    virtual void setDuty(const Duty & /*duty*/) { }
    /// R13: a test that may raise kCannotServeAlarm has no result yet. rowChanged() announces it.
    [[nodiscard]] virtual bool isPreflightPending() const { return false; }
    /// Runs that test again at once. It is pending until the new run has a result.
    virtual void repeatPreflight() { }

    /// Starts it, within timeouts.start.
    virtual void start(const Activation &activation, Done done) = 0;

    /// Stops it by the ordinary path, within timeouts.stop, and makes sure that nothing of it is
    /// left. Must succeed when nothing runs.
    virtual void stop(const Activation &activation, Done done) = 0;

    /// Stops it by force. What still runs after @p within is killed with SIGKILL; if something
    /// bears even that for another @p killWithin, it is a failure.
    virtual void fence(
        const Activation &activation, Duration within, Duration killWithin, Done done)
        = 0;

    /// G14: a forced stop of all drivers begins. A service that a kill ends may begin to stop
    /// before its turn, and is killed after @p killAfter. fence() is still called.
    virtual void beginFence(Duration /*killAfter*/) { }

    /// Takes away what is left of this driver on the machine, from this run of the daemon or a
    /// previous one, without running any command of the file.
    virtual void sweep(Duration killWithin, Done done) = 0;

    /// False: health is known only from ended().
    [[nodiscard]] virtual bool hasCheck() const { return true; }
    /// A start succeeds only once the check has.
    [[nodiscard]] virtual bool isCheckedByStart() const { return false; }
    /// R7: a check that gets this HTTP status succeeds; 0 for none.
    void setToleratedStatus(std::int64_t status) { m_toleratedStatus = status; }
    /// Asks whether it works, within timeouts.check.
    virtual void check(const Activation &activation, Done done) = 0;
    /// Passes @p outcome to @p done from the event loop, unless this driver is destroyed first.
    void reportLater(const Done &done, const Outcome &outcome = Outcome::ok());

    /// The role will leave this machine, and what is started still serves: whatever would hold up
    /// its stop is done now. @p then comes once.
    virtual void prepareStop(const std::function<void()> &then) { then(); }

    /// Ends the running action or check at once, by force; its Done comes with a failure. What the
    /// action has done so far stays done. Harmless when nothing is under way.
    virtual void cutShort() = 0;

    /// Ends what runs now, whatever action is under way: SIGKILL to its processes, or what comes
    /// nearest to it. Does not wait.
    virtual void killNow() = 0;

    /// The master stays master after a heal, or all that it started works for the first time:
    /// whoever could not hear of it before is told again.
    virtual void reassert() { }

    // Suspension (G9), only for a type without a DriverType::suspensionObstacle(). The event loop
    // does not run between suspend() and either resume() or killNow().

    /// A suspension is about to begin. The driver may block briefly to refresh what it knows.
    virtual void prepareSuspension() { }
    /// G10: why freezing the started service would be weaker than stopping it; empty if it is not.
    /// @param suspended what the drivers own that would be suspended together
    [[nodiscard]] virtual QString suspensionObstacle(
        const QList<ExclusiveResource> & /*suspended*/) const
    {
        return {};
    }
    /// The directories of the cgroups that hold all processes of the started service. Errors: why
    /// the service cannot be suspended at present.
    [[nodiscard]] virtual Result<QList<QByteArray>> cgroupsToFreeze() const { return {}; }
    /// The cgroups are frozen. The driver withdraws whatever else serves clients, and verifies that
    /// nothing has escaped. The call is repeated while the suspension lasts.
    [[nodiscard]] virtual Outcome suspend() { return Outcome::ok(); }
    /// The lease is back. The cgroups are thawed after all drivers have returned from this call.
    virtual void resume() { }
    /// The service will not resume. killNow() follows after all drivers have returned from this
    /// call.
    virtual void prepareKill() { }

    /// False: it goes on while what comes before it in the file is restarted.
    [[nodiscard]] virtual bool restsOnOthers() const { return true; }

    /// Whether what it starts can go on without this process.
    [[nodiscard]] virtual bool canOutliveUs() const { return true; }
    /// What runs stays when this object goes: for one that is tried by hand.
    virtual void leaveRunning() { }

    /// DriverType::addFence() with what only this object knows of what it starts.
    [[nodiscard]] virtual bool addFence(guard::FencePlan &plan, const Activation &activation) const;
    /// Like addFence(), but needs no more steps than DriverType::addFence(), if that is possible.
    [[nodiscard]] virtual bool addCompactFence(
        guard::FencePlan &plan, const Activation &activation) const
    {
        return addFence(plan, activation);
    }
    /// Adds those processes that run now and that only this object knows, as far as there is room:
    /// the guard finds processes by other ways too.
    virtual void addRunning(guard::FencePlan &plan) const;
    /// While it starts: the guard holds what it last said by runningChanged(), or there is no
    /// guard.
    virtual void onPlanHeld() { }

    /// What it is told beside start and stop, also while nothing is under way. Whoever has no use
    /// for an order ignores it.
    virtual void take(const DriverOrder & /*order*/) { }
    /// Adds to @p row what only this driver knows. rowChanged() says so when that changes.
    virtual void describe(control::DriverRow & /*row*/) const { }
    /// @p then comes once, or never where it is not known yet.
    virtual void readData(const DataRead & /*then*/) { }

Q_SIGNALS:
    /// What was started is no longer there, though nobody asked it to stop.
    /// @param output see Outcome
    void ended(const QString &why, const QString &output = {});
    /// After ended(): it is there again, as somebody has started it by hand.
    void revived();
    /// What was started may be gone. Its check, if it has one, is asked at once, and its first
    /// failure counts; else this is ended().
    void inDoubt(const QString &why, const QString &output = {});
    /// The service was running though nobody had told this driver to start it, and was stopped
    /// again.
    void intruderStopped(const QString &what);
    /// One line for the log: of what its commands print, bounded in length and rate, or of what it
    /// does by itself.
    void output(const QString &line);
    /// A line that the driver's check printed, for whoever tries it by hand.
    void checkOutput(const QString &line);
    /// What only people can put right, while the service goes on: an alarm of this machine until it
    /// is taken back, at the latest by a stop.
    /// @param code one of docs/ALARMS.md: "address-conflict"
    /// @param what an empty message clears the alarm
    void alarmed(const QString &code, const clustd::control::AlarmMessage &what);
    void checkAnswered(int httpStatus); ///< See Outcome::httpStatus.
    void rowChanged(); ///< See describe()
    /// What only the daemon can make something of.
    void said(const clustd::drivers::News &news);
    /// Others run than before, or will; addFence() and addRunning() name them.
    void runningChanged();

protected:
    /// adjust() has taken over other settings.
    virtual void onAdjusted() { }
    /// Wraps the callback of a check, so that it emits checkAnswered() and tolerates what it
    /// should.
    [[nodiscard]] Done withToleratedStatus(Done done);

    Driver(DriverConfig config, ProcessScope scope, QObject *parent = nullptr);

private:
    DriverConfig m_config;
    const ProcessScope m_scope;
    std::int64_t m_toleratedStatus = 0;
    bool m_isPaused = false;
    bool m_isAwaited = false;
};

} // namespace clustd::drivers
