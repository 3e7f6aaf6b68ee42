#pragma once

#include "drivers/vip/vip_settings.h"
#include "util/interfaces.h"

#include <QString>
#include <QStringList>

#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace clustd::drivers {

/// The interface of a vip driver: what it has of the driver's addresses and routes, and how they
/// come and go. Each call asks the kernel anew, and waits for nothing but its own lock.
///
/// Errors: texts that say what is wrong and the remedy; empty where all is well.
class VipInterface
{
public:
    /// Marks addresses and routes as clustd's (IFA_PROTO, rtm_protocol). None of
    /// /etc/iproute2/rt_protos.
    static constexpr std::uint8_t kOrigin = 99;

    explicit VipInterface(const VipSettings &own);

    [[nodiscard]] const VipSettings &settings() const { return m_own; }
    /// Changes nothing on the interface.
    void setSettings(const VipSettings &own);
    /// Those of the addresses that @p other does not have with any prefix length.
    [[nodiscard]] std::vector<InterfaceAddress> addressesNotIn(const VipInterface &other) const;

    /// Why nobody can be served over it: it is missing, down or without a cable.
    [[nodiscard]] QString trouble();
    /// Describes the first tracked interface that is missing, down or without a carrier.
    [[nodiscard]] QString trackedTrouble();
    /// The interface as trouble() found it.
    [[nodiscard]] const NetworkInterface &found() const { return m_found; }

    /// What it does not have as add() has left it, for people: "10.0.0.100/24", or where it has all
    /// addresses "the route to 10.2.0.0/16".
    [[nodiscard]] QStringList missing();
    /// Whether a change of @p entry can concern missing() or giveWay().
    [[nodiscard]] bool isAffectedBy(const AddressEntry &entry) const;
    /// Whether @p news is of a network that the driver has a route to.
    [[nodiscard]] bool isOfRoutes(const RouteReply &news) const;
    /// Which of them is the machine's own: nobody put it there for clustd, and it came from a DHCP
    /// server or a router, or the interface would have none without it (unless
    /// VipSettings::mayBeOnlyAddress).
    [[nodiscard]] QString machinesOwn() { return machinesOwn(m_own.addresses); }
    /// Like machinesOwn(), but considers only the addresses in @p among.
    [[nodiscard]] QString machinesOwn(const std::vector<InterfaceAddress> &among);
    /// Which of them is in another network than the interface's own addresses, for people. That may
    /// be meant: a router may know the way.
    [[nodiscard]] QString outOfReach();
    /// It has one of @p hosts, which are addresses or names.
    [[nodiscard]] bool hasAnyOf(const QStringList &hosts);

    /// Gives it the addresses that it does not have as they are to be, and the routes.
    [[nodiscard]] QString add();
    /// The same, but routes that are in place are not set again.
    [[nodiscard]] QString addMissing();
    /// Connections of this machine leave from the first address of a subnet, so ours come behind
    /// its own again, where that was away for a while.
    [[nodiscard]] QString giveWay();
    /// Takes all addresses and routes of the driver away.
    [[nodiscard]] QString remove();
    /// Removes the addresses and routes that @p next does not have in the same form.
    [[nodiscard]] QString removeExcept(const VipInterface &next);

private:
    using Host = std::pair<bool, decltype(IpPrefix::bytes)>; ///< With IpPrefix::isV6

    [[nodiscard]] QString troubleOf(const QString &name, NetworkInterface &found);
    [[nodiscard]] std::vector<AddressEntry> entries();
    [[nodiscard]] bool isMeant(const AddressEntry &entry) const;
    [[nodiscard]] std::uint8_t scopeOfV4() const;
    [[nodiscard]] bool isAsMeant(const AddressEntry &entry, const IpPrefix &address) const;
    [[nodiscard]] std::vector<InterfaceAddress> missingAddresses();
    [[nodiscard]] QString add(const std::vector<InterfaceAddress> &addresses);
    [[nodiscard]] QString setRoutes(const std::vector<VipRoute> &routes);
    [[nodiscard]] std::vector<VipRoute> missingRoutes();
    [[nodiscard]] std::optional<IpPrefix> sourceOf(const IpPrefix &network) const;
    [[nodiscard]] bool isThere(const RouteReply &entry, const VipRoute &route) const;
    [[nodiscard]] QString why(int error) const;
    int changeRoute(const VipRoute &route, bool isAdded);

    VipSettings m_own;
    std::set<Host> m_hosts; ///< Of m_own.addresses
    RouteSocket m_routes;
    NetworkInterface m_found;
    bool m_isAnyFirst = false; ///< giveWay() has last found an address that leads its subnet.
};

} // namespace clustd::drivers
