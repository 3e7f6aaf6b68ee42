#pragma once

#include "control/control_api.h"
#include "control/host_readiness.h"
#include "election/move_losses.h"
#include "wire/messages.h"

#include <QCborMap>
#include <QString>
#include <QStringList>

#include <expected>
#include <functional>
#include <optional>
#include <vector>

namespace clustd::storage {
class Journal;
}

namespace clustd::serving {

/// Who asks, as events name it: "admin/alice", "node/cm-2".
using Asker = QString;

/// Called exactly once with the data of the response or why there is none, at once or later.
using Reply = std::function<void(std::expected<QCborMap, wire::ResponseError>)>;

/// Returns true once the client has cancelled its request, or has disconnected.
using IsCancelled = std::function<bool()>;

struct SwitchoverRequest
{
    QString to; ///< Empty: whoever is next in order
    QString reason;
    std::int64_t waitMs
        = 0; ///< How long the reply may wait for the new master; 0: answer when it is under way
    bool dryRun = false;
    bool acceptsLoss = false; ///< D6: `to` may become master without the newest data
    Asker asker;
    election::LossKinds acceptedLosses = {}; ///< M10. `acceptsLoss` implies all kinds.
    bool ignoresPreflight = false; ///< The successor need not pass its preflight checks.
    IsCancelled isCancelled = [] { return false; };
};

struct MaintenanceRequest
{
    bool on = false;
    QString id; ///< Always this machine: what is meant for another was passed on before
    std::optional<std::int64_t> forMs; ///< Nothing: until it is switched off
    QString reason;
    Asker asker;
    bool isDeparture = false; ///< The maintenance is the first step of `clustd leave`.
    QString to = {}; ///< The successor of a master; empty for the next candidate.
    election::LossKinds acceptedLosses = {}; ///< M10: for this hand-over only; it is not stored.
    IsCancelled isCancelled = [] { return false; };
    election::MaintenanceKind kind = {};
};

/// H3: a client asks for this machine's turn.
struct TurnRequest
{
    election::MaintenanceKind kind = election::MaintenanceKind::Host;
    control::StopWaivers waivers;
    IsCancelled isCancelled; ///< The claim ends with it, also after the reply.
};

struct LeaveRequest
{
    bool isDryRun = false;
    bool isForced = false; ///< Witnesses and unreachable machines do not keep it from being last.
    Asker asker;
};

/// J4: a machine asks the master whether a command may be carried out.
struct ApprovalRequest
{
    enum class Command { Maintenance, Leave, Join, Rebuild };
    Command command = Command::Maintenance;
    QString id; ///< The machine that the command is about.
    bool isDryRun = false;
    QStringList addresses = {}; ///< Of a joining host, the one that it connected from first.
    std::optional<bool> isWitness = {}; ///< As in Joiner.
};

struct PauseRequest
{
    std::optional<std::int64_t> forMs; ///< Nothing: until it is resumed
    QString reason;
    Asker asker;
};

/// What a machine that wants to join knows of itself: as config::Host.
struct Joiner
{
    QString id;
    QString host;
    QStringList addresses;
    QString name = {}; ///< The id that it would take where the file does not list it
    QString nonce = {}; ///< By which it is known when it asks again; empty: it will not
    QList<quint16> ports = {}; ///< It wants to know whether they can be reached from here
    /// The role that it joins with. Only the last request before it writes its file names one.
    std::optional<bool> isWitness = {};
};

/// Under which names machines may join. Only who has the secret can make their tokens.
struct Invited
{
    QStringList names;
    std::int64_t forMs = 0;
    bool isOpen = false; ///< Also for machines that the file does not list
    QStringList replaces = {}; ///< Names that a host may take over at another address.
};

/// What the control server asks of the machine that it speaks for. The role of the asker and the
/// shape of the request were checked. An action that only the master can do answers `not-master`
/// with `detail` {master: id}; the server then passes it on. Thread: the cluster thread.
class ControlBackend
{
public:
    struct WhatIf
    {
        std::optional<QString> master;
        QString why;
        QString obstacle = {}; ///< Why the service is not expected to work on `master`.
        /// If not empty, the one of these replicas with the newest data takes over.
        QStringList newestOf = {};
        /// Machines that may be elected before `master`, but are expected to fail and hand over.
        QStringList triedFirst = {};
    };

    virtual ~ControlBackend() = default;

    /// An order for another machine that has no link to this one, in the name of @p asker. False
    /// where there is no other way to it; else @p reply is called once.
    virtual bool askElsewhere(const QString & /*machine*/, const wire::Request & /*request*/,
        const Asker & /*asker*/, std::chrono::milliseconds /*timeout*/, const Reply & /*reply*/)
    {
        return false;
    }

    /// S5: whether @p machine is of this cluster. A stranger may look, as whoever holds the secret
    /// may, but it orders nothing and tells no events.
    [[nodiscard]] virtual bool counts(const election::NodeIncarnation &machine) const = 0;

    [[nodiscard]] virtual control::ClusterStatus status() const = 0;
    /// S6; 0: it has none, or none that is settled.
    [[nodiscard]] virtual quint64 clusterNumber() const = 0;
    [[nodiscard]] virtual std::vector<control::LinkRow> links() const = 0;
    [[nodiscard]] virtual storage::Journal &journal() = 0;
    /// Why this machine is (not) master, or why event @p seq happened; empty: no such event.
    [[nodiscard]] virtual QStringList explain(std::optional<quint64> seq) const = 0;
    /// Who would be master with @p down gone, or why nobody.
    [[nodiscard]] virtual WhatIf whatIf(const QStringList &down) const = 0;

    virtual void switchover(const SwitchoverRequest &request, Reply reply) = 0;
    virtual void maintenance(const MaintenanceRequest &request, Reply reply) = 0;
    virtual void claimTurn(const TurnRequest &request, const Reply &reply) = 0;
    /// Frees the turn of an absent @p machine. Returns false, and never calls @p reply, if it is
    /// present or is known to have none.
    [[nodiscard]] virtual bool freeTurn(const QString &machine, const Reply &reply) = 0;
    virtual void leave(const LeaveRequest &request, const Reply &reply) = 0;
    /// Errors: `refused`; `busy` or `no-master` if asking again may succeed.
    virtual void approve(const ApprovalRequest &request, const Reply &reply) = 0;
    /// @param acceptsDowntime the replica is rebuilt even if commits then block
    virtual void rebuild(bool acceptsDowntime, const Asker &asker, const Reply &reply) = 0;
    /// What this machine alone can do, and needs no more to know than that: "reset_failed".
    [[nodiscard]] virtual bool takesOrder(const QString &name) const = 0;
    /// @param name that takesOrder() knows
    virtual void order(const QString &name, const Asker &asker, const Reply &reply) = 0;
    virtual void pause(const PauseRequest &request, Reply reply) = 0;
    virtual void resume(const Asker &asker, Reply reply) = 0;
    virtual void reload(bool dryRun, const Asker &asker, Reply reply) = 0;
    /// V4: @p ids are gone for good; empty: all that it waits for.
    virtual void adopt(const QStringList &ids, const Asker &asker, Reply reply) = 0;
    /// Sends a notification by all ways that this machine's file names.
    virtual void testNotify(Reply reply) = 0;
    virtual void invite(const Invited &invited, const Asker &asker, Reply reply) = 0;
    /// A machine that was invited under the name @p invitation asks for the configuration, with the
    /// secret in it. What does not suit @p joiner is refused, and the invitation stays good.
    virtual void join(const QString &invitation, const Joiner &joiner, Reply reply) = 0;
};

} // namespace clustd::serving
