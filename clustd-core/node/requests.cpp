#include "node/requests.h"

#include "drivers/contract/driver_type.h"
#include "node/node_text.h"

#include <QCborArray>
#include <QHash>

#include <utility>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

using Collaborators = Requests::Collaborators;

void rebuild(const Collaborators &parts, const std::optional<QString> &master,
    const serving::Asker &asker, const serving::Reply &reply)
{
    const OwnMachine &self = parts.sources.self;
    const drivers::DriverConfig *driver = self.isWitness() ? nullptr : self.dataDriver();
    if (driver == nullptr || !driver->type->data(driver->own)->canRebuildReplica)
        return refuse(
            reply, u"refused"_s, u"%1 keeps no data that clustd could fetch anew"_s.arg(self.id()));
    if (master == self.id())
        return refuse(reply, u"refused"_s,
            u"%1 is master, and the others copy its data; run 'clustd switchover' first"_s.arg(
                self.id()));
    if (!master)
        return refuse(reply, u"refused"_s, u"there is no master from which to fetch a copy now"_s);
    parts.services.tell(drivers::RebuildReplica{});
    reply(QCborMap{{u"id"_s, self.id()}, {u"from"_s, *master}, {u"by"_s, asker}});
}

void letGo(const Collaborators &parts, const std::optional<QString> & /*master*/,
    const serving::Asker &asker, const serving::Reply &reply)
{
    parts.membership.letGo(asker, reply);
}

/// Returns the handlers of the requests that a machine carries out locally, by request name
/// (docs/PROTOCOL.md).
const QHash<QString, decltype(&rebuild)> &machineOrders()
{
    static const QHash<QString, decltype(&rebuild)> orders{
        {u"rebuild"_s, &rebuild}, {u"let_go"_s, &letGo}};
    return orders;
}

} // namespace

bool Requests::takesOrder(const QString &name) const
{
    return machineOrders().contains(name);
}

void Requests::order(const QString &name, const serving::Asker &asker, const serving::Reply &reply)
{
    machineOrders().value(name)(m_parts, status().master, asker, reply);
}

void Requests::reload(bool dryRun, const serving::Asker &asker, serving::Reply reply)
{
    m_parts.file.reload(
        dryRun, [this, dryRun, asker, reply = std::move(reply)](const Result<QStringList> &lines) {
            if (!lines)
                return refuse(reply, u"refused"_s, lines.error().text());
            reply(QCborMap{{u"changes"_s, QCborArray::fromStringList(*lines)},
                {u"keys"_s, QCborArray::fromStringList(m_parts.file.changedKeys())},
                {u"dry_run"_s, dryRun}, {u"by"_s, asker}});
        });
}

void Requests::testNotify(serving::Reply reply)
{
    const auto answer = [reply](const QList<notify::Delivery> &deliveries) {
        QCborArray ways;
        for (const notify::Delivery &delivery : deliveries) {
            QCborMap way{{u"way"_s, delivery.way}, {u"ok"_s, delivery.why.isEmpty()},
                {u"why"_s, delivery.why}};
            control::addOutput(way, delivery.output);
            ways.append(way);
        }
        reply(QCborMap{{u"ways"_s, ways}});
    };
    if (m_parts.notifications.test(status(), answer))
        return;
    const QString self = m_parts.sources.self.id();
    if (m_parts.notifications.readiness() == notify::Readiness::None)
        refuse(reply, u"refused"_s,
            u"the configuration of %1 has no 'notify'; add it and run 'clustd reload'"_s.arg(self));
    else
        refuse(reply, u"busy"_s,
            u"%1 is sending a notification; try again in half a minute"_s.arg(self));
}

} // namespace clustd::node
