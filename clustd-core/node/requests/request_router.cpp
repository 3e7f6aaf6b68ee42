#include "node/requests/request_router.h"

#include "control/row_codec.h"
#include "drivers/contract/driver_type.h"
#include "node/node_text.h"
#include "util/log_categories.h"

#include <QCborArray>
#include <QHash>

#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

using Collaborators = RequestRouter::Collaborators;

constexpr QLatin1StringView kProbePortsRequest("probe_ports");
constexpr QLatin1StringView kShutDownRequest("shut_down");

void handleKeepServicesOnExitRequest(
    const Collaborators &parts, const serving::Asker &asker, const serving::Reply &reply)
{
    parts.membershipRequests.handleKeepServicesOnExitRequest(asker, reply);
}

void handleResetFailedRequest(
    const Collaborators &parts, const serving::Asker &asker, const serving::Reply &reply)
{
    const QStringList names = parts.failedStarts.reset();
    if (!names.isEmpty())
        qCInfo(lcCluster).noquote()
            << u"%1 has cleared the failed start of %2"_s.arg(asker, names.join(u", "_s));
    reply(QCborMap{
        {u"id"_s, parts.viewSources.self.id()}, {u"drivers"_s, QCborArray::fromStringList(names)}});
}

void handleFileDigestsRequest(
    const Collaborators &parts, const serving::Asker & /*asker*/, const serving::Reply &reply)
{
    QCborArray machines;
    for (const files::MachineDigests &digests : parts.viewSources.peers.fileDigests())
        machines += control::cborOf(digests);
    reply(QCborMap{{u"machines"_s, machines}});
}

void handleUnstatedRisksRequest(
    const Collaborators &parts, const serving::Asker & /*asker*/, const serving::Reply &reply)
{
    reply(QCborMap{{u"risks"_s,
        QCborArray::fromStringList(config::idsOf(parts.viewSources.self.unstatedRisks))}});
}

void handleSurveyRequest(
    const Collaborators &parts, const serving::Asker & /*asker*/, const serving::Reply &reply)
{
    parts.turns.handleSurvey(reply);
}

template <election::UpdateStage Stage>
void handleUpdateStageRequest(
    const Collaborators &parts, const serving::Asker & /*asker*/, const serving::Reply &reply)
{
    parts.turns.setUpdateStage(Stage, reply);
}

/// Returns the handlers of the requests that a machine carries out locally, by request name
/// (docs/PROTOCOL.md).
const QHash<QString, decltype(&handleResetFailedRequest)> &localRequestHandlers()
{
    static const QHash<QString, decltype(&handleResetFailedRequest)> handlers{
        {u"let_go"_s, &handleKeepServicesOnExitRequest},
        {u"reset_failed"_s, &handleResetFailedRequest}, {u"survey"_s, &handleSurveyRequest},
        {u"update_running"_s, &handleUpdateStageRequest<election::UpdateStage::Running>},
        {u"update_stopped"_s, &handleUpdateStageRequest<election::UpdateStage::Stopped>},
        {u"update_withdrawn"_s, &handleUpdateStageRequest<election::UpdateStage::Withdrawn>},
        {u"update_none"_s, &handleUpdateStageRequest<election::UpdateStage::None>},
        {u"file_digests"_s, &handleFileDigestsRequest},
        {u"unstated_risks"_s, &handleUnstatedRisksRequest}};
    return handlers;
}

} // namespace

bool RequestRouter::takesOrder(const QString &name) const
{
    return name == kProbePortsRequest || name == kShutDownRequest
        || localRequestHandlers().contains(name);
}

void RequestRouter::order(
    const QString &name, const serving::Asker &asker, const serving::Reply &reply)
{
    if (name == kProbePortsRequest)
        return m_portProbe.handleRequest(m_collaborators.viewSources.self.config.drivers, reply);
    if (name == kShutDownRequest) {
        m_announceShutdown();
        return reply(QCborMap());
    }
    localRequestHandlers().value(name)(m_collaborators, asker, reply);
}

void RequestRouter::leave(const serving::LeaveRequest &request, const serving::Reply &reply)
{
    MembershipRequests &membership = m_collaborators.membershipRequests;
    const bool hasBegun = m_collaborators.viewSources.settings.current().maintenance.isDeparture;
    if (hasBegun || request.isForced)
        return membership.handleLeaveRequest(request, reply);
    m_collaborators.turns.guardAbsence(
        reply, [&membership, request](const QString &objection, const serving::Reply &finish) {
            if (objection.isEmpty())
                membership.handleLeaveRequest(request, finish);
            else
                refuse(finish, u"refused"_s, objection + u"; try again when that turn has ended"_s);
        });
}

void RequestRouter::rebuild(
    bool acceptsDowntime, const serving::Asker &asker, const serving::Reply &reply)
{
    const OwnMachine &self = m_collaborators.viewSources.self;
    const drivers::DriverConfig *driver = self.isWitness() ? nullptr : self.dataDriver();
    if (driver == nullptr || !driver->type->data(driver->own)->canRebuildReplica)
        return refuse(
            reply, u"refused"_s, u"%1 has no replica that clustd could rebuild"_s.arg(self.id()));
    const auto begin = [this, id = self.id(), asker](
                           const QString &objection, const serving::Reply &finish) {
        const std::optional<QString> master = status().master;
        if (master == id)
            return refuse(finish, u"refused"_s,
                u"%1 is master, and the others copy its data; run 'clustd switchover' first"_s.arg(
                    id));
        if (!master)
            return refuse(finish, u"refused"_s, u"there is no master to copy the data from"_s);
        if (!objection.isEmpty())
            return refuse(finish, u"refused"_s,
                u"%1; try again when 'clustd status' is OK and the master is upgraded, or add --accept-downtime"_s
                    .arg(objection));
        m_collaborators.services.tell(drivers::RebuildCopy{});
        finish(QCborMap{{u"id"_s, id}, {u"from"_s, *master}, {u"by"_s, asker}});
    };
    const election::Situation situation = m_collaborators.viewSources.election.situation();
    if (acceptsDowntime || !situation.commitRule || !situation.master
        || situation.master == self.nodeId())
        return begin({}, reply);
    m_collaborators.turns.guardAbsence(reply,
        [this, begin, id = self.id()](const QString &objection, const serving::Reply &finish) {
            if (!objection.isEmpty())
                return begin(objection, finish);
            m_collaborators.approvals.requestApprovalWithRetries(
                {serving::ApprovalRequest::Command::Rebuild, id},
                [begin, finish](const auto &answer) {
                    begin(answer ? QString()
                            : answer.error().code == u"no-master"
                            ? u"the master has not confirmed that commits can continue (%1)"_s.arg(
                                answer.error().message)
                            : answer.error().message,
                        finish);
                });
        });
}

void RequestRouter::reload(bool dryRun, const serving::Asker &asker, serving::Reply reply)
{
    m_collaborators.configReloader.reload(
        dryRun, [this, dryRun, asker, reply = std::move(reply)](const Result<QStringList> &lines) {
            if (!lines)
                return refuse(reply, u"refused"_s, lines.error().text());
            reply(QCborMap{{u"changes"_s, QCborArray::fromStringList(*lines)},
                {u"keys"_s,
                    QCborArray::fromStringList(m_collaborators.configReloader.changedKeys())},
                {u"dry_run"_s, dryRun}, {u"by"_s, asker}});
        });
}

void RequestRouter::testNotify(serving::Reply reply)
{
    const auto answer = [reply](const QList<notify::Delivery> &deliveries) {
        QCborArray ways;
        for (const notify::Delivery &delivery : deliveries) {
            QCborMap entry{{u"way"_s, delivery.way}, {u"ok"_s, delivery.why.isEmpty()},
                {u"why"_s, delivery.why}};
            control::addOutput(entry, delivery.output);
            ways.append(entry);
        }
        reply(QCborMap{{u"ways"_s, ways}});
    };
    if (m_collaborators.notifications.test(status(), answer))
        return;
    const QString self = m_collaborators.viewSources.self.id();
    if (m_collaborators.notifications.readiness() == notify::Readiness::None)
        refuse(reply, u"refused"_s,
            u"the configuration of %1 has no 'notify'; add it and run 'clustd reload'"_s.arg(self));
    else
        refuse(reply, u"busy"_s,
            u"%1 is sending a notification; try again in half a minute"_s.arg(self));
}

} // namespace clustd::node
