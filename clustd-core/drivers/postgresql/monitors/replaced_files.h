#pragma once

#include "drivers/postgresql/config/postgresql_settings.h"

namespace clustd::drivers {

/// The files of a running PostgreSQL server that an upgrade has replaced on disk.
enum class ReplacedFiles { None, Libraries, Program };

/// Returns None if no server runs in @p dataDirectory. Thread: any.
[[nodiscard]] ReplacedFiles findReplacedFiles(
    const QString &dataDirectory, const std::optional<Account> &serverAccount);

} // namespace clustd::drivers
