#include "node/state/fleet_entry.h"

#include "control/event_names.h"
#include "control/output.h"

#include <QCborArray>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qsizetype kFleetEventsMax = 10;
constexpr qsizetype kFleetEventBytesMax = 16 * 1024;
constexpr QLatin1StringView kEtcdUnreachable("etcd-unreachable");

bool isOmittedSymptom(const control::EventEntry &event, Symptoms symptoms)
{
    if (symptoms == Symptoms::Reported)
        return false;
    const EventKind kind = control::kindOf(event);
    if (kind == EventKind::VerdictChanged)
        return symptoms == Symptoms::Omitted;
    return kind == EventKind::Stalled || event.detail[u"code"_s] == kEtcdUnreachable;
}

QCborArray newestSharedEvents(const storage::Journal &journal, Symptoms symptoms)
{
    QCborArray events;
    qsizetype bytes = 0;
    const auto &all = journal.entries();
    for (auto it = all.rbegin(); it != all.rend() && events.size() < kFleetEventsMax; ++it) {
        if (it->node != journal.node() || !isSharedThroughEtcd(it->event)
            || isOmittedSymptom(*it, symptoms))
            continue;
        const QCborValue event(control::toCbor(control::withholdOutput(*it)));
        bytes += event.toCbor().size();
        if (bytes > kFleetEventBytesMax && !events.isEmpty())
            break;
        events.prepend(event);
    }
    return events;
}

/// Returns the fields of @p entry that are compared for equality.
QCborMap lastingFieldsOf(QCborMap entry, const QString &self)
{
    // Only the machine on which the service failed knows which driver it was.
    const QCborValue outage = entry.take(u"outage"_s);
    if (outage[u"failed_on"_s] == self)
        entry[u"outage"_s] = outage[u"driver"_s];
    // These times run by themselves. A new order or configuration also records an event.
    for (const QString &key : {u"revision"_s, u"pause"_s, u"maintenance_order"_s}) {
        QCborMap map = entry.take(key).toMap();
        map.remove(u"age_ms"_s);
        map.remove(u"left_ms"_s);
        entry[key] = map;
    }
    for (const QString &key : {u"written_at"_s, u"uptime_s"_s, u"client_outage"_s, u"events"_s})
        entry.remove(key);
    return entry;
}

} // namespace

bool isSharedThroughEtcd(const QString &event)
{
    static const QStringList names = [] {
        QStringList all = control::eventNames();
        for (const EventKind kind : {EventKind::TermChanged, EventKind::MasterElected,
                 EventKind::MasterLost, EventKind::QuorumLost, EventKind::QuorumRegained})
            all.removeOne(QString::fromLatin1(nameOf(kind).name));
        return all;
    }();
    return names.contains(event);
}

QCborMap buildFleetEntry(
    PeerDetail own, const storage::Journal &journal, Symptoms symptoms, const QDateTime &now)
{
    if (symptoms != Symptoms::Reported)
        std::erase_if(own.alarms,
            [](const control::AlarmRow &alarm) { return alarm.code == kEtcdUnreachable; });
    // A user who may read etcd is not necessarily an administrator of this cluster.
    for (control::DriverRow &driver : own.drivers)
        control::withhold(driver.output);
    for (control::AlarmRow &alarm : own.alarms)
        control::withhold(alarm.output);
    QCborMap entry = toCbor(own, now);
    entry.remove(u"links"_s); // The only link is the one to etcd.
    entry[u"events"_s] = newestSharedEvents(journal, symptoms);
    entry[u"leaving"_s] = own.isShuttingDown;
    entry[u"written_at"_s] = now.toString(Qt::ISODateWithMs);
    return entry;
}

bool hasNewsForFleet(const QCborMap &written, const QCborMap &current, const QString &self)
{
    const QCborArray known = written[u"events"_s].toArray();
    const QCborArray events = current[u"events"_s].toArray();
    for (const QCborValue event : events) {
        if (!known.contains(event))
            return true;
    }
    return lastingFieldsOf(written, self) != lastingFieldsOf(current, self);
}

} // namespace clustd::node
