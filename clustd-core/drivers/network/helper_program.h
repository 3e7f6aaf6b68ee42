#pragma once

#include "drivers/contract/finding.h"
#include "drivers/processes/child_process.h"

#include <optional>

/// The programs that speak to a network in a driver's place (curl, dig, nsupdate).
///
/// What others answer is read by a process that can do nothing: where clustd is root it runs as a
/// user to whom nothing belongs, else as clustd's own, in any case without a way to more rights. It
/// gets what it needs to know, secrets too, on its standard input.
namespace clustd::drivers {

/// User and group numbers that nothing on a Debian machine has (Debian Policy 9.2.2: reserved).
inline constexpr uid_t kHelperUser = 65527;

/// Whether this process can start helpers as kHelperUser.
[[nodiscard]] bool isHelperUserToBeHad();

/// That of helpers; nothing where they cannot have one of their own.
[[nodiscard]] std::optional<Account> helperAccount();

/// @p argv as a helper, without input and output yet. @param mark by which whoever needs it finds
/// its processes: the value of DriverProcesses::kMarkName
[[nodiscard]] ChildSpec helperSpec(const QByteArray &mark, const QStringList &argv);

/// For `clustd doctor`. @param package Debian's that has it
[[nodiscard]] Finding examineHelper(
    const QString &driver, const QString &program, const QString &package);

} // namespace clustd::drivers
