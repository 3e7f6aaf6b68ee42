#pragma once

#include "program.h"

#include <QByteArray>

namespace clustd::manual {

/// What the shells load to complete the command line of @p program.
[[nodiscard]] QByteArray bashCompletion(const Program &program);
[[nodiscard]] QByteArray zshCompletion(const Program &program);
[[nodiscard]] QByteArray fishCompletion(const Program &program);

/// Prints one name a line; nothing where no daemon answers at once or no configuration can be read.
inline constexpr const char *kPrintMachines
    = "timeout 2 clustd status 2>/dev/null | awk '/^MACHINE /{row=1; next} !NF{row=0} row{print "
      "$1}'";
inline constexpr const char *kPrintDrivers
    = "timeout 2 clustd check --file-only 2>/dev/null | sed -n 's/^driver  *\\([^,]*\\),.*/\\1/p'";

inline constexpr const char *kPrintInstances = "ls /etc/clustd 2>/dev/null | sed -n 's/\\.yml$//p'";

/// @p text as one word of any of these shells, whatever stands in it.
[[nodiscard]] QByteArray singleQuoted(const QString &text);

} // namespace clustd::manual
