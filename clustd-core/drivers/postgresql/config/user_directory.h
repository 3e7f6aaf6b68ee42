#pragma once

#include "drivers/processes/account.h"

#include <QString>

#include <optional>

#include <sys/types.h>

namespace clustd::drivers {

/// Creates a directory for @p owner with the permissions @p mode, unless @p path exists. Root's
/// privileges are used only if no other user controls the parent. Returns whether the directory
/// then exists. Thread: any.
[[nodiscard]] bool createDirectoryForUser(
    const QString &path, const std::optional<Account> &owner, mode_t mode);

} // namespace clustd::drivers
