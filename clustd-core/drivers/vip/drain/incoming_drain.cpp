#include "drivers/vip/drain/incoming_drain.h"

#include "drivers/vip/drain/drain_rules.h"
#include "util/clock.h"

#include <linux/netfilter.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

QString IncomingDrain::begin(
    const HeldAddresses &held, const DrainMessage &offer, QDeadlineTimer deadline)
{
    m_token = offer.token;
    MacAddress oldMaster{};
    if (offer.mac.size() != std::ssize(oldMaster) || !held.interface.mac)
        return u"the interface is not an Ethernet interface"_s;
    std::ranges::copy(offer.mac, oldMaster.begin());
    if (oldMaster == held.interface.mac || (oldMaster.front() & 1U) != 0)
        return u"the old master has no MAC address of its own"_s;
    const auto lifetime = std::chrono::ceil<std::chrono::seconds>(
        std::clamp<Duration>(offer.remaining, {}, kDrainDurationMax) + kDrainSilenceTimeout);
    const DrainTable table{m_footprint.tableName(), held.addresses, lifetime};
    QString why = m_footprint.load(forwardingRules(table, held.interface, oldMaster), deadline);
    m_heardAt = clusterNow();
    m_endsAt = m_heardAt + lifetime;
    return why;
}

QString IncomingDrain::handleReport(const DrainMessage &report)
{
    m_heardAt = clusterNow();
    const std::optional<std::uint64_t> forwarded
        = m_footprint.readCounter(NFPROTO_NETDEV, "forwarded");
    if (!forwarded)
        return u"another program has deleted the new master's nftables table"_s;
    if (m_footprint.readCounter(NFPROTO_NETDEV, "overflow") > 0U)
        return u"the new master's table of new connections is full"_s;
    if (m_lossDetector.isLosing({report.arrived, *forwarded}, m_heardAt))
        return u"the forwarded packets do not reach the old master; the network may filter source "
               u"addresses"_s;
    return {};
}

QString IncomingDrain::checkOldMaster() const
{
    const Instant now = clusterNow();
    if (now - m_heardAt >= kDrainSilenceTimeout)
        return u"the old master no longer answers"_s;
    return now >= m_endsAt ? u"the old master has exceeded its deadline"_s : QString();
}

} // namespace clustd::drivers
