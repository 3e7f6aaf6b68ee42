#pragma once

#include "node/state/event_log.h"
#include "node/state/status_sender.h"
#include "node/status/report_schedule.h"
#include "node/status/verdict_recorder.h"
#include "node/status/view_sources.h"
#include "serving/control_server.h"

#include <QObject>
#include <QTimer>

namespace clustd::node {

/// Collects changes, and publishes this machine's reports at a bounded rate: its PeerDetail to the
/// peers, and the cluster's status to subscribers, the journal, notifications and the service
/// manager. A publication computes the status at most once.
///
/// Requests and `/master` do not pass through here; they read the current state.
/// Thread: the cluster thread.
class Reporter : public QObject
{
    Q_OBJECT
public:
    /// All must outlive the reporter.
    struct Collaborators
    {
        const ViewSources &sources;
        mastership::ElectionLoop &election;
        StatusSender &sender;
        serving::ControlServer &control;
        EventLog &events;
        notify::Notifications &notifications;
    };
    explicit Reporter(const Collaborators &parts);

    /// This machine's own state has changed, such as a driver, a check or the pause. Peers decide
    /// on such facts, so the next election status carries them.
    void noteFact();
    /// This machine's view of the network has changed. Only the peers' status depends on that. It
    /// changes on all machines at once after an outage, so repeated changes wait for the schedule.
    void noteObservation();
    /// Something has changed that the status shows, but that this machine does not tell its peers.
    void noteStatusChange();
    void noteAlarm(const control::AlarmRow &alarm);
    /// The first election status on a new link carries the PeerDetail.
    void noteLinkUp(const NodeId &peer);
    /// Keeps up the reports to peers that know of the master only through others.
    void relayHearsay();
    [[nodiscard]] bool isLargeCluster() const { return m_schedule.isLargeCluster(); }
    /// Call once a second. Some changes are not signalled, such as an alarm of another machine.
    void refresh();
    /// Ends verdicts and notifications, which another machine takes over.
    void noteLeaving() { m_isLeaving = true; }

Q_SIGNALS:
    /// The one-line summary for the service manager.
    void statusLineChanged(const QString &line);

private:
    void armTimer();
    void publish();
    void renewDetail();
    [[nodiscard]] bool mayRecordVerdict() const;
    void notifyPeople(const control::ClusterStatus &status);

    const Collaborators m_parts;
    const Clock &m_clock;
    ReportSchedule m_schedule;
    VerdictRecorder m_verdicts;
    QTimer m_timer;
    Instant m_timerDueAt = kNever;
    QString m_statusLine;
    Instant m_statusLineValidUntil{};
    bool m_isRefreshDue = false;
    bool m_isLeaving = false;
};

} // namespace clustd::node
