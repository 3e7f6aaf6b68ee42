#include "runner/packets.h"

namespace clustd::runner {

template QByteArray pack(FromDaemon message);
template QByteArray pack(FromRunner message);
template std::optional<FromDaemon> unpack(const QByteArray &bytes);
template std::optional<FromRunner> unpack(const QByteArray &bytes);

} // namespace clustd::runner
