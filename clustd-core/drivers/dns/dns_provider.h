#pragma once

#include "drivers/dns/dns_record.h"
#include "drivers/network/network_task.h"
#include "util/instant.h"

#include <expected>
#include <functional>
#include <optional>

namespace clustd::drivers {

/// Why a server of names did not do what it was asked for.
struct DnsTrouble
{
    QString why; ///< With a remedy where there is one; never a secret
    bool isPassing = false; ///< Another try may help
    Duration pause{}; ///< Asked for
    bool isCrossed = false; ///< The records are not as they were read
};

/// Whoever keeps the records. One task at a time.
class DnsProvider
{
public:
    using Found = std::expected<DnsRecords, DnsTrouble>;
    using Written = std::function<void(const std::optional<DnsTrouble> &)>;

    DnsProvider() = default;
    DnsProvider(const DnsProvider &) = delete;
    DnsProvider &operator=(const DnsProvider &) = delete;
    virtual ~DnsProvider() = default;

    /// To where the name points now.
    virtual void read(NetworkTask &task, std::function<void(const Found &)> then) = 0;
    /// Makes @p wanted of @p found, which read() has just said. Whoever changes something asks
    /// Activation::isLeaseHeld() before.
    virtual void write(
        NetworkTask &task, const DnsRecords &found, const DnsRecords &wanted, Written then)
        = 0;
    /// Tests the permission to write, if the provider allows that without a change.
    virtual void testWrite(NetworkTask & /*task*/, const Written &then) { then(std::nullopt); }
};

/// What to say where the lease has run out before a change.
[[nodiscard]] DnsTrouble leaseIsOver();

} // namespace clustd::drivers
