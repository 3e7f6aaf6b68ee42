#pragma once

#include "drivers/container/container.h"
#include "drivers/contract/driver.h"
#include "drivers/contract/request_log.h"

#include <QHash>
#include <QSet>

/// The decisions of ContainerDriver. They use Qt's value types, but no I/O, event loop or clock.
namespace clustd::drivers::container_rules {

enum class Goal {
    None, ///< There has been no command yet, or the last one failed.
    Start,
    AwaitReady, ///< Compose has finished, but the start has not been reported yet.
    KeepUp,
    AwaitRevival, ///< The end was reported. An operator may still repair the project.
    Stop,
    KeepDown
};

enum class Action {
    Wait,
    // Requests, each of which gets a reply.
    List,
    ReadServices,
    DisablePolicies,
    Create,
    PublishPlan,
    RepairNetworkMode,
    StartProject,
    StartServices,
    Restart,
    RunCheck,
    Stop,
    // Signals to the containers' processes.
    Terminate,
    Kill,
    // Changes of the goal.
    Supervise,
    StopStrays,
    ReportSuccess,
    ReportFailure,
    ReportEnded,
    ReportRevived
};

struct Decision
{
    Action action = Action::Wait;
    QStringList ids = {}; ///< The containers to act on.
    QString text = {}; ///< The reason for a report, or a line for the log.
    QString output = {}; ///< See Outcome::output.
};

/// What the driver knows without asking Docker.
struct Facts
{
    QStringList aliveIds; ///< The containers that have a process, according to the kernel.
    QStringList unlistedOneOffIds; ///< Unlike other new containers, these have no restart policy.
    bool findsUnlisted = false; ///< False if needsUnlistedContainers() cannot be satisfied.
    bool isPaused = false;
    bool isHandedBack = false; ///< The restart policies belong to Docker again.
    bool isLeaseHeld = true;
    bool isPlanCurrent = false; ///< The guard can stop the listed containers, or there is none.
    bool hasProjectLock = true;
    bool hasCheck = false;
    bool isProject = true;
    bool isComposeV1 = false; ///< It records no dependencies, and ignores them in `start SERVICE`.
    bool areFilesNewer = false; ///< See areComposeFilesNewerThan().
    bool mayNeedNetworkRepair = false; ///< See mayNeedNetworkModeRepair().
    QString subject; ///< The project's directory or the container's name.
    Duration startTimeout{};
    Duration stopTimeout{};
    RestartLimit restarts;
};

enum class StopKind { Graceful, Sweep, Fence };

struct Wanted
{
    Goal goal = Goal::None;
    Instant since{};
    StopKind stopKind = StopKind::Graceful;
    Duration killAfter{};
    Duration killWithin{};
    bool needsList = false; ///< The stop cannot rely on an earlier list.
    QString strays = {}; ///< The containers to stop because clustd did not start them.
    int startAttempts = 0;
};

/// What successive lists have shown about one container.
struct History
{
    bool hasRun = false; ///< Since the driver's start.
    Instant changedAt{}; ///< When it last started, exited or was told to stop.
    int restarts = 0; ///< Since it last ran for `stableAfter`.
    Duration stableAfter{};
    QList<Instant> restartTimes; ///< The counted restarts within RestartLimit::within.
    int failedStarts = 0; ///< Consecutive failures of Action::Restart while Docker responded.
    QString startError; ///< Docker's reason for the last of these failures.
    /// How often another program has restarted the failing container since it last worked.
    int healings = 0;
    bool predatesUpdate = false; ///< A container was created or removed since this one started.
};

struct State
{
    Wanted wanted;
    RequestLog<Action> requests;
    QHash<Action, Outcome> outcomes; ///< The latest reply of each kind.
    Containers containers; ///< As Docker last listed them.
    QHash<QString, History> history; ///< By container ID.
    bool isListOutdated = false;
    /// The service of each container that `docker compose up` would start, if Compose can tell.
    std::optional<QStringList> activeServices;
    DeclaredServices declaredServices; ///< From the last time that Compose could read the files.
    bool areServicesOutdated = true;
    /// The services that have run here and have not finished their work, with their replicas.
    QHash<QString, qsizetype> expectedServices;
    /// Docker may still start these containers, on request or because of their restart policy.
    QSet<QString> startingIds;
    QSet<QString> stoppingIds; ///< The containers of the latest Action::Stop.
    QString restartingId; ///< The first container of the latest Action::Restart.
    std::optional<bool> wasFoundRunning; ///< Set by the first list of a start.
    Instant updateSeenAt = Instant::min(); ///< The latest sign of a change by an operator.
    std::optional<Instant> troubleSince; ///< See troubleOf().
    QString excusedCheckFailure;
    bool hasCheckFailed = false; ///< The result of the latest check, even if it was excused.
    Instant countsRestartsFrom{}; ///< A new container may fail until its dependencies are ready.

    [[nodiscard]] bool allowsContainers() const
    {
        return isSupervising() || wanted.goal == Goal::AwaitRevival;
    }
    [[nodiscard]] bool isSupervising() const
    {
        return wanted.goal == Goal::AwaitReady || wanted.goal == Goal::KeepUp;
    }
};

} // namespace clustd::drivers::container_rules
