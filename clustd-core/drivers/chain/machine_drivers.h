#pragma once

#include "drivers/chain/driver_chain.h"
#include "drivers/chain/suspension.h"
#include "drivers/processes/orphans.h"

#include <array>

namespace clustd::drivers {

/// All drivers of one machine, and what each is to do:
///
/// | `run_on`   | while this machine is master                | else                       |
/// |------------|---------------------------------------------|----------------------------|
/// | master     | runs, and is what lease and guard are about | stopped                    |
/// | others     | stopped, before the master's start          | runs, once those have ended |
/// | all        | runs                                        | runs                       |
/// | promotable | promoted, without being stopped             | runs                       |
///
/// What runs without the role is told the fencing token 0. How each of the three places starts and
/// stops its drivers DriverChain says.
///
/// Thread: a worker's, with an event loop; make it, moveToThread(), and reach every slot through a
///         queued call.
/// Owner:  whoever made it; end it with shutdown() and wait for shutDown(), so that nothing stays
///         behind. The destructor kills what is left without a word.
/// Errors: none are thrown; each is a report that names the token.
class MachineDrivers : public QObject
{
    Q_OBJECT
public:
    /// @param drivers in the order of the file; may be empty (then start and stop succeed at once)
    /// @param clock outlives this
    MachineDrivers(std::vector<std::unique_ptr<Driver>> drivers, const Clock &clock,
        QObject *parent = nullptr);

    [[nodiscard]] std::vector<control::DriverRow> rows() const;

    /// What the guard must hold before activate(): also what drivers have found out since the file
    /// was read. Errors: see fencePlanOf().
    [[nodiscard]] Result<guard::FencePlan> fencePlan(const Activation &activation);

    /// G9: suspends the master's service, and returns when @p suspension has ended. Unless the
    /// service resumes, it is fenced within the fence time. A failure is a SuspensionFailed.
    void suspend(Suspension &suspension, Term token, const election::Timing &timing,
        const std::function<void()> &onSuspended);

public Q_SLOTS:
    // What the role asks for: see DriverChain.
    void activate(const clustd::drivers::Activation &activation);
    void restart(const QStringList &drivers, const QString &reason);
    void stop(clustd::Term token, const QString &reason,
        clustd::drivers::StopInitiator initiator = StopInitiator::Operator);
    void fence(clustd::Term token, const QString &reason, clustd::Duration within);
    void cleanUp();
    void shutdown();

    /// S7: nobody else can be the first master, so cleanUp() leaves alone what will be started
    /// here anyway, and can be taken over as it runs.
    void takeOver();

    /// The master stays master after a heal: drivers that others must hear of announce themselves
    /// again, and every check runs now. No answer but the usual DriverFailed and DriverRecovered.
    void reassert();
    /// What holds on (Pause, Topology, CommitRule) is told to drivers that come later, too. When a
    /// pause is over they are told to reassert() and checked.
    void tell(const clustd::drivers::DriverOrder &order);

    /// Takes @p drivers in the place of its own. What goes on (driver_changes.h) is not touched;
    /// what is new or changed is stopped and started where it is to run. While something is active
    /// for the role the guard must hold a plan for the new ones first: fencePlanChanged() asks for
    /// it.
    void reconfigure(const std::vector<clustd::drivers::DriverConfig> &drivers,
        const clustd::drivers::ProcessScope &scope);
    /// The guard holds the plan of this number, or there is no guard.
    void notePlanHeld(quint64 number);

Q_SIGNALS:
    /// What becomes of the orders, how each driver gets on, and what they say themselves.
    void said(const clustd::drivers::News &news);
    void shutDown();
    void output(const QString &driver, const QString &line);
    /// Others run for the role than before, or are to: the guard's plan for @p token should become
    /// @p plan. Answer: notePlanHeld(@p number).
    void fencePlanChanged(clustd::Term token, const clustd::guard::FencePlan &plan, quint64 number);
    /// See DriverChain::stopUnderWay().
    void stopUnderWay(clustd::Term token);

private:
    static constexpr std::array kPlaces{RunOn::Master, RunOn::Others, RunOn::All};

    [[nodiscard]] DriverChain &chain(RunOn place) const
    {
        return *m_chains[static_cast<std::size_t>(place)];
    }
    void connectChain(RunOn place);
    void connectDriver(ManagedDriver &driver);
    void tellPlan();
    void retestHeldBackDrivers();
    void reportRows();
    void updateServiceObservers() const;
    void updateKnownMaster(ManagedDriver &driver) const;
    [[nodiscard]] std::vector<ManagedDriver *> activeDrivers() const;
    [[nodiscard]] Result<QList<QByteArray>> cgroupsOfService() const;
    void reportSuspendable();
    // Commands for the chain, which never reach Driver::take().
    void handle(const AwaitElection &election);
    void handle(const AwaitPreflight &request);
    void reportFinishedPreflight();
    void handle(const Pause &pause);
    void handle(const LetGo &);
    void handle(const ReadData &read);
    void handle(const PrepareStop &);
    void checkMountUse(const std::function<void()> &done);
    void recordServiceCgroups(const guard::FencePlan &plan);
    void handle(const TolerateRejection &tolerate);
    void handle(const ReleaseDriver &release);
    // Commands for each driver that are stored for drivers that a reload adds.
    void handle(const Topology &topology);
    void handle(const CommitRule &rule);
    /// Any other command is for each driver, and is not stored.
    template <typename Command> void handle(const Command &command) { sendToDrivers(command); }
    void sendToDrivers(const DriverOrder &order);
    void onCleanedUp(RunOn place, bool isClean, const QString &why);
    void say(const ServiceReport &report) { Q_EMIT said(report); }
    void sayFailure(const QString &driver, const QString &why, bool hadStarted);
    void onStopped(Term token);
    void onOthersStopped();
    void onOthersNotStopped(const QString &why);
    void clearTheWay();
    void onChecked(RunOn place);
    void onProgress();
    void assignDuties();
    void takeRole();
    [[nodiscard]] bool isStartGuarded();
    [[nodiscard]] bool settlePromotable();
    void giveUpRole(Term token);
    void startOutsideRole(RunOn place);
    void onShutDown(RunOn place);

    const Clock &m_clock;
    DriverList m_list;
    std::array<DriverChain *, kPlaces.size()> m_chains{}; ///< Our children
    Activation m_outside; ///< What those are told that do not run for the master
    std::optional<Activation> m_role; ///< Wanted here
    /// For what runs on the others to stop, and what is promotable to be free for it
    bool m_isRoleWaiting = false;
    bool m_areOthersStopped = false; ///< For m_role
    QString m_inTheWay; ///< Of those, one that did not stop and is told as failed; empty: none
    std::optional<Instant> m_roleSince; ///< Until the master's service works, or has failed
    std::optional<Instant> m_outsideSince; ///< Until what runs everywhere works
    Duration m_roleTook{}; ///< See DriverFailed::startTook
    Duration m_outsideTook{}; ///< A start of what runs everywhere
    bool m_isStanding = false; ///< What runs outside of the role is wanted
    bool m_isSuspendable = false; ///< As it was last reported.
    QString m_loggedObstacle;
    Pause m_pause;
    AwaitElection m_election;
    std::optional<Instant> m_preflightAskedAt; ///< Identifies the unanswered AwaitPreflight.
    Topology m_topology;
    QString m_knownMaster; ///< The most recent master that the daemon has reported.
    CommitRule m_commitRule;
    quint64 m_planCount = 0;
    quint64 m_planWanted = 0; ///< The first with what is new in it
    /// The plan that fencePlan() has made for a start that has not begun yet.
    enum class StartPlan { None, Current, Outdated };
    StartPlan m_startPlan = StartPlan::None;
    quint64 m_planOfStart = 0; ///< The start waits until the guard holds it; 0: it does not wait.
    struct Cleanup
    {
        bool isClean = false;
        QString why;
    };
    std::array<std::optional<Cleanup>, kPlaces.size()>
        m_cleanups; ///< Nothing: the answer is to come
    OrphanReaper m_reaper;
    QList<QByteArray> m_serviceCgroups; ///< Those of the latest fence plan.
    QTimer m_mountUseTimer; ///< Repeats checkMountUse() while a mount is busy.
    QTimer m_rowsTimer; ///< Several changes, Rows once
    QTimer m_retestTimer; ///< Calls retestHeldBackDrivers().
};

} // namespace clustd::drivers
