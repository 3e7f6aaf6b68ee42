#include "provisioning/own_address.h"

#include "config/host.h"
#include "control/access.h"
#include "control/control_client.h"
#include "provisioning/neighbours.h"

#include <QHostInfo>
#include <QTcpServer>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Listens on @p bindPort during @p connect, which returns whether its connection was accepted.
Result<ProbeResult> observeProbe(quint16 bindPort, const std::function<Result<bool>()> &connect)
{
    // The last packet of the TCP handshake may have to be sent again.
    constexpr int kArrivalTimeoutMs = 1500;
    QTcpServer listener;
    listener.listen(QHostAddress::Any, bindPort);
    const Result<bool> isAccepted = connect();
    if (!isAccepted)
        return fail(isAccepted.error());
    if (!*isAccepted)
        return ProbeResult::NoAnswer;
    if (!listener.isListening())
        return ProbeResult::Accepted;
    return listener.hasPendingConnections() || listener.waitForNewConnection(kArrivalTimeoutMs)
        ? ProbeResult::ThisMachine
        : ProbeResult::AnotherMachine;
}

QUrl withSeenAddress(QUrl uri, const AddressProbes &probes)
{
    uri.setHost(probes.seenAddress.toString());
    return uri;
}

QString portForwardingRemedy(const QUrl &uri)
{
    return u"open TCP port %1 of %2 and forward it to this machine"_s.arg(
        QString::number(uri.port()), uri.host());
}

/// The remedy for an address that does not lead to this machine.
QString wrongAddressRemedy(const QUrl &uri, const AddressProbes &probes)
{
    if (probes.seenAddress == QHostAddress(uri.host()))
        return portForwardingRemedy(uri) + u", or give another port with --address ADDRESS:PORT"_s;
    return u"the inviting machine sees this one at %1, so use %2, or a host name that resolves to "
           u"this machine"_s.arg(
               probes.seenAddress.toString(), addressOptionFor(withSeenAddress(uri, probes)));
}

} // namespace

QString addressOptionFor(const QUrl &uri)
{
    const QString text = uri.port() == control::kUsualPort && !uri.host().contains(u':')
        ? uri.host()
        : uri.authority();
    return (text.contains(u'[') ? u"--address '%1'"_s : u"--address %1"_s).arg(text);
}

bool isForeignAddress(const QString &host)
{
    const QHostAddress address(host);
    return !address.isNull() && !address.isLoopback()
        && !config::Host::ofThisMachine().hasAddress(host);
}

ProbeResult probeFromHere(const QUrl &uri, quint16 bindPort)
{
    return *observeProbe(bindPort, [&uri] { return isListening(uri.host(), uri.port()); });
}

AddressProbes addressProbesFor(const Member &self, quint16 bindPort, const JoinRequest &request,
    const JoinRequest::Answer &answer)
{
    const auto askInviter = [self, &request, seen = answer.seenAddress]() -> Result<bool> {
        const auto reply = request.ask(self.id, {quint16(self.uri.port())});
        if (!reply)
            return fail(control::toError(reply.error(), request.inviter().toString()));
        // A NAT with a pool of addresses may have given this request another one.
        return reply->closed.isEmpty() && reply->seenAddress == seen;
    };
    return {answer.seenAddress, [=] { return observeProbe(bindPort, askInviter); },
        [=] { return probeFromHere(self.uri, bindPort); }};
}

Result<QString> verifyFirstAddress(const QUrl &uri, quint16 bindPort)
{
    if (!isForeignAddress(uri.host()))
        return QString();
    const QHostAddress address(uri.host());
    const ProbeResult result
        = address.isGlobal() ? probeFromHere(uri, bindPort) : ProbeResult::NoAnswer;
    // The outer address of a NAT is not in the inner subnet, so such an address is a mistake.
    const bool isPlausible = address.isGlobal() && !isInLocalSubnet(address);
    const bool isTaken = result == ProbeResult::AnotherMachine;
    if (isTaken || (!isPlausible && result != ProbeResult::ThisMachine))
        return fail(ErrorCode::Usage, u"--address"_s,
            u"%1 is not an address of this machine (%2)%3"_s.arg(uri.host(),
                config::Host::ofThisMachine().text(),
                isTaken ? u", and leads to another machine"_s : QString()),
            u"use one of these addresses or, behind NAT, this machine's public address"_s);
    return u"%1 is not a local address, so clustd assumes NAT. Its TCP port %2 must lead to this "
           u"machine"_s.arg(uri.host(), QString::number(uri.port()));
}

Result<QUrl> chooseJoinAddress(const QUrl &local, bool isWitness, const AddressProbes &probes)
{
    if (!isForeignAddress(probes.seenAddress.toString()))
        return local;
    QUrl seen = withSeenAddress(local, probes);
    const Result<ProbeResult> result = probes.fromInviter();
    if (!result)
        return fail(result.error());
    if (*result == ProbeResult::ThisMachine)
        return seen;
    if (isWitness)
        return local;
    const bool isPortInUse = *result == ProbeResult::Accepted;
    return fail(ErrorCode::Refused, u"join"_s,
        u"the inviting machine sees this one at %1 (NAT), but %2 %3"_s.arg(seen.host(),
            seen.authority(),
            isPortInUse ? u"cannot be tested while that port is in use here"_s
                : *result == ProbeResult::NoAnswer ? u"does not answer"_s
                                                   : u"leads to another machine"_s),
        u"%1, then run the join command again with %2. If all machines can reach the local "
        u"address, use %3. With --witness, no open port is needed"_s.arg(
            isPortInUse ? u"check that address"_s : portForwardingRemedy(seen),
            addressOptionFor(seen), addressOptionFor(local)));
}

Result<QString> verifyJoinAddress(const QUrl &uri, bool isWitness, const AddressProbes &probes)
{
    const QString host = uri.host();
    const bool isHostName = QHostAddress(host).isNull();
    if (!isHostName && !isForeignAddress(host)) {
        if (isWitness || !isForeignAddress(probes.seenAddress.toString()))
            return QString();
        return u"warning: the inviting machine sees this one at %1 (NAT). Unless all machines can "
               u"reach %2, use %3"_s.arg(probes.seenAddress.toString(), host,
                   addressOptionFor(withSeenAddress(uri, probes)));
    }
    const QList<QHostAddress> addresses
        = isHostName ? QHostInfo::fromName(host).addresses() : QList{QHostAddress(host)};
    const bool isSeen = addresses.contains(probes.seenAddress);
    const Result<ProbeResult> result
        = isSeen ? probes.fromInviter() : Result<ProbeResult>(probes.fromHere());
    if (!result)
        return fail(result.error());
    if (*result == ProbeResult::ThisMachine)
        return isHostName
            ? QString()
            : u"%1 is not a local address, but it leads to this machine (NAT)"_s.arg(host);
    if (*result == ProbeResult::AnotherMachine)
        return fail(ErrorCode::Usage, u"--address"_s,
            uri.authority() + u" leads to another machine"_s, wrongAddressRemedy(uri, probes));
    // A name may resolve differently on the other machines, and a witness needs no open port.
    if (isHostName || (isSeen && (isWitness || *result == ProbeResult::Accepted)))
        return u"warning: clustd could not verify that %1 leads to this machine"_s.arg(
            uri.authority());
    return fail(ErrorCode::Usage, u"--address"_s,
        u"%1 is not an address of this machine, and a test connection to its port %2 did not "
        u"arrive here"_s.arg(host, QString::number(uri.port())),
        wrongAddressRemedy(uri, probes));
}

} // namespace clustd::provisioning
