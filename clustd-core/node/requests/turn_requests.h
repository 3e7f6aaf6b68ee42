#pragma once

#include "election/turn_claim.h"
#include "node/requests/host_survey.h"
#include "node/requests/membership_requests.h"

#include <memory>

namespace clustd::node {

/// Handles the requests by which hosts take turns to go down (H2 to H4). A client first obtains a
/// claim, which lasts as long as its connection. The maintenance that it then begins is the turn.
///
/// Thread: the cluster thread.
class TurnRequests : public QObject
{
public:
    struct Collaborators
    {
        const ViewSources &sources;
        const ClusterView &view;
        PersistentSettings &settings;
        Peers &peers;
        MembershipApprovals &approvals;
        MembershipRequests &membership;
        serving::ControlServer &control; ///< It may be constructed after this object.
    };
    /// All references must outlive this object.
    explicit TurnRequests(const Collaborators &parts);

    /// Answers with the status of a survey.
    void handleSurvey(const serving::Reply &reply);
    /// Answers once the claim is granted, or at once if this machine holds a turn.
    void handleClaim(const serving::TurnRequest &request, const serving::Reply &reply);
    /// Passes the request on, but begins no turn without a claim.
    void handleMaintenance(serving::MaintenanceRequest request, const serving::Reply &reply);
    /// H5: answers once @p stage is on disk.
    void setUpdateStage(election::UpdateStage stage, const serving::Reply &reply);
    /// Receives why a holder of a turn needs this machine, or an empty string, and the reply to
    /// use.
    using Proceed = std::function<void(const QString &, const serving::Reply &)>;
    /// Announces that `leave` or `rebuild` takes this machine away, and then surveys the others.
    void guardAbsence(const serving::Reply &reply, const Proceed &proceed);
    /// See serving::ControlBackend::freeTurn().
    [[nodiscard]] bool freeTurn(const QString &machine, const serving::Reply &reply);

    /// Adds this machine's claim to @p status, for the surveys of the others.
    void showClaim(control::ClusterStatus &status) const;
    /// Ends an abandoned claim, and corrects this machine's turn in etcd. Call it about once a
    /// second.
    void poll();

private:
    struct Attempt
    {
        serving::TurnRequest request;
        serving::Reply reply;
        Instant askedAt;
    };
    using SharedAttempt = std::shared_ptr<const Attempt>; ///< Pending callbacks share it.

    [[nodiscard]] bool holdsTurn() const;
    [[nodiscard]] bool isCurrent(const SharedAttempt &attempt) const;
    [[nodiscard]] bool isGranted() const;
    [[nodiscard]] EtcdTurns *etcd();
    void survey(const Surveyed &done);
    void beginSurvey(const SharedAttempt &attempt);
    void judge(const SharedAttempt &attempt, const HostSurvey &survey);
    void obtainApproval(const SharedAttempt &attempt, const HostSurvey &survey);
    void retry(const SharedAttempt &attempt, const QString &why);
    /// Grants the claim if @p refusal is empty.
    void finish(const SharedAttempt &attempt, const QString &refusal);
    void release();
    [[nodiscard]] std::optional<EtcdTurns::Turn> ownTurn() const;
    void updateEtcd();
    void awaitRemovalFromEtcd(Instant deadline, const std::function<void()> &then);
    void correctEtcd(const EtcdTurns::Snapshot &seen);
    void finishEtcdUpdate(const Result<bool> &isCorrect);

    Collaborators m_parts;
    election::TurnClaim m_claim;
    SharedAttempt m_attempt; ///< Null if there is no claim.
    int m_absenceCount = 0; ///< The unanswered requests of guardAbsence().
    Instant m_absentUntil = Instant::min();
    std::optional<EtcdTurns> m_etcd;
    std::optional<EtcdTurns::Turn> m_recorded; ///< What etcd has held for this machine.
    Instant m_recordedUntil = Instant::min(); ///< The key is read again after this time.
    Instant m_updateEtcdAt = Instant::min(); ///< kNever while an update is in progress.
    bool m_mayWriteArrive = false; ///< A write had no answer, so etcd may still apply it.
};

} // namespace clustd::node
