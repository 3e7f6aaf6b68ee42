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

/// Another program may add it again as soon as it is gone.
constexpr std::chrono::milliseconds kRemoveEvery = 1s;
constexpr std::chrono::milliseconds kRetryEvery = 10s;

} // namespace

StrayAddresses::StrayAddresses(Driver &driver)
    : QObject(&driver)
    , m_driver(driver)
    , m_next(this)
{
    m_next.setSingleShot(true);
    connect(&m_next, &QTimer::timeout, this, &StrayAddresses::look);
}

void StrayAddresses::begin(const std::vector<InterfaceAddress> &addresses, const Remove &remove)
{
    if (addresses.empty() || m_driver.config().runOn != RunOn::Master
        || m_driver.scope().sharesNetwork)
        return;
    m_addresses = addresses;
    m_prefixes.clear();
    for (const InterfaceAddress &one : addresses)
        m_prefixes.push_back(parseIpPrefix(one.address.toStdString()).value_or(IpPrefix()));
    m_remove = remove;
    if (!m_news) {
        m_news = std::make_unique<RouteSocket>(RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR);
        if (m_news->descriptor() >= 0) {
            m_newsComes
                = std::make_unique<QSocketNotifier>(m_news->descriptor(), QSocketNotifier::Read);
            connect(m_newsComes.get(), &QSocketNotifier::activated, this, &StrayAddresses::onNews);
        }
    }
    m_next.start(0);
}

void StrayAddresses::end()
{
    m_next.stop();
    m_newsComes.reset();
    m_news.reset();
    tell({});
}

void StrayAddresses::onNews()
{
    bool isOurs = false;
    while (const std::optional<RouteReply> news = m_news->next()) {
        const std::optional<AddressEntry> entry = addressIn(*news);
        isOurs = isOurs || (entry && watched(*entry) != nullptr);
    }
    if (isOurs || m_news->error() == ENOBUFS)
        look();
}

const InterfaceAddress *StrayAddresses::watched(const AddressEntry &entry) const
{
    for (std::size_t i = 0; i < m_prefixes.size(); ++i) {
        if (entry.isSameHost(m_prefixes[i]))
            return &m_addresses[i];
    }
    return nullptr;
}

StrayAddresses::Found StrayAddresses::find() const
{
    Found found;
    RouteSocket routes;
    std::vector<NetworkInterface> interfaces;
    eachInterface(routes, [&](const NetworkInterface &one) { interfaces.push_back(one); });
    eachAddress(routes, [&](const AddressEntry &entry) {
        const auto on = std::find_if(interfaces.begin(), interfaces.end(),
            [&entry](const auto &one) { return one.index == entry.interface; });
        const InterfaceAddress *address = watched(entry);
        if (on == interfaces.end() || address == nullptr)
            return;
        const QString name = QString::fromLocal8Bit(on->name.data());
        const QString text = u"%1/%2 dev %3"_s.arg(address->address.section(u'/', 0, 0))
                                 .arg(entry.prefix.length)
                                 .arg(name);
        if (name == address->interface)
            found.here += text;
        else if (on->mac) // Nobody is asked for it on a loopback, as behind a load balancer.
            found.elsewhere += text;
    });
    return found;
}

void StrayAddresses::look()
{
    const Found found = find();
    const bool isAny = !found.here.isEmpty() || !found.elsewhere.isEmpty();
    const Instant now = clusterNow();
    const bool isLeft = m_driver.isPaused() || m_driver.isAwaited();
    if (isAny && (isLeft || now - m_removedAt < Duration(kRemoveEvery))) {
        m_next.start(kRemoveEvery);
        return;
    }
    QStringList troubles;
    if (!found.here.isEmpty()) {
        m_removedAt = now;
        const QString stuck = m_remove();
        if (stuck.isEmpty())
            Q_EMIT m_driver.intruderStopped(
                u"somebody added %1 here, although only the master may have it -> removed"_s.arg(
                    joinFirstFew(found.here, u", "_s)));
        else
            troubles += stuck;
    }
    for (const QString &one : found.elsewhere)
        troubles += u"this machine is not master and has %1, so some clients reach it: run 'ip "
                    u"address del %1'"_s.arg(one);
    tell(joinFirstFew(troubles, u"; "_s));
    if (!troubles.isEmpty())
        m_next.start(kRetryEvery);
}

void StrayAddresses::tell(const QString &what)
{
    if (what != std::exchange(m_told, what))
        Q_EMIT m_driver.alarmed(u"address-conflict"_s, what);
}

} // namespace clustd::drivers
