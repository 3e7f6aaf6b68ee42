#pragma once

#include "guard/cgroup_kill.h"

#include <QByteArray>
#include <QList>
#include <QString>

#include <sys/types.h>

/// The control group (version 2) of a unit or a driver, without asking systemd. Thread: any.
namespace clustd::drivers {

/// The directory of "/system.slice/nginx.service"; empty where the machine has no such tree.
[[nodiscard]] QByteArray controlGroupDirectory(const QString &controlGroup);

/// SIGKILL to all of its processes, and of those below it. Does not wait.
void killControlGroup(const QByteArray &directory, guard::SparedCleanUp spared = {});

/// To each of its processes, and of those below it, that lives now.
void signalControlGroup(const QByteArray &directory, int signal);

/// The processes in the group itself, without those of the groups below it.
[[nodiscard]] QList<pid_t> controlGroupMembers(const QByteArray &directory);

/// Returns @p directory, followed by the directories of all groups below it.
[[nodiscard]] QList<QByteArray> controlGroupSubtree(const QByteArray &directory);

/// Whether a process lives in it or below.
[[nodiscard]] bool isControlGroupUsed(const QByteArray &directory);

} // namespace clustd::drivers
