#pragma once

#include "provisioning/join_request.h"

#include <QHostAddress>
#include <QString>
#include <QUrl>

#include <functional>

/// Chooses and verifies the address of a machine that may be behind NAT. Thread: main; the probes
/// block for a few seconds at most.
namespace clustd::provisioning {

/// Where a test connection has ended.
enum class ProbeResult {
    ThisMachine,
    AnotherMachine,
    NoAnswer,
    /// It was accepted, but a running program holds the port here, so its end cannot be observed.
    Accepted
};

/// What a machine can find out about its address. The probes run only when they are needed.
struct AddressProbes
{
    /// The address at which the inviting machine sees this one. Null if it has not said so.
    QHostAddress seenAddress;
    /// Makes the inviting machine connect to `seenAddress`. It connects to no other address.
    std::function<Result<ProbeResult>()> fromInviter;
    /// Connects from here to the address in question. Behind NAT, this needs hairpinning.
    std::function<ProbeResult()> fromHere;
};

/// Returns the option that selects @p uri, as it is typed in a shell.
[[nodiscard]] QString addressOptionFor(const QUrl &uri);

/// Whether @p host is an IP address that no interface of this machine has.
[[nodiscard]] bool isForeignAddress(const QString &host);

/// Connects to @p uri while listening on @p bindPort.
[[nodiscard]] ProbeResult probeFromHere(const QUrl &uri, quint16 bindPort);

/// Returns the real probes for @p self. @p request must outlive them.
[[nodiscard]] AddressProbes addressProbesFor(const Member &self, quint16 bindPort,
    const JoinRequest &request, const JoinRequest::Answer &answer);

/// Checks the address of `init`. Returns a note for the user, which may be empty. Errors: Usage.
[[nodiscard]] Result<QString> verifyFirstAddress(const QUrl &uri, quint16 bindPort);

/// Returns the address of a machine that joins without --address: @p local, or the address at which
/// the inviting machine sees it. Errors: Refused, and those of the request.
[[nodiscard]] Result<QUrl> chooseJoinAddress(
    const QUrl &local, bool isWitness, const AddressProbes &probes);

/// Checks the value of `join --address`. Returns a note for the user, which may be empty.
/// Errors: Usage, and those of the request.
[[nodiscard]] Result<QString> verifyJoinAddress(
    const QUrl &uri, bool isWitness, const AddressProbes &probes);

} // namespace clustd::provisioning
