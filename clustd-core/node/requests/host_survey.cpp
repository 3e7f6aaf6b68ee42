#include "node/requests/host_survey.h"

#include "control/maintenance_reasons.h"

#include <map>
#include <memory>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using control::ClusterStatus;
using control::NodeRow;

namespace {

using Answers = std::map<QString, ClusterStatus>;

ClusterStatus withAnswers(ClusterStatus status, const Answers &answers)
{
    for (NodeRow &node : status.nodes) {
        if (node.id == status.self)
            continue;
        const auto answer = answers.find(node.id);
        const NodeRow *own = answer == answers.end() ? nullptr : answer->second.find(node.id);
        if (own == nullptr) {
            node.state = u"unreachable"_s;
            continue;
        }
        if (node.isReachable())
            node.drivers = own->drivers;
        node.maintenance = own->maintenance;
        node.maintenanceOrder = own->maintenanceOrder;
        node.maintenanceKind = own->maintenanceKind;
        if (own->maintenance && own->maintenanceOrder && !answer->second.successors)
            node.maintenanceKind = control::kindOfReason(own->maintenanceOrder->reason);
        node.updateStage = own->updateStage;
        node.claimedKind = own->claimedKind;
        node.isClaimPending = own->isClaimPending;
        // The forecast holds only for the master and the voters that the master itself names.
        const ClusterStatus &theirs = answer->second;
        if (node.id == status.master && theirs.master != node.id)
            status.active = false;
        else if (status.master && theirs.master != status.master)
            status.unheardVoters << node.id;
        if (node.id == status.master && (theirs.newSet || theirs.set.voters != status.set.voters))
            status.newSet = theirs.newSet.value_or(theirs.set);
    }
    return status;
}

} // namespace

void surveyMachines(const ClusterView &view, serving::ControlServer &control, const Surveyed &done)
{
    struct Progress
    {
        Answers answers;
        int pending = 1;
    };
    const auto progress = std::make_shared<Progress>();
    const auto finishOne = [&view, progress, done] {
        if (--progress->pending == 0)
            done(HostSurvey{withAnswers(view.status(), progress->answers)});
    };
    const ClusterStatus before = view.status();
    for (const NodeRow &node : before.nodes) {
        const auto record = [progress, finishOne, id = node.id](const auto &answer) {
            if (answer) {
                if (Result<ClusterStatus> status = control::statusFromCbor(*answer))
                    progress->answers[id] = std::move(*status);
            }
            finishOne();
        };
        if (node.id != before.self && node.isReachable()
            && control.askStatus(NodeId{node.id.toStdString()}, record))
            ++progress->pending;
    }
    finishOne();
}

void surveyEtcd(const ClusterView &view, EtcdTurns &turns, const Surveyed &done)
{
    const ClusterStatus before = view.status();
    turns.survey(
        *before.find(before.self), [&view, &turns, done](const Result<EtcdTurns::Snapshot> &seen) {
            if (!seen)
                return done(fail(ErrorCode::Unreachable, {},
                    u"etcd does not answer a request for its members and the key %1 (%2)"_s.arg(
                        turns.key(), seen.error().what),
                    {}));
            HostSurvey survey{view.status(), *seen};
            turns.addTo(survey.status, *seen);
            done(survey);
        });
}

} // namespace clustd::node
