// What the daemon says to the runner, which reads it as root: does a daemon that somebody has taken
// over say anything but messages?
//
// Input: a packet.

#include "fuzz/fuzz.h"
#include "runner/packets.h"

using namespace clustd;
using namespace clustd::fuzz;

int LLVMFuzzerTestOneInput(const std::uint8_t *data, std::size_t size)
{
    const auto message = runner::unpack<runner::FromDaemon>(toByteArray({data, size}));
    if (!message)
        return 0;
    const QByteArray written = runner::pack(*message);
    const auto again = runner::unpack<runner::FromDaemon>(written);
    FUZZ_PROMISE(again && again->index() == message->index());
    FUZZ_PROMISE(runner::pack(*again) == written);
    // Unlike a row of the runner, a command cannot have an appended field.
    FUZZ_PROMISE(!runner::unpack<runner::FromDaemon>(written + '\0'));
    return 0;
}
