#pragma once

#include "drivers/vip/vip_settings.h"
#include "util/interfaces.h"

#include <QString>
#include <QStringList>

#include <optional>
#include <vector>

namespace clustd::drivers {

/// The interface of a vip driver: what it has of the driver's addresses and routes, and how they
/// come and go. Each call asks the kernel anew, and waits for nothing but its own lock.
///
/// Errors: texts that say what is wrong and the remedy; empty where all is well.
class VipInterface
{
public:
    /// @param own outlives this
    explicit VipInterface(const VipSettings &own);

    /// Why nobody can be served over it: it is missing, down or without a cable.
    [[nodiscard]] QString trouble();
    /// The interface as trouble() found it.
    [[nodiscard]] const NetworkInterface &found() const { return m_found; }

    /// What it does not have as add() has left it, for people: "10.0.0.100/24", or where it has all
    /// addresses "the route to 10.2.0.0/16".
    [[nodiscard]] QStringList missing();
    /// Whether @p news is of a network that the driver has a route to.
    [[nodiscard]] bool isOfRoutes(const RouteReply &news) const;
    /// Which of them is the machine's own: nobody put it there for clustd, and it came from a DHCP
    /// server or a router, or the interface would have none without it.
    [[nodiscard]] QString machinesOwn();
    /// Which of them is in another network than the interface's own addresses, for people. That may
    /// be meant: a router may know the way.
    [[nodiscard]] QString outOfReach();
    /// It has one of @p hosts, which are addresses or names.
    [[nodiscard]] bool hasAnyOf(const QStringList &hosts);

    /// Gives it the addresses that it does not have as they are to be, and the routes.
    [[nodiscard]] QString add();
    /// Connections of this machine leave from the first address of a subnet, so ours come behind
    /// its own again, where that was away for a while.
    [[nodiscard]] QString giveWay();
    /// Takes all addresses and routes of the driver away.
    [[nodiscard]] QString remove();

private:
    [[nodiscard]] std::vector<AddressEntry> entries();
    [[nodiscard]] bool isMeant(const AddressEntry &entry) const;
    [[nodiscard]] bool isAsMeant(const AddressEntry &entry, const IpPrefix &address) const;
    [[nodiscard]] std::vector<InterfaceAddress> missingAddresses();
    [[nodiscard]] QString add(const std::vector<InterfaceAddress> &addresses);
    [[nodiscard]] std::vector<VipRoute> missingRoutes();
    [[nodiscard]] std::optional<IpPrefix> sourceOf(const IpPrefix &network) const;
    [[nodiscard]] bool isThere(const RouteReply &entry, const VipRoute &route) const;
    [[nodiscard]] QString why(int error) const;
    int changeRoute(const VipRoute &route, bool isAdded);

    const VipSettings &m_own;
    RouteSocket m_routes;
    NetworkInterface m_found;
};

} // namespace clustd::drivers
