#pragma once

#include "control/alarm_message.h"
#include "node/health/lasting_findings.h"
#include "node/state/peers.h"

#include <memory>

class QThread;

namespace clustd::node {

class PortObserver;
struct PortSurvey;

/// Repeats the survey of the service's ports (node/health/port_survey.h) on a worker thread, and
/// keeps the findings that last. They stay while there is no master, because the election ranks by
/// them.
///
/// Thread: the cluster thread.
class PortPreflight
{
public:
    /// All arguments outlive this object.
    PortPreflight(
        const OwnMachine &self, const Peers &peers, const mastership::ElectionLoop &election);
    ~PortPreflight();

    /// Call it about once a second. Returns true if masterPorts() has changed.
    /// @param address where the other machines reach this one
    [[nodiscard]] bool update(const QUrl &address);

    /// Surveys the ports at the next update(), or as soon as there is a master.
    void expedite();
    /// Returns true from expedite() until the surveys agree, if this machine has ports to compare.
    [[nodiscard]] bool isPending() const { return m_isPending; }

    /// Returns what this machine tells its followers; empty unless it is master.
    [[nodiscard]] const std::vector<PortRow> &masterPorts() const { return m_ownPorts; }
    /// Returns why this follower would fail clients, or an empty message.
    [[nodiscard]] control::AlarmMessage fault() const { return m_faults.confirmed().value(0); }
    /// Returns the alarm `certificate-outdated`, or an empty message.
    [[nodiscard]] control::AlarmMessage warning() const;

private:
    [[nodiscard]] bool hasPortsToSurvey(const QUrl &address) const;
    void beginTerm(Term term, bool isMaster);
    /// @param master null if this machine is master
    void startSurvey(const QUrl &address, const HeardPeer *master);
    void record(PortSurvey survey);

    const OwnMachine &m_self;
    const Peers &m_peers;
    const mastership::ElectionLoop &m_election;
    Term m_term; ///< The term of the active master, or 0 if there is none.
    bool m_isPending = false;
    Instant m_notBefore{};
    Instant m_dueAt{};
    std::vector<PortRow> m_ownPorts;
    std::vector<PortRow> m_heardPorts; ///< The master's ports at the time of the last survey.
    LastingFindings<QString> m_closedPorts;
    LastingFindings<control::AlarmMessage> m_faults;
    LastingFindings<control::AlarmMessage> m_warnings;
    Instant m_warnedSince = kNever;
    const std::unique_ptr<PortObserver> m_observer;
    /// The worker writes its result here. It is reset if the master changes meanwhile.
    std::shared_ptr<PortSurvey> m_result;
    std::unique_ptr<QThread> m_worker;
};

} // namespace clustd::node
