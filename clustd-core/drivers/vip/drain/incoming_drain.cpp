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
    const auto remaining = std::clamp<Duration>(offer.remaining, {}, kDrainDurationMax);
    const auto lifetime = std::chrono::ceil<std::chrono::seconds>(remaining + kDrainSilenceTimeout);
    m_endsAt = clusterNow() + remaining + kDrainSilenceTimeout / 2;
    const DrainTable table{m_footprint.tableName(), held.addresses, lifetime};
    QString why = m_footprint.load(forwardingRules(table, held.interface, oldMaster), deadline);
    m_heardAt = clusterNow();
    return why;
}

QString IncomingDrain::handleReport(const DrainMessage &report)
{
    m_heardAt = clusterNow();
    m_endsAt = std::min(m_endsAt,
        m_heardAt + std::clamp<Duration>(report.remaining, {}, kDrainDurationMax)
            + kDrainSilenceTimeout / 2);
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

bool IncomingDrain::isOverdue() const
{
    return clusterNow() >= m_endsAt;
}

bool IncomingDrain::isOldMasterSilent() const
{
    return clusterNow() - m_heardAt >= kDrainSilenceTimeout;
}

} // namespace clustd::drivers
