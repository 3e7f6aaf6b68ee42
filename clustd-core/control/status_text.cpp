#include "control/status_text.h"

#include "control/diagnosis.h"
#include "control/event_text.h"
#include "control/machine_health.h"
#include "control/remedy.h"
#include "control/service_facts.h"
#include "control/text_table.h"
#include "control/timing_advice.h"
#include "control/verdict.h"
#include "util/duration_text.h"
#include "util/escaped_text.h"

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
    return now.isValid()
        ? text + u" (%1)"_s.arg(readableDuration(std::chrono::seconds(since.secsTo(now))))
        : text;
}

/// The part of the first line that says who is master.
QString masterText(const ClusterStatus &status, Verdict verdict, const QDateTime &now)
{
    const QString term = QString::number(status.term);
    if (verdict == Verdict::NotServed && status.outage && !isSuspended(status))
        return u"the service of %1 has been down%2; %3 is master"_s.arg(status.cluster,
            sinceText(status.outage->since, now),
            status.hearsay ? status.hearsay->master : status.master.value_or(QString()));
    if (status.hearsay)
        return u"%1 is master of %2, according to %3"_s.arg(
            status.hearsay->master, status.cluster, status.hearsay->saidBy);
    if (isCutOff(status))
        return u"%1 has seen no master of %2%3"_s.arg(
            status.self, status.cluster, sinceText(status.since, now));
    if (!status.master)
        return u"%1 has no master%2"_s.arg(status.cluster, sinceText(status.since, now));
    if (isMasterLost(status))
        return u"%1 was master of %2, term %3, but cannot be reached"_s.arg(
            *status.master, status.cluster, term);
    return u"%1 is master of %2%3, term %4"_s.arg(
        *status.master, status.cluster, sinceText(status.since, now), term);
}

/// The part of the first line that names the worst problem, and says what can still fail.
QStringList problemParts(const ClusterStatus &status, const Diagnosis &diagnosis)
{
    // These problems are the reason why no further machine may fail.
    static const QStringList reasons{u"link-broken"_s, u"link-slow"_s, u"redundancy-unconfirmed"_s,
        u"replica-missing"_s, u"machine-starting"_s, u"failover-blocked"_s, u"no-successor"_s,
        u"too-few-voters"_s, u"too-many-witnesses"_s};
    const Problem *worst = diagnosis.worst();
    QStringList parts;
    if (worst)
        parts << worst->cause;
    if (diagnosis.verdict > Verdict::Degraded || status.paused) {
        if (worst && worst->code.startsWith(u"paused"))
            parts << forInstance(u"run 'clustd resume'"_s, status.instance);
        else if (status.paused)
            parts << forInstance(u"paused until 'clustd resume'"_s, status.instance);
    } else if (status.canLose > 0) {
        parts << u"can lose %1 more %2"_s.arg(status.canLose)
                     .arg(status.canLose == 1 ? u"machine"_s : u"machines"_s);
    } else if (worst && reasons.contains(worst->code)) {
        parts.last().prepend(u"can lose no more machines: "_s);
    } else if (status.election != u"naive") {
        parts << u"can lose no more machines"_s;
    }
    return parts;
}

/// Lists the problems with their remedies. Alarms have a table of their own, but its remedies do
/// not say on which machine to act, so the alarm that explains the verdict appears here too.
QString problemLines(const Diagnosis &diagnosis)
{
    QString text;
    for (const Problem &problem : diagnosis.problems) {
        if (!problem.isAlarm)
            text += u"problem %1\nremedy  %2\n"_s.arg(
                printable(withOutput(problem.cause, problem.output)), printable(problem.remedy));
        else if (&problem == diagnosis.worst())
            text += u"problem %1\nremedy  %2\n"_s.arg(
                printable(problem.cause), printable(problem.remedy));
    }
    return text;
}

QString joinNotes(QStringList notes)
{
    notes.removeAll(QString());
    return notes.join(u"; "_s);
}

QString driverHealthText(const DriverRow &driver, bool isReady)
{
    // Nothing checks a suspended or stopped service, so its health is unknown.
    if (driver.state == u"suspended")
        return u"-"_s;
    if (!driver.healthy)
        return u"unhealthy"_s;
    return !isReady ? u"not ready"_s : driver.state == u"stopped" ? u"-"_s : u"healthy"_s;
}

QString machineTable(const ClusterStatus &status, const Diagnosis &diagnosis)
{
    std::vector<QStringList> rows{{u"MACHINE"_s, u"ROLE"_s, u"STATE"_s, u"HEALTH"_s, u"LINK"_s,
        u"RTT"_s, u"TERM"_s, u"PRIORITY"_s, u"UPTIME"_s, u"ADDRESS"_s, {}}};
    for (const NodeRow &node : status.nodes) {
        const bool isKnown = !node.version.isEmpty() && node.state != u"unreachable";
        const QString id = node.id.isEmpty() ? u"(not seen yet)"_s : node.id;
        rows.push_back({node.id == status.self ? id + u" (this)"_s : id,
            committedRole(node, status), node.state, toText(healthOf(node, diagnosis)), node.link,
            rttText(node.rttUs), isKnown ? QString::number(node.term) : u"-"_s,
            isKnown ? QString::number(node.priority) : u"-"_s,
            isKnown ? readableDuration(std::chrono::seconds(node.uptimeS)) : u"-"_s, node.uri,
            joinNotes(
                {node.downSince.isEmpty() ? QString() : u"down"_s + sinceText(node.downSince, {}),
                    node.detail})});
    }
    return textTable(rows);
}

/// The drivers of the master, and elsewhere those that are not simply stopped.
QString driverTable(const ClusterStatus &status, const Diagnosis &diagnosis)
{
    std::vector<QStringList> rows{
        {u"DRIVER"_s, u"MACHINE"_s, u"TYPE"_s, u"STATE"_s, u"HEALTH"_s, {}}};
    for (const NodeRow &node : status.nodes) {
        for (const DriverRow &driver : node.drivers) {
            const bool isReady = !isUnready(driver, node, diagnosis);
            const bool isQuiet = driver.state == u"stopped" && driver.healthy && isReady
                && !driver.drainingConnections;
            if (isQuiet && node.id != status.master && driver.detail.isEmpty())
                continue;
            const bool showsRole = &driver == replicatedDriver(node) && !driver.copy;
            rows.push_back(
                {driver.name, node.id, driver.type, driver.state, driverHealthText(driver, isReady),
                    joinNotes({showsRole ? dataRoleText(node) : lagText(driver),
                        driver.detail.isEmpty() ? QString()
                                                : withOutput(driver.detail, driver.output)})});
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
    if (driver.drainingConnections)
        return u"draining, %1 %2 left"_s.arg(*driver.drainingConnections)
            .arg(*driver.drainingConnections == 1 ? u"connection"_s : u"connections"_s);
    if (driver.copy)
        return copyText(*driver.copy);
    const qint64 bytes = driver.lagBytes.value_or(0);
    return bytes > 0 ? u"%1 MB behind"_s.arg(bytes / (1 << 20)) : QString();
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

QString updateOutcomeText(const NodeRow &node)
{
    if (node.updateStage == election::UpdateStage::Withdrawn)
        return u"was withdrawn, because its hand-over has failed"_s;
    if (isOfUpdate(node.maintenanceKind) || !blocksUpdates(node.updateStage))
        return {};
    return u"has %1, and no other host is updated meanwhile"_s.arg(
        node.updateStage == election::UpdateStage::Stopped ? u"stopped" : u"not finished");
}

QString statusDetails(const ClusterStatus &status)
{
    const Diagnosis diagnosis = diagnose(status);
    QString text = problemLines(diagnosis);
    if (const QString service = serviceText(status); !service.isEmpty())
        text += u"service "_s + printable(service) + u'\n';
    if (const QString order = status.pause ? orderText(*status.pause) : QString(); !order.isEmpty())
        text += u"paused  "_s + order + u'\n';
    for (const NodeRow &node : status.nodes) {
        const QString order = node.maintenanceOrder ? orderText(*node.maintenanceOrder) : QString();
        if (!order.isEmpty())
            text += u"%1 is in maintenance %2%3\n"_s.arg(printable(node.id),
                node.maintenanceKind == election::MaintenanceKind::Update ? u"for an update "_s
                    : isOfUpdate(node.maintenanceKind) ? u"after a stopped update "_s
                                                       : QString(),
                order);
        if (const QString outcome = updateOutcomeText(node); !outcome.isEmpty())
            text += u"the update of %1 %2\n"_s.arg(printable(node.id), outcome);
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
    const ClusterStatus current = normalized(status);
    for (const QString &table :
        {machineTable(current, diagnosis), driverTable(current, diagnosis)}) {
        if (!table.isEmpty())
            text += u'\n' + table;
    }
    return text;
}

QString verdictWord(const ClusterStatus &status)
{
    return diagnose(status).word;
}

QString statusLine(const ClusterStatus &status, const QDateTime &now)
{
    const Diagnosis diagnosis = diagnose(status);
    QStringList parts = problemParts(status, diagnosis);
    parts.prepend(masterText(normalized(status), diagnosis.verdict, now));
    QString line = diagnosis.word + u": "_s + parts.join(u"; "_s);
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
