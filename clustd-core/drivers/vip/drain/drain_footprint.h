#pragma once

#include "drivers/vip/clients/tcp_connection.h"
#include "util/descriptor.h"

#include <QDeadlineTimer>
#include <QString>

#include <optional>

namespace clustd::drivers {

/// What one drain has in this machine's kernel: nftables tables, and addresses on `lo`. The
/// destructor removes both.
///
/// A random number marks them. It ends the tables' name, and is the addresses' metric. An abstract
/// Unix socket with the tables' name shows that their owner is alive, so any process can remove
/// what a killed clustd has left, and never touches the drain of another instance.
///
/// Thread: any that may block. Errors: texts that say what has failed; empty on success.
class DrainFootprint
{
public:
    DrainFootprint();
    ~DrainFootprint();
    Q_DISABLE_COPY_MOVE(DrainFootprint)

    /// Removes the footprints of all drains in this network namespace whose process has ended.
    static void removeLeftovers();

    [[nodiscard]] QString tableName() const;
    /// Runs `nft`, and kills it at @p deadline.
    [[nodiscard]] QString load(const QString &rules, QDeadlineTimer deadline) const;
    /// Returns the packets of a counter, or nothing if the table has gone.
    /// @param family NFPROTO_INET or NFPROTO_NETDEV
    [[nodiscard]] std::optional<std::uint64_t> readCounter(
        std::uint8_t family, const char *name) const;

    /// Adds @p addresses to `lo`, or renews them. The kernel removes them after kKeptLifetime.
    [[nodiscard]] QString keep(const std::vector<IpAddress> &addresses);
    static constexpr std::chrono::seconds kKeptLifetime{3};

private:
    std::uint32_t m_number;
    Descriptor m_lock;
    bool m_isKeeping = false;
};

} // namespace clustd::drivers
