#pragma once

#include "control/control_api.h"
#include "runner/messages.h"

#include <QByteArrayList>

#include <optional>
#include <vector>

/// Adds fields to the runner's messages without a new kProtocolVersion.
///
/// A daemon rejects a packet with extra bytes, but ignores a packet of an unknown kind. The
/// optional fields therefore precede their message in a packet of their own, as a CBOR map.
/// Earlier releases read and write the same data inside the message's texts. Thread: any.
namespace clustd::runner {

struct OptionalFields
{
    std::vector<control::AlarmMessage> alarms; ///< In the order in which the message has them.
    std::vector<control::DriverReports> reports; ///< One for each row, or none if all are empty.

    [[nodiscard]] static constexpr auto fields()
    {
        return fieldList(control::Field("alarms", &OptionalFields::alarms),
            control::Field("reports", &OptionalFields::reports));
    }
};

/// Returns the packets of @p message, in the order in which they must be sent.
[[nodiscard]] QByteArrayList packWithOptionalFields(FromRunner message);

/// Reads the packets of one runner, which may be of an earlier release.
class RunnerPacketReader
{
public:
    /// Returns nothing if @p packet is invalid, or holds the fields of the next message.
    [[nodiscard]] std::optional<FromRunner> read(const QByteArray &packet);

private:
    OptionalFields m_pending;
};

} // namespace clustd::runner
