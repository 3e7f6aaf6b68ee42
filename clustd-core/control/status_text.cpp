#include "control/status_text.h"

#include "control/election_text.h"
#include "control/event_text.h"
#include "control/printable.h"
#include "control/text_table.h"
#include "control/timing_advice.h"
#include "control/verdict.h"

#include <algorithm>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

QString rttText(std::int64_t rttUs)
{
    return rttUs > 0 ? u"%1 ms"_s.arg(double(rttUs) / 1000.0, 0, 'f', 2) : u"-"_s;
}

/// " since 2026-01-01 12:00:00Z (13 min)", or nothing where it is not known.
QString sinceText(const QString &time, const QDateTime &now)
{
    const QDateTime since = QDateTime::fromString(time, Qt::ISODateWithMs);
    if (!since.isValid())
        return {};
    const QString text = u" since "_s + momentText(time);
    return now.isValid() ? text + u" (%1)"_s.arg(spanText(since.secsTo(now))) : text;
}

QString toleranceText(const ClusterStatus &status)
{
    if (status.paused && status.master)
        return u"paused: nothing is started or moved until 'clustd resume'"_s;
    if (status.election == u"naive" && status.redundancyGap.isEmpty())
        return u"naive election: if the two machines lose contact, both become active"_s;
    // Before the first set is in force a majority of it means nothing.
    if (!status.waitingFor.isEmpty())
        return u"waiting for %1"_s.arg(status.waitingFor.join(u", "_s));
    if (!hasQuorum(status) && status.election == u"etcd")
        return u"etcd does not answer"_s;
    if (!hasQuorum(status))
        return u"%1 of %2 voters reachable, %3 %4 needed"_s.arg(status.quorum.reachable)
            .arg(status.quorum.voters)
            .arg(status.quorum.needed)
            .arg(status.quorum.needed == 1 ? u"is"_s : u"are"_s);
    if (const QString why = whyNoneMayBeLost(status); !why.isEmpty())
        return u"can lose no more machines: "_s + why;
    if (status.canLose == 0)
        return u"can lose no more machines"_s;
    return status.canLose == 1 ? u"can lose 1 more machine"_s
                               : u"can lose %1 more machines"_s.arg(status.canLose);
}

/// "web failed on cm-3, starting on cm-1"
QString outageText(const ClusterStatus &status)
{
    const OutageRow &outage = *status.outage;
    const QString master = status.hearsay ? status.hearsay->master : *status.master;
    QStringList parts;
    if (!outage.failedOn.isEmpty())
        parts << u"%1 failed on %2"_s.arg(
            outage.driver.isEmpty() ? u"the service"_s : outage.driver, outage.failedOn);
    if (outage.failedOn != master)
        parts << u"starting on "_s + master;
    return parts.join(u", "_s);
}

/// An unreachable one is known to be so only after some heartbeats; its link says it sooner.
bool isMasterHeard(const ClusterStatus &status)
{
    return std::any_of(status.nodes.begin(), status.nodes.end(), [&status](const NodeRow &node) {
        return node.id == status.master && (node.link == u"up" || node.link == u"self");
    });
}

QString verdictText(Verdict verdict)
{
    switch (verdict) {
    case Verdict::Ok:
        return u"OK"_s;
    case Verdict::Degraded:
        return u"DEGRADED"_s;
    case Verdict::Paused:
        return u"PAUSED"_s;
    case Verdict::Starting:
        return u"STARTING"_s;
    case Verdict::NotServed:
        return u"NOT SERVED"_s;
    case Verdict::NoQuorum:
        return u"NO QUORUM"_s;
    case Verdict::NoMaster:
        return u"NO MASTER"_s;
    }
    return {};
}

/// What a silent machine last reported may no longer be true.
bool isSilent(const NodeRow &node)
{
    return node.link == u"suspect";
}

QString machineTable(const ClusterStatus &status)
{
    std::vector<QStringList> rows{{u"MACHINE"_s, u"ROLE"_s, u"STATE"_s, u"HEALTH"_s, u"LINK"_s,
        u"RTT"_s, u"TERM"_s, u"PRIORITY"_s, u"UPTIME"_s, u"ADDRESS"_s, {}}};
    for (const NodeRow &node : status.nodes) {
        const QString state = isSilent(node) ? u"unreachable"_s : node.state;
        const bool isKnown = !node.version.isEmpty() && state != u"unreachable";
        const QString id = node.id.isEmpty() ? u"(not seen yet)"_s : node.id;
        rows.push_back(
            {node.id == status.self ? id + u" (this)"_s : id, committedRole(node, status), state,
                isKnown ? (node.healthy ? u"healthy"_s : u"unhealthy"_s) : u"-"_s, node.link,
                rttText(node.rttUs), isKnown ? QString::number(node.term) : u"-"_s,
                isKnown ? QString::number(node.priority) : u"-"_s,
                isKnown ? spanText(node.uptimeS) : u"-"_s, node.uri, node.detail});
    }
    return textTable(rows);
}

/// The drivers of the master, and elsewhere those that are not simply stopped.
QString driverTable(const ClusterStatus &status)
{
    std::vector<QStringList> rows{
        {u"DRIVER"_s, u"MACHINE"_s, u"TYPE"_s, u"STATE"_s, u"HEALTH"_s, {}}};
    for (const NodeRow &node : status.nodes) {
        if (isSilent(node))
            continue;
        for (const DriverRow &driver : node.drivers) {
            const bool isQuiet = driver.state == u"stopped" && driver.healthy;
            if (isQuiet && node.id != status.master && driver.detail.isEmpty())
                continue;
            rows.push_back({driver.name, node.id, driver.type, driver.state,
                !driver.healthy                                                 ? u"unhealthy"_s
                    : driver.isPending || (isQuiet && !driver.detail.isEmpty()) ? u"-"_s
                                                                                : u"healthy"_s,
                driver.detail.isEmpty() ? lagText(driver)
                                        : withOutput(driver.detail, driver.output)});
        }
    }
    return textTable(rows);
}

/// "fetching a copy: 41 % of 312 GB, about 38 min left"
QString copyText(const CopyRow &copy)
{
    QString text = u"copying the data"_s;
    if (copy.totalBytes > 0)
        text += u": %1 % of %2"_s.arg(copy.doneBytes * 100 / copy.totalBytes)
                    .arg(QLocale::c().formattedDataSize(
                        copy.totalBytes, 0, QLocale::DataSizeTraditionalFormat));
    if (copy.secondsLeft)
        text += u", about %1 left"_s.arg(*copy.secondsLeft < 120
                ? u"%1 s"_s.arg(*copy.secondsLeft)
                : u"%1 min"_s.arg(*copy.secondsLeft / 60));
    return text;
}

QString quorumText(const ClusterStatus &status)
{
    if (status.election == u"naive")
        return u"election naive"_s;
    QString text = status.election == u"etcd"
        ? (hasQuorum(status) ? u"election by etcd (reachable)"_s
                             : u"election by etcd (unreachable)"_s)
        : u"%1 of %2 voters reachable, %3 needed"_s.arg(status.quorum.reachable)
              .arg(status.quorum.voters)
              .arg(status.quorum.needed);
    if (status.leaseMsLeft)
        text += u"; lease %1 ms left"_s.arg(*status.leaseMsLeft);
    if (status.newSet)
        text += u"; the voter set is changing to %1.%2"_s.arg(status.newSet->term)
                    .arg(status.newSet->n);
    return text;
}

} // namespace

QString alarmTable(const ClusterStatus &status)
{
    std::vector<QStringList> rows{{u"ALARM"_s, u"MACHINE"_s, u"PROBLEM AND REMEDY"_s}};
    for (const AlarmRow &alarm : status.alarms)
        rows.push_back({alarm.code, alarm.node, withOutput(alarm.text, alarm.output)});
    return textTable(rows);
}

QString lagText(const DriverRow &driver)
{
    if (driver.copy)
        return copyText(*driver.copy);
    const qint64 bytes = driver.lagBytes.value_or(0);
    return bytes > 0 ? u"%1 MB behind"_s.arg(bytes / (1 << 20)) : QString();
}

QString quorumRemedy(const ClusterStatus &status)
{
    if (hasQuorum(status) || !status.waitingFor.isEmpty())
        return {};
    if (status.election == u"etcd")
        return u"restore etcd's quorum, or this machine's connection to etcd; see the alarm for "
               u"details"_s;
    QStringList missing;
    for (const NodeRow &node : status.nodes) {
        if (node.link != u"self" && node.link != u"up")
            missing << (node.id.isEmpty() ? node.uri : node.id);
    }
    if (missing.isEmpty())
        return {};
    return u"restore or reconnect at least %1 of: %2; if they are permanently lost, see "
           u"'Recover from lost quorum' in /usr/share/doc/clustd/TROUBLESHOOTING.md"_s
               .arg(std::min<qsizetype>(
                   status.quorum.needed - status.quorum.reachable, missing.size()))
               .arg(missing.join(u", "_s));
}

QString committedRole(const NodeRow &node, const ClusterStatus &status)
{
    if (status.election != u"quorum" || status.set.voters.empty() || node.id.isEmpty())
        return node.role;
    if (const auto member = status.set.voters.find(node.id); member != status.set.voters.end())
        return member->second;
    return node.role == u"voter" ? u"standby"_s : node.role;
}

QString orderText(const OrderRow &order)
{
    QStringList parts;
    if (!order.by.isEmpty())
        parts << u"by %1"_s.arg(order.by);
    if (!order.until.isEmpty())
        parts << u"until %1"_s.arg(momentText(order.until));
    const QString text = parts.join(u' ');
    return printable(order.reason.isEmpty() ? text
            : text.isEmpty()                ? order.reason
                                            : text + u": "_s + order.reason);
}

QString statusDetails(const ClusterStatus &status)
{
    QString text;
    if (const QString order = status.pause ? orderText(*status.pause) : QString(); !order.isEmpty())
        text += u"paused  "_s + order + u'\n';
    for (const NodeRow &node : status.nodes) {
        const QString order = node.maintenanceOrder ? orderText(*node.maintenanceOrder) : QString();
        if (!order.isEmpty())
            text += u"%1 is in maintenance %2\n"_s.arg(printable(node.id), order);
    }
    if (!status.why.isEmpty())
        text += u"why     "_s + printable(status.why) + u'\n';
    text += u"quorum  "_s + printable(quorumText(status)) + u'\n';
    if (status.toleratedStallMs > 0)
        text += u"timing  %1\n"_s.arg(
            tradeOffText(status.typicalFailoverMs, status.toleratedStallMs));
    // What is left when not even SIGKILL ends the service (A3).
    if (!status.lastResort.isEmpty())
        text += u"fencing (if a service survives SIGKILL): %1; %2\n"_s.arg(
            status.lastResort == u"reset" ? u"reset this machine"_s
                                          : u"alarm only, no reboot (last_resort: alarm)"_s,
            status.watchdog.isEmpty() ? u"no watchdog"_s
                                      : u"watchdog %1"_s.arg(printable(status.watchdog)));
    if (!status.brokenLinks.empty())
        text += u"links   %1; see 'clustd links'\n"_s.arg(
            printable(brokenLinksText(status.brokenLinks)));
    if (const QString remedy = quorumRemedy(status) + electionRemedy(status); !remedy.isEmpty())
        text += u"remedy  "_s + printable(remedy) + u'\n';
    if (!status.waitingFor.isEmpty())
        text += u"no local state; waiting for %1. If they are permanently lost, run 'clustd "
                u"adopt'\n"_s.arg(printable(status.waitingFor.join(u", "_s)));
    for (const QString &table : {machineTable(status), driverTable(status)}) {
        if (!table.isEmpty())
            text += u'\n' + table;
    }
    return text;
}

QString verdictWord(const ClusterStatus &status)
{
    const Verdict verdict = verdictOf(status);
    return verdict == Verdict::Starting && isStopping(status) ? u"STOPPING"_s
                                                              : verdictText(verdict);
}

QString statusLine(const ClusterStatus &status, const QDateTime &now)
{
    const Verdict verdict = verdictOf(status);
    const bool isEnding = verdict == Verdict::Starting && isStopping(status);
    QString line = verdictWord(status) + u": "_s;
    if (isSuspended(status)) {
        line += u"%1 is master of %2, term %3, but has suspended the service; %4"_s.arg(
            *status.master, status.cluster, QString::number(status.term), toleranceText(status));
    } else if (verdict == Verdict::NotServed && status.outage) {
        line += u"the service of %1 has been down%2: %3"_s.arg(
            status.cluster, sinceText(status.outage->since, now), outageText(status));
        if (status.paused)
            line += u"; "_s + toleranceText(status);
    } else if (status.hearsay) {
        line += u"%1 is master of %2, according to %3; %4"_s.arg(
            status.hearsay->master, status.cluster, status.hearsay->saidBy, toleranceText(status));
    } else if (isCutOff(status)) {
        line += u"%1 has seen no master of %2%3, and cannot tell whether the others have one; %4"_s
                    .arg(status.self, status.cluster, sinceText(status.since, now),
                        toleranceText(status));
    } else if (!status.master) {
        line += u"%1 has no master%2; %3"_s.arg(
            status.cluster, sinceText(status.since, now), toleranceText(status));
    } else if (isMasterLost(status) || (verdict == Verdict::NoQuorum && !isMasterHeard(status))) {
        line += u"%1 was master of %2, term %3, but cannot be reached; %4"_s.arg(
            *status.master, status.cluster, QString::number(status.term), toleranceText(status));
    } else {
        line += u"%1 is master of %2%3, term %4%5; %6"_s.arg(*status.master, status.cluster,
            sinceText(status.since, now), QString::number(status.term),
            verdict == Verdict::NotServed ? u", but the service is failing"_s
                : status.active           ? QString()
                : isEnding                ? u", stopping"_s
                                          : u", not active yet"_s,
            toleranceText(status));
    }
    if (const QString pending = pendingDriverOfMaster(status);
        verdict == Verdict::Degraded && !pending.isEmpty())
        line += u"; %1 is not ready on the master"_s.arg(pending);
    if (status.paused && !status.master)
        line += u"; paused: no machine takes over until 'clustd resume'"_s;
    if (!status.alarms.empty())
        line += status.alarms.size() == 1 ? u"; 1 alarm"_s
                                          : u"; %1 alarms"_s.arg(status.alarms.size());
    return printable(line);
}

QString statusText(const ClusterStatus &status, const QDateTime &now)
{
    const QString alarms = alarmTable(status);
    return statusLine(status, now) + u'\n' + statusDetails(status)
        + (alarms.isEmpty() ? QString() : u'\n' + alarms);
}

QString momentText(const QString &time)
{
    const QDateTime moment = QDateTime::fromString(time, Qt::ISODateWithMs);
    return moment.toUTC().toString(u"yyyy-MM-dd hh:mm:ss'Z'"_s);
}

QString eventLine(const EventEntry &entry)
{
    QString time = entry.time;
    time.replace(u'T', u' ');
    const QString seq = (entry.seq ? QString::number(entry.seq) : QString()).rightJustified(5);
    QString line = u"%1  %2  %3  term %4  %5  %6"_s.arg(seq, time, entry.node.leftJustified(8),
        QString::number(entry.term).leftJustified(4), entry.event.leftJustified(20),
        eventText(entry));
    while (line.endsWith(u' '))
        line.chop(1);
    return printable(line);
}

} // namespace clustd::control
