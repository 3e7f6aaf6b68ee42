#pragma once

#include "drivers/contract/exclusive_resource.h"
#include "guard/fence_plan.h"
#include "yaml/section.h"

#include <QString>
#include <QStringList>

#include <optional>
#include <vector>

namespace clustd::drivers {

/// "10.0.0.100/24" of "eth0".
struct InterfaceAddress
{
    QString address;
    QString interface;

    friend bool operator==(const InterfaceAddress &, const InterfaceAddress &) = default;
};

/// The limit of readInterfaceAddresses().
inline constexpr std::size_t kAddressesMax = 16;
/// The limit for all of the master's drivers together. The guard must remove them within a fence.
inline constexpr std::size_t kFloatingAddressesMax = 256;

/// Joins the first few of @p texts and counts the rest, so that a message stays readable.
[[nodiscard]] QString joinFirstFew(const QStringList &texts, const QString &separator);

struct AddressFault
{
    QString what;
    QString remedy;
};
/// Why @p text is no address with its prefix length that can move with a service; nothing where it
/// is one.
[[nodiscard]] std::optional<AddressFault> faultOfServiceAddress(const QString &text);

/// Why @p text cannot be the name of an interface; nothing if it can.
[[nodiscard]] std::optional<AddressFault> faultOfInterfaceName(const QString &text);

/// The one that stands at @p key, or nothing after a fault there.
[[nodiscard]] std::optional<QString> readServiceAddress(
    const yaml::Section &section, const QString &key);

/// The name of an interface that stands at @p key, or nothing after a fault there. The interface
/// itself need not exist.
[[nodiscard]] std::optional<QString> readInterface(
    const yaml::Section &section, const QString &key);

/// A list of {address, interface}; faulty entries are left out.
[[nodiscard]] std::vector<InterfaceAddress> readInterfaceAddresses(
    const yaml::Section &above, const QString &key, yaml::Reading &reading);

/// Which have one owner each.
[[nodiscard]] QList<ExclusiveResource> ownedAddresses(
    const std::vector<InterfaceAddress> &addresses, const QString &key);

/// Those that their interfaces have. Where the kernel does not tell: all.
[[nodiscard]] std::vector<InterfaceAddress> addressesThere(
    const std::vector<InterfaceAddress> &addresses);
/// Takes them away now. @return what could not be removed, and why
[[nodiscard]] QStringList removeAddresses(const std::vector<InterfaceAddress> &addresses);
/// Lets the guard do it. False if it does not fit.
[[nodiscard]] bool addRemoval(
    guard::FencePlan &plan, const std::vector<InterfaceAddress> &addresses);

} // namespace clustd::drivers
