#pragma once

#include "drivers/contract/interface_address.h"
#include "drivers/contract/network_watch.h"
#include "util/instant.h"
#include "util/interfaces.h"

#include <QObject>
#include <QTimer>

#include <functional>
#include <optional>
#include <vector>

namespace clustd::drivers {

class Driver;

/// Removes virtual IPs from a machine that is not master, for example after someone has added one
/// by hand. Each removal is reported through the driver.
///
/// A virtual IP is removed only from its configured interface. The alarm `address-conflict` is
/// raised if the removal fails, or if the IP is on any other interface that has a MAC address.
///
/// Nothing is removed while the driver is paused, because an operator may be at work.
///
/// Thread: the driver's thread. Owner: the driver, as QObject parent.
class StrayAddresses : public QObject
{
    Q_OBJECT
public:
    /// Removes the addresses. Returns why that failed, or an empty string on success.
    using RemoveAddressesCallback = std::function<QString()>;

    explicit StrayAddresses(Driver &driver);

    /// Starts watching for @p addresses. Does nothing if several cluster members run on this host,
    /// as in tests and demos (ProcessScope::sharesNetwork). The addresses may then belong to
    /// another member.
    /// @param chooseAgain is called if an address is on another interface. It returns true if it
    /// has called begin() with another interface.
    void begin(const std::vector<InterfaceAddress> &addresses,
        const RemoveAddressesCallback &remove, const std::function<bool()> &chooseAgain = {});
    void end();
    [[nodiscard]] bool isWatching() const { return m_networkWatch.has_value(); }

private:
    struct FoundAddresses
    {
        /// The virtual IPs that were found on the interface that the configuration names.
        QStringList ipsOnConfiguredInterface;
        /// The virtual IPs that were found on other interfaces, such as "10.0.0.100/24 dev eth1".
        QStringList ipsOnOtherInterfaces;
    };

    void checkAddresses();
    [[nodiscard]] FoundAddresses scanInterfaces() const;
    [[nodiscard]] const InterfaceAddress *findWatchedAddress(const AddressEntry &entry) const;
    void setAlarm(const QString &what);

    Driver &m_driver;
    std::vector<InterfaceAddress> m_watchedAddresses;
    std::vector<IpPrefix> m_watchedPrefixes; ///< The parsed form of m_watchedAddresses.
    RemoveAddressesCallback m_removeAddresses;
    std::function<bool()> m_chooseAgain;
    std::optional<NetworkWatch> m_networkWatch;
    Instant m_lastRemovalAt{};
    QString m_alarmText; ///< The text of the raised alarm; empty if there is none.
    QTimer m_checkTimer;
};

} // namespace clustd::drivers
