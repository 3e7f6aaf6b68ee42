#include "drivers/contract/stray_addresses.h"

#include "drivers/contract/driver.h"
#include "util/clock.h"
#include "util/interfaces.h"

#include <algorithm>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// Limits the rate of removals, because another program may add the address again at once.
constexpr std::chrono::milliseconds kRemovalIntervalMin = 1s;
constexpr std::chrono::milliseconds kRetryInterval = 10s;

} // namespace

StrayAddresses::StrayAddresses(Driver &driver)
    : QObject(&driver)
    , m_driver(driver)
    , m_checkTimer(this)
{
    m_checkTimer.setSingleShot(true);
    connect(&m_checkTimer, &QTimer::timeout, this, &StrayAddresses::checkAddresses);
}

void StrayAddresses::begin(const std::vector<InterfaceAddress> &addresses,
    const RemoveAddressesCallback &remove, const std::function<bool()> &chooseAgain)
{
    if (addresses.empty() || m_driver.config().runOn != RunOn::Master
        || m_driver.scope().sharesNetwork)
        return;
    m_watchedAddresses = addresses;
    m_watchedPrefixes.clear();
    for (const InterfaceAddress &one : addresses)
        m_watchedPrefixes.push_back(parseIpPrefix(one.address.toStdString()).value_or(IpPrefix()));
    m_removeAddresses = remove;
    m_chooseAgain = chooseAgain;
    m_networkWatch.emplace(
        RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR,
        [this](const NetworkWatch::Event &event) {
            return event.address && findWatchedAddress(*event.address) != nullptr;
        },
        m_checkTimer);
    m_checkTimer.start(0);
}

void StrayAddresses::end()
{
    m_checkTimer.stop();
    m_networkWatch.reset();
    setAlarm({});
}

const InterfaceAddress *StrayAddresses::findWatchedAddress(const AddressEntry &entry) const
{
    for (std::size_t i = 0; i < m_watchedPrefixes.size(); ++i) {
        if (entry.isSameHost(m_watchedPrefixes[i]))
            return &m_watchedAddresses[i];
    }
    return nullptr;
}

StrayAddresses::FoundAddresses StrayAddresses::scanInterfaces() const
{
    FoundAddresses found;
    RouteSocket routes;
    std::vector<NetworkInterface> interfaces;
    eachAddress(routes, [&](const AddressEntry &entry) {
        const InterfaceAddress *address = findWatchedAddress(entry);
        if (address == nullptr)
            return;
        if (interfaces.empty()) {
            RouteSocket links;
            eachInterface(links, [&](const NetworkInterface &one) { interfaces.push_back(one); });
        }
        const auto on = std::find_if(interfaces.begin(), interfaces.end(),
            [&entry](const auto &one) { return one.index == entry.interface; });
        if (on == interfaces.end())
            return;
        const QString name = QString::fromLocal8Bit(on->name.data());
        const QString text = u"%1/%2 dev %3"_s.arg(address->address.section(u'/', 0, 0))
                                 .arg(entry.prefix.length)
                                 .arg(name);
        // Ignore a virtual IP on another interface if that interface has no MAC address, because
        // neighbours cannot reach it. For example, servers behind a load balancer often have the
        // virtual IP on the loopback interface.
        if (name == address->interface)
            found.ipsOnConfiguredInterface += text;
        else if (on->mac)
            found.ipsOnOtherInterfaces += text;
    });
    return found;
}

void StrayAddresses::checkAddresses()
{
    const FoundAddresses found = scanInterfaces();
    const bool isAny
        = !found.ipsOnConfiguredInterface.isEmpty() || !found.ipsOnOtherInterfaces.isEmpty();
    const Instant now = clusterNow();
    const bool isTolerated = m_driver.isPaused() || m_driver.isAwaited();
    if (isAny && (isTolerated || now - m_lastRemovalAt < Duration(kRemovalIntervalMin))) {
        m_checkTimer.start(kRemovalIntervalMin);
        return;
    }
    // The copy outlives the call, which may replace the member.
    if (const auto chooseAgain = m_chooseAgain;
        chooseAgain && !found.ipsOnOtherInterfaces.isEmpty() && chooseAgain())
        return;
    QStringList problems;
    if (!found.ipsOnConfiguredInterface.isEmpty()) {
        m_lastRemovalAt = now;
        const QString removalError = m_removeAddresses();
        if (removalError.isEmpty())
            Q_EMIT m_driver.intruderStopped(
                u"somebody added %1 here, although only the master may have it -> removed"_s.arg(
                    joinFirstFew(found.ipsOnConfiguredInterface, u", "_s)));
        else
            problems += removalError;
    }
    for (const QString &one : found.ipsOnOtherInterfaces)
        problems += u"this machine is not master but has %1, so some clients reach it: run 'ip "
                    u"address del "
                    u"%1'"_s.arg(one);
    setAlarm(joinFirstFew(problems, u"; "_s));
    if (!problems.isEmpty())
        m_checkTimer.start(kRetryInterval);
}

void StrayAddresses::setAlarm(const QString &what)
{
    if (what != std::exchange(m_alarmText, what))
        Q_EMIT m_driver.alarmed(u"address-conflict"_s, what);
}

} // namespace clustd::drivers
