#pragma once

#include "util/instant.h"

#include <QtGlobal>

/// Every bound of docs/PROTOCOL.md, Limits: nothing that a stranger or a slow reader does may grow
/// without end.
namespace clustd::link {

inline constexpr char kSubprotocol[] = "clustd.2";

// Sizes of one message, in bytes.
inline constexpr quint64 kMessageMaxBeforeUp = 1024;
inline constexpr quint64 kMessageMaxFromMachine = 1024 * 1024;
inline constexpr quint64 kMessageMaxFromClient = 16 * 1024;
/// IV and tag of a frame, beside its ciphertext.
inline constexpr qint64 kSealedOverhead = 28;
/// Longest head of an HTTP upgrade; ours has under 300 bytes.
inline constexpr qint64 kUpgradeHeadMax = 8 * 1024;

// Bytes that wait to be taken by the kernel.
inline constexpr qint64 kQueueMaxForHeartbeats = 256 * 1024;
inline constexpr qint64 kQueueMaxToMachine = 1024 * 1024;
inline constexpr qint64 kQueueMaxToClient = 4 * 1024 * 1024;

// Connections that have not shown a right mac yet.
inline constexpr int kUnauthenticatedMax = 64;
inline constexpr int kUnauthenticatedMaxPerAddress = 8;
inline constexpr int kUnauthenticatedMaxPerMachine
    = 4; ///< Beside those, for a configured machine's address
/// Beside those, for whoever comes from this machine itself. So many that its operator has proven
/// who he is before he is displaced, however quickly others there come again.
inline constexpr int kUnauthenticatedMaxLocal = 128;
inline constexpr int kAcceptedPerTurn = 8;

// Of one client, over all its connections (see RateLimit). A socket hands over all that it has in
// one turn of the event loop, so what may come at once is also what a heartbeat may have to wait
// for.
/// Handshakes; each costs a fraction of a millisecond of the thread that decides.
inline constexpr double kClientLinksPerSecond = 50;
/// Frames of whatever kind; reading one costs tens of microseconds.
inline constexpr double kClientFramesPerSecond = 500;
inline constexpr double kClientFramesAtOnce = 100;

// All bytes of a connection, those of WebSocket's own pings, pongs and empty fragments included:
// none of them is shown to us, and each costs microseconds of the thread that decides.
/// Until the other side has proven itself. A handshake has under 600 bytes.
inline constexpr quint64 kBytesBeforeProof = 2 * kMessageMaxBeforeUp;
/// From one client, over all its connections.
inline constexpr double kClientBytesPerSecond = 64 * 1024;
inline constexpr double kClientBytesAtOnce = 2 * kMessageMaxFromClient;

/// The limit for each step of a handshake: the dialling side's upgrade, the peer's proof, and frame
/// 0. The accepting side allows it only once for the upgrade and the proof together.
inline constexpr Duration kHandshakeTime = std::chrono::seconds(3);
// Of a name with several addresses (RFC 8305).
/// A look-up may have to wait for the second of two name servers.
inline constexpr Duration kLookupTime = std::chrono::seconds(10);
/// The next address is tried beside the last one, when that has not accepted by then.
inline constexpr Duration kNextAddressAfter = std::chrono::milliseconds(250);
/// What has accepted gets so long for its answer before the next address is tried beside it.
inline constexpr Duration kNextAddressAfterAccept = std::chrono::seconds(1);

/// How long an orderly close may take before the connection is aborted.
inline constexpr Duration kCloseTime = std::chrono::milliseconds(250);
/// The time to close for a duplicate, on which the other side may still have written what it says
/// only once.
inline constexpr Duration kDuplicateTime = std::chrono::seconds(3);

/// A link between machines is stalled if a write is not acknowledged within this time, or within
/// four round trips if that is longer. It is above the 40 ms of a delayed acknowledgement.
inline constexpr Duration kStallTimeMin = std::chrono::milliseconds(90);
/// While a link is stalled, a fresh connection is tried this often beside it.
inline constexpr std::chrono::milliseconds kFastRedialInterval{50};

inline constexpr Duration kRedialMin = std::chrono::milliseconds(100);
inline constexpr Duration kRedialMax = std::chrono::seconds(5);
/// A link that was up for so long starts the backoff anew.
inline constexpr Duration kRedialSettled = std::chrono::seconds(10);

inline constexpr Duration kClientPingInterval = std::chrono::seconds(5);
inline constexpr Duration kClientSilence = std::chrono::seconds(15);

} // namespace clustd::link
