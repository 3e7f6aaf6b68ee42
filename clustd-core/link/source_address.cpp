#include "link/source_address.h"

#include "util/descriptor.h"
#include "util/interfaces.h"

#include <QtEndian>

#include <algorithm>
#include <cstring>

#include <netinet/in.h>
#include <sys/socket.h>

namespace clustd::link {
namespace {

template <typename SocketAddress> QHostAddress sourceAfterConnect(int family, SocketAddress address)
{
    const Descriptor udp(::socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    auto *generic = reinterpret_cast<sockaddr *>(&address);
    socklen_t size = sizeof address;
    if (::connect(udp.get(), generic, size) != 0 || ::getsockname(udp.get(), generic, &size) != 0)
        return {};
    return QHostAddress(generic);
}

std::vector<SourceCandidate> usableLocalAddresses()
{
    std::vector<SourceCandidate> local;
    RouteSocket routes;
    eachAddress(routes, [&local](const AddressEntry &entry) {
        if (entry.scope >= RT_SCOPE_LINK
            || (entry.flags & (IFA_F_TENTATIVE | IFA_F_DEPRECATED)) != 0)
            return;
        const auto *bytes = entry.prefix.bytes.data();
        local.push_back(
            {entry.prefix.isV6 ? QHostAddress(bytes) : QHostAddress(qFromBigEndian<quint32>(bytes)),
                entry.prefix.length});
    });
    return local;
}

} // namespace

QHostAddress kernelSourceAddress(const QHostAddress &destination)
{
    constexpr quint16 kDiscardPort = 9;
    if (destination.protocol() == QAbstractSocket::IPv4Protocol) {
        sockaddr_in to = {};
        to.sin_family = AF_INET;
        to.sin_port = htons(kDiscardPort);
        to.sin_addr.s_addr = htonl(destination.toIPv4Address());
        return sourceAfterConnect(AF_INET, to);
    }
    sockaddr_in6 to = {};
    to.sin6_family = AF_INET6;
    to.sin6_port = htons(kDiscardPort);
    std::memcpy(&to.sin6_addr, destination.toIPv6Address().c, sizeof to.sin6_addr);
    return sourceAfterConnect(AF_INET6, to);
}

bool SourcePolicy::isVirtualIp(const QHostAddress &address) const
{
    return std::ranges::find(virtualIps, address) != virtualIps.end();
}

QHostAddress SourcePolicy::sourceFor(const QHostAddress &destination) const
{
    if (!destination.isGlobal() || (ownAddress.isNull() && virtualIps.empty()))
        return {};
    const QHostAddress choice = kernelSourceAddress(destination);
    if (choice.isNull() || choice == ownAddress || (ownAddress.isNull() && !isVirtualIp(choice)))
        return {};
    return replacementFor(choice, usableLocalAddresses(), destination);
}

QHostAddress SourcePolicy::replacementFor(const QHostAddress &kernelChoice,
    const std::vector<SourceCandidate> &local, const QHostAddress &destination) const
{
    const bool mustReplace = isVirtualIp(kernelChoice);
    QHostAddress replacement;
    for (const auto &[address, prefixLength] : local) {
        const bool isSameNetwork = kernelChoice.isInSubnet(address, prefixLength)
            || (mustReplace && destination.isInSubnet(address, prefixLength));
        if (!isSameNetwork || isVirtualIp(address))
            continue;
        if (address == ownAddress)
            return address;
        if (mustReplace && replacement.isNull())
            replacement = address;
    }
    return replacement;
}

} // namespace clustd::link
