#pragma once

#include "election/election.h"
#include "mastership/policy_events.h"
#include "node/state/setup.h"
#include "wire/messages.h"

#include <QMap>
#include <QObject>
#include <QTimer>

namespace clustd::serving {
class ControlBackend;
}

namespace clustd::node {

struct Components;

/// One machine of the cluster: makes all parts and carries facts between them. The rules are
/// elsewhere: who is master in election/, what runs in drivers/, what people order and see in the
/// parts beside this file. Thread: the cluster thread. Owner: the daemon. Errors: start() says why
/// it cannot; what goes wrong later is an alarm, and failed() where the daemon must end.
class Node : public QObject
{
    Q_OBJECT
public:
    using Setup = node::Setup;
    Node(Setup setup, const Clock &clock, QObject *parent = nullptr);
    ~Node() override;

    /// Reads the vote and binds the address. Before it, only the destructor may be called.
    /// Errors: Storage, System.
    [[nodiscard]] Result<void> start();
    /// Hands over, stops the drivers, says bye; left() follows. Repeated calls change nothing.
    void leave(const QString &why);
    /// What has changed, as a person reads it. Errors: Config, Refused.
    using Reloaded = std::function<void(const Result<QStringList> &)>;
    /// SIGHUP. @p then comes once, maybe at once. On a master whose new drivers could not run here
    /// nothing is changed.
    void reload(bool dryRun, Reloaded then);

    /// Certificates, passwords and tokens of @p fresh hold from now on; nothing else of it does.
    void takeRenewedFiles(const config::Config &fresh);
    /// Other clustd of this machine.
    /// @param comesLast for it is master of one that `cluster.avoid` names
    void setInstances(const QMap<QString, QString> &addresses, bool comesLast);
    /// The last change of this machine's configuration; see node/state/missed_apply.h.
    void setRevision(const QString &fingerprint, Instant changedAt, bool isApplied);
    /// Who has joined or left, for the other machines: see runner/admissions.h.
    void setAdmissions(const QStringList &lines, bool hasKey);

    /// What clients may ask and order.
    [[nodiscard]] serving::ControlBackend &requests() const;

Q_SIGNALS:
    /// All is stopped and said; the daemon may end.
    void left();
    /// The daemon must end at once without an answer: the vote could not be stored.
    void failed(const QString &why);
    /// "master cm-1, term 7; ...": for the service manager.
    void statusLineChanged(const QString &line);
    /// The election was stepped: what a watchdog of the work path waits for.
    void worked();

private:
    // node_wiring.cpp: who hears whom
    void connectMesh();
    void connectElection();
    void connectServices();
    void connectPeople();

    // What one part says, and to whom it goes
    void onContent(const election::NodeIncarnation &peer, const wire::Content &content);
    void onNotice(const election::Notice &notice);
    void onNews(const drivers::News &news);
    void onReport(const mastership::ServiceReport &report);
    void onStall(Duration gap);
    void onGuardLost();
    void onStep();
    void updateAwaitedElection(const election::Situation &situation);
    void send(const election::Envelope &envelope);
    void order(const election::ServiceCommand &command);
    void updateSlowLinks();
    void updateCleanStop(const std::optional<election::CleanStop> &record);
    [[nodiscard]] bool takeFile(const config::Config &fresh, QStringList &lines);
    [[nodiscard]] Result<void> takeDrivers(const std::vector<drivers::DriverConfig> &fresh);
    /// Drivers that have waited come into force.
    void rollOut(const std::optional<std::vector<drivers::DriverConfig>> &due);
    void updatePreflight();
    void tick();
    void updateMissedDeadlineAlarm();
    void updateFileAlarms();
    void announceShutdown();
    void withdraw(const QString &why);
    void handOverAndLeave(const QString &why);
    void continueLeaving();

    Setup m_setup; ///< Until start()
    const Clock &m_clock;
    std::unique_ptr<Components> m_parts; ///< From start() on
    QTimer m_tick; ///< Once a second: one wake-up for all that is regular

    election::Phase m_phase = election::Phase::None; ///< As last seen
    QString m_previousMaster; ///< Whom this machine has replaced as master
    mastership::MachineExamined m_examined; ///< The latest report
    Instant m_stallSaidAt{};
    Instant m_suspendedAt{}; ///< When the service was last suspended.
    Instant m_inactiveSince = kNever; ///< While leaving
    bool m_areCommitsProtected = false; ///< As the other machines were last told.
    std::vector<NodeId> m_awaitedAfterCleanStop; ///< As last announced to the peers.
    bool m_awaitsElection = false; ///< See drivers::AwaitElection
    Instant m_electionAwaitedSince{};
    bool m_isLeaving = false;
    bool m_mayExit = false; ///< After announceShutdown(), the daemon stays until it is stopped.
    bool m_hasLeft = false;
};

} // namespace clustd::node
