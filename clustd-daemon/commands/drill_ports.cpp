#include "commands/drill_ports.h"

#include "commands/measured_switchover.h"
#include "drivers/contract/interface_address.h"

#include <QCborArray>
#include <QDeadlineTimer>

#include <chrono>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

namespace {

/// A forwarded port counts as listening before the container behind it accepts connections.
constexpr std::chrono::seconds kPortOpenTimeout{10};
constexpr std::chrono::milliseconds kPortRetryInterval{200};

QStringList endpointsIn(const QCborArray &list)
{
    QStringList endpoints;
    for (const auto &entry : list)
        endpoints += entry.toString();
    return endpoints;
}

} // namespace

std::optional<DrillPorts::Sample> DrillPorts::probeFrom(const QString &machine)
{
    const ControlSession::Answer answer = m_session.request(u"probe_ports"_s, {{u"id"_s, machine}});
    if (!answer)
        return std::nullopt;
    return Sample{answer->value(u"configured"_s).toInteger(),
        endpointsIn(answer->value(u"open"_s).toArray()),
        endpointsIn(answer->value(u"closed"_s).toArray())};
}

void DrillPorts::begin(const control::ClusterStatus &status, const QCborMap &switchover)
{
    const ControlSession::Answer planned = trySwitchover(m_session, switchover);
    const QString successor = (planned ? *planned : switchover).value(u"to"_s).toString();
    const QString master = status.master.value_or(QString());
    // A firewall may admit only some of the machines, so prefer one that gets the most answers.
    Sample best;
    for (const control::NodeRow &node : status.nodes) {
        if (node.id.isEmpty() || node.id == master || node.id == successor
            || node.state == u"unreachable")
            continue;
        const Sample sample = probeFrom(node.id).value_or(Sample());
        if (sample.open.size() > best.open.size()
            || (m_prober.isEmpty() && !sample.closed.isEmpty())) {
            m_prober = node.id;
            best = sample;
        }
        if (!best.open.isEmpty() && best.closed.isEmpty())
            break;
    }
    record(master, best);
    const qint64 probedCount = best.open.size() + best.closed.size();
    if (probedCount < best.configuredCount)
        m_notes += u"%1 tested only %2 of the %3 combinations of address and port"_s.arg(m_prober)
                       .arg(probedCount)
                       .arg(best.configuredCount);
    if (m_prober.isEmpty() && probeFrom(status.self).value_or(Sample()).configuredCount > 0)
        m_notes
            += u"the service's ports were not tested, because that needs a third machine with this "
               u"release of clustd and a route to the virtual IP"_s;
}

void DrillPorts::probeUnder(const QString &master)
{
    if (m_prober.isEmpty())
        return;
    std::optional<Sample> sample;
    for (const QDeadlineTimer deadline(kPortOpenTimeout);
         master != m_prober && !deadline.hasExpired(); processEventsFor(kPortRetryInterval)) {
        if (const std::optional<Sample> latest = probeFrom(m_prober))
            sample = latest;
        if (sample && onceOpenAmong(sample->closed).isEmpty())
            break;
    }
    if (sample)
        record(master, *sample);
    else
        m_notes
            += u"%1 could not test the service's ports while %2 was master; repeat the drill"_s.arg(
                m_prober, master);
}

void DrillPorts::record(const QString &master, const Sample &sample)
{
    for (const QString &endpoint : sample.open)
        m_openUnder[endpoint] = master;
    m_closedUnder[master] = sample.closed;
}

QStringList DrillPorts::onceOpenAmong(QStringList endpoints) const
{
    endpoints.removeIf([this](const QString &endpoint) { return !m_openUnder.contains(endpoint); });
    return endpoints;
}

QString DrillPorts::trouble() const
{
    for (const auto &[master, closed] : m_closedUnder) {
        if (const QStringList lost = onceOpenAmong(closed); !lost.isEmpty())
            return u"%1 cannot connect to %2 while %3 is master, although it could while %4 was. "
                   u"Check the firewall of %3, and the addresses on which its service listens"_s
                       .arg(m_prober, drivers::joinFirstFew(lost, u", "_s), master,
                           m_openUnder.at(lost.first()));
    }
    return {};
}

QStringList DrillPorts::notes() const
{
    QStringList neverOpen;
    for (const auto &entry : m_closedUnder)
        neverOpen += entry.second;
    neverOpen.removeDuplicates();
    neverOpen.removeIf([this](const QString &endpoint) { return m_openUnder.contains(endpoint); });
    QStringList notes = m_notes;
    if (!neverOpen.isEmpty())
        notes += u"%1 could not connect to %2 under either master. If a firewall admits only "
                 u"clients, test from a client"_s.arg(
                     m_prober, drivers::joinFirstFew(neverOpen, u", "_s));
    return notes;
}

} // namespace clustd::daemon
