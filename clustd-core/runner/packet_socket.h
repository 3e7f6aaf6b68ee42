#pragma once

#include "util/descriptor.h"
#include "util/instant.h"

#include <QByteArray>
#include <QObject>
#include <QSocketNotifier>

#include <optional>
#include <utility>

namespace clustd::runner {

/// One end of a pair of SOCK_SEQPACKET sockets: each packet arrives whole, in order, and also after
/// its writer has died.
///
/// Thread: the one that made it, with an event loop. Owner: whoever made it.
/// Errors: the other side is gone, or does not read what would fill some hundred packets: lost(),
/// once, from the event loop.
class PacketSocket : public QObject
{
    Q_OBJECT
public:
    static constexpr qsizetype kBytesMax = 1024 * 1024; ///< Of one packet
    /// Then signals and timers have their turn: the other side may never pause.
    static constexpr int kPacketsPerTurn = 64;

    explicit PacketSocket(Descriptor end, QObject *parent = nullptr);

    /// Two ends, closed by exec. Errors: closed ones, with errno.
    [[nodiscard]] static std::pair<Descriptor, Descriptor> makePair();

    /// Never blocks. False: the packet is lost, and so is the other side.
    bool send(const QByteArray &packet);
    /// Since when the other side has not been seen to have read all; kNever: it has.
    [[nodiscard]] Instant unreadSince() const;
    /// What has come and was not told yet. Nothing: there is none now, or none will come.
    [[nodiscard]] std::optional<QByteArray> receive();
    /// Waits for the first packet on what is no PacketSocket yet.
    [[nodiscard]] static std::optional<QByteArray> receiveFirst(
        const Descriptor &end, int milliseconds);

Q_SIGNALS:
    void received(const QByteArray &packet);
    void lost();

private:
    void onReadable();
    void noteLost();

    Descriptor m_end;
    QByteArray m_buffer;
    QSocketNotifier m_notifier;
    Instant m_unreadSince{}; ///< Unless all is read
    bool m_isLost = false;
};

} // namespace clustd::runner
