#pragma once

#include "drivers/chain/driver_list.h"
#include "drivers/chain/mount_freeing.h"
#include "drivers/contract/pending_action.h"
#include "drivers/processes/driver_processes.h"

#include <QObject>
#include <QSet>
#include <QStringList>
#include <QTimer>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace clustd::drivers {

/// G17: nobody is there to end the users of a mount if clustd itself has decided on a stop.
enum class StopInitiator { Operator, Cluster };

/// In which order the drivers of one place are started and stopped: up in the order of the file,
/// down in reverse, one action at a time, every one awaited, the newest intent first. A stop that
/// arrives during a start kills the running start command and stops in reverse what was started; a
/// start that arrives during a stop waits until everything has stopped, and is forgotten if another
/// stop comes first.
///
/// stopped() is only said when none is active: the lease, the guard and guarantee 1 of
/// docs/ELECTION.md rest on it. Where that ends the role, processes that no driver can tell as its
/// own (strays.h) are killed before.
///
/// Thread: the drivers'. Owner: MachineDrivers. Errors: none are thrown; each is a signal that
/// names the token.
class DriverChain : public QObject
{
    Q_OBJECT
public:
    /// @param list, clock outlive the chain
    DriverChain(RunOn place, DriverList &list, const Clock &clock, QObject *parent);

    [[nodiscard]] std::vector<ManagedDriver *> drivers() const { return m_list.at(m_place); }
    /// Whether all drivers work at this moment, as checked() tells it.
    [[nodiscard]] bool isWorking() const;
    [[nodiscard]] bool isAnyActive() const;
    [[nodiscard]] bool isUp() const { return m_up.has_value(); }
    /// Everything was started, and no start or stop is under way or due.
    [[nodiscard]] bool isSteady() const;
    /// A process of the service runs that no driver knows (strays.h).
    [[nodiscard]] bool hasStrays() const { return !straysOfRole().isEmpty(); }
    /// What is wanted, or what something was last started for.
    [[nodiscard]] const Activation &activation() const { return m_up ? *m_up : m_last; }

    /// Starts all. Answer: started(token); or startFailed(token, ...), after which what was started
    /// before stays, and the chain waits for restart() or stop(). A service that has failed only
    /// its check stays too, and the start continues if that check passes (R4).
    void activate(const Activation &activation);
    /// Stops @p names and what was started after them, and starts it again; of drivers with
    /// on_failure: ignore nothing hangs, so only they are restarted. Answer, for each: recovered(),
    /// or startFailed(). Nothing happens where everything is to be stopped.
    void restart(const QStringList &names, const QString &reason);
    /// Stops all that is active: by the ordinary path, then, where that fails, by force. Answer:
    /// stopped(token) or stopFailed(token, ...); at once when nothing is active. After stopFailed
    /// it may be asked again.
    void stop(Term token, const QString &reason, StopInitiator initiator = StopInitiator::Operator);
    /// Stops all that is active by force (M3), in reverse order. At @p within / 4, every process
    /// but a stop command gets SIGKILL. Stop commands share all of @p within (G18). What has failed
    /// is tried again until then, or until @p within / 2 without commands. Answer as for stop().
    /// @param within D of the timing
    void fence(Term token, const QString &reason, Duration within);
    /// G18: the drivers whose stop commands the guard must not repeat if it takes over this fence.
    [[nodiscard]] QStringList finishedStopCommands() const;
    /// Makes sure that nothing runs here that must not, before the first election and after a heal.
    /// Answer: cleanedUp(...). Changes nothing while a start is wanted or done.
    ///
    /// The first time, nobody knows what a former daemon left behind: each driver is stopped by its
    /// stop command (timeouts.stop), in reverse order. Later only what its check finds running is
    /// stopped, and processes that are left over are killed. A stop command that fails here twice,
    /// the second time as `fence`, is only logged when no process of the driver is left and its
    /// check, if it has one, says that it does not run: a script that fails because there is
    /// nothing to stop must not keep this machine out of the cluster for ever. It is run again by
    /// the next cleanUp(), and told until it succeeds, since the role could not move.
    void cleanUp();
    /// Stops what is active, as stop() does, and takes no more orders. Answer: shutDown().
    void shutdown();

    /// The file has changed: what could not be stopped is tried again.
    void noteFile();
    /// G1: what is new waits until the guard knows how to stop it.
    void holdChanges(bool isHeld) { m_isChangeHeld = isHeld; }
    /// Goes on with whatever is due, if nothing is under way.
    void advance();
    /// R11: the next start waits for a mount, or the stop of a mount waits for its users. The owner
    /// must then call advance() whenever a driver changes.
    [[nodiscard]] bool isHeldByMount() const { return m_isHeldByMount; }

    /// What is promotable can go over to another place now.
    [[nodiscard]] bool canLetGoOfPromotable() const;
    void takeOver(ManagedDriver &driver);
    /// After that, on both sides.
    void reconsider();

    // News of its drivers
    void onEnded(ManagedDriver &driver, const QString &why, const QString &output);
    void onRevived(ManagedDriver &driver);
    void sayChecked();

Q_SIGNALS:
    void started(clustd::Term token);
    void stopped(clustd::Term token);
    /// Even force did not stop it; @p why names the drivers. They stay active.
    void stopFailed(clustd::Term token, const QString &why);
    void startFailed(clustd::Term token, const QString &driver, const QString &why);
    /// @param why not; or, where all is right, which stop commands are known not to work
    void cleanedUp(bool isClean, const QString &why);
    void shutDown();
    /// Everything is started, and each driver with a check has passed it since its start.
    void checked(clustd::Term token);
    /// An action has ended, or other drivers are here.
    void progressed();
    /// Others are active than before, or are to be: the guard must know them.
    void planDue();
    /// G18: emitted at least every D/16 while a fence only waits for stop commands.
    void stopUnderWay(clustd::Term token);

private:
    using Action = ManagedDriver::Action;
    using Part = ManagedDriver::Part;
    enum class DescentKind {
        Ordinary,
        CleanUp, ///< Drivers that are not known to be active too
        Restart ///< A start follows, or is tried again: what is unhealthy stays unhealthy
    };
    /// One way down.
    struct Descent
    {
        QList<Term> tokens; ///< Whoever waits for stopped()
        QString reason;
        DescentKind kind = DescentKind::Ordinary;
        bool isForced = false;
        Instant forcedAt{};
        Duration within{}; ///< D, when forced
        /// The last failure of each driver in a forced stop, which is reported when the stop ends.
        std::map<const ManagedDriver *, Outcome> unreported;
        /// The running stop commands of a forced stop, and until when the next driver awaits each.
        std::map<const ManagedDriver *, Instant> turnEnds;
        std::map<const ManagedDriver *, std::unique_ptr<MountFreeing>> freeings;
        std::shared_ptr<guard::RunningStops> stops = std::make_shared<guard::RunningStops>();
        /// G17: the drivers whose stop command an unmount may have killed.
        QSet<const ManagedDriver *> killedStops;
        Instant freeingSince{}; ///< When the latest of `freeings` began.
        bool areProcessesKilled = false; ///< Set at D/4, if the stop needs commands.
        QStringList failures;
        Instant straysKilledAt{}; ///< The first time

        void answerTo(Term token)
        {
            if (!tokens.contains(token))
                tokens += token;
        }
    };

    void advanceUp();
    void begin(ManagedDriver &driver, Action action);
    void onDone(Action action, const Outcome &outcome);
    void onStarted(ManagedDriver &driver, const Outcome &outcome);
    [[nodiscard]] Activation orders() const;
    void tellAwaited();
    void forgetFailures();
    /// All is to be stopped, and some of it is not yet.
    [[nodiscard]] bool isGoingDown() const;
    /// Something is active, or it is not known yet that nothing is.
    [[nodiscard]] bool isAnyToStop() const;

    [[nodiscard]] bool exchange();
    void takeFile();
    [[nodiscard]] bool isAnyStartFailed() const;

    // driver_chain_stop.cpp
    void advanceDown();
    void beginDescent(const QString &reason, const QList<Term> &tokens = {},
        DescentKind kind = DescentKind::Ordinary);
    [[nodiscard]] bool isToStopFor(Term token);
    void beginRestart(
        const QString &reason, const std::function<bool(const ManagedDriver &)> &isMeant);
    void endRestart();
    void abortRetests();
    void interrupt();
    [[nodiscard]] bool hasFailedDriver() const;
    void watchUnmount(ManagedDriver &driver, const QString &mount);
    [[nodiscard]] bool mayFreeMountOf(const ManagedDriver &driver) const;
    void onDescended(ManagedDriver &driver, Action action, const Outcome &outcome);
    void settle(ManagedDriver &driver, QString failure, const QString &output = {});
    void finishDescent();
    [[nodiscard]] QList<FoundProcess> straysOfRole() const;
    [[nodiscard]] bool killStrays();
    [[nodiscard]] std::vector<ManagedDriver *> pendingStops() const;
    [[nodiscard]] QString brokenStops() const;

    // driver_chain_fence.cpp
    void advanceFence();
    [[nodiscard]] ManagedDriver *nextToFence() const;
    void freeMount(ManagedDriver &driver);
    [[nodiscard]] bool isMountReadyToStop(ManagedDriver &driver);
    void beginStopCommand(ManagedDriver &driver);
    void updateSparing();
    void reportStopUnderWay();
    [[nodiscard]] Duration forcedSlice() const;
    void killAll();
    void killPossibleFuseClients();

    const RunOn m_place;
    DriverList &m_list;
    const Clock &m_clock;
    std::optional<Activation> m_up; ///< Wanted or reached; nothing: everything is to be stopped
    std::optional<Descent> m_descent; ///< The stop under way; it ends before a start begins
    Activation m_last; ///< The last that something was started for; its token goes with stops
    ManagedDriver *m_busy = nullptr; ///< Whose action is under way
    Action m_action = Action::Start; ///< That of m_busy
    PendingAction m_pending; ///< The same
    bool m_isCut = false; ///< The action was told to end at once: its failure means nothing
    bool m_isUpTold = false; ///< started(m_up) was said
    bool m_isWorkTold = false; ///< The drivers were told that all of it works
    bool m_isHalted = false; ///< A start failed; restart() goes on with it
    bool m_isChangeHeld = false;
    bool m_isHeldByMount = false;
    bool m_mayFreeMounts = false; ///< G17: the graceful stop and its retries may kill mount users.
    bool m_isTaking = false; ///< Posted
    bool m_isStuck = false; ///< The last stop failed: what the file changes waits for the next one
    bool m_isShuttingDown = false;
    bool m_wantsClean = false; ///< cleanUp() waits for the stop under way
    std::optional<quint64> m_roleSince; ///< As Process::startTicks; nothing: it has ended
    QTimer m_killTimer; ///< Forced path: at D/4
    QTimer m_stopCommandTimer; ///< Repeats throughout a forced stop that needs stop commands.
    QTimer m_retryTimer; ///< Forced path: before what has failed is tried again
};

} // namespace clustd::drivers
