#pragma once

#include "drivers/contract/interface_address.h"
#include "util/instant.h"
#include "util/interfaces.h"
#include "util/route_socket.h"

#include <QObject>
#include <QSocketNotifier>
#include <QTimer>

#include <functional>
#include <memory>
#include <vector>

namespace clustd::drivers {

class Driver;

/// Addresses that only the master may have, on a machine that is not: whoever adds one there, by
/// hand or by an old network configuration, sees it removed, and that is intruderStopped(). What
/// cannot be removed, or is on another interface where the neighbours find it too, is the alarm
/// `address-conflict`. While the driver is paused they stay: somebody works there by hand.
///
/// Thread: the driver's. Owner: the driver, as QObject parent.
class StrayAddresses : public QObject
{
    Q_OBJECT
public:
    /// @return why they stay; empty: they are gone
    using Remove = std::function<QString()>;

    explicit StrayAddresses(Driver &driver);

    /// From now on @p addresses must not be here. Not where other machines of the cluster share
    /// this one's network (ProcessScope::sharesNetwork): they may be theirs.
    void begin(const std::vector<InterfaceAddress> &addresses, const Remove &remove);
    void end();
    [[nodiscard]] bool isWatching() const { return m_netlink != nullptr; }

private:
    struct FoundAddresses
    {
        QStringList onConfiguredInterface; ///< Where the file has them
        QStringList onOtherInterfaces; ///< "10.0.0.100/24 dev eth1"
    };

    void handleNetlinkMessages();
    void checkAddresses();
    [[nodiscard]] FoundAddresses find() const;
    [[nodiscard]] const InterfaceAddress *findWatched(const AddressEntry &entry) const;
    void setAlarm(const QString &what);

    Driver &m_driver;
    std::vector<InterfaceAddress> m_addresses;
    std::vector<IpPrefix> m_prefixes; ///< m_addresses, parsed
    Remove m_remove;
    std::unique_ptr<RouteSocket> m_netlink;
    std::unique_ptr<QSocketNotifier> m_netlinkNotifier;
    Instant m_removedAt{};
    QString m_alarmText; ///< The alarm
    QTimer m_checkTimer;
};

} // namespace clustd::drivers
