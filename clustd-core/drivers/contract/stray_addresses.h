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
    [[nodiscard]] bool isWatching() const { return m_news != nullptr; }

private:
    struct Found
    {
        QStringList here; ///< Where the file has them
        QStringList elsewhere; ///< "10.0.0.100/24 dev eth1"
    };

    void onNews();
    void look();
    [[nodiscard]] Found find() const;
    [[nodiscard]] const InterfaceAddress *watched(const AddressEntry &entry) const;
    void tell(const QString &what);

    Driver &m_driver;
    std::vector<InterfaceAddress> m_addresses;
    std::vector<IpPrefix> m_prefixes; ///< m_addresses, parsed
    Remove m_remove;
    std::unique_ptr<RouteSocket> m_news;
    std::unique_ptr<QSocketNotifier> m_newsComes;
    Instant m_removedAt{};
    QString m_told; ///< The alarm
    QTimer m_next;
};

} // namespace clustd::drivers
