#pragma once

#include "util/process_stat.h"

#include <QString>

#include <vector>

/// Identifies the children of a PostgreSQL server by their process titles. Unlike SQL, that also
/// works during a crash recovery and a shutdown. The titles are never translated. Thread: any.
namespace clustd::drivers {

enum class ServerProcessKind {
    Other,
    Startup, ///< Replays WAL.
    Checkpointer,
    BackgroundWriter,
    SlotSyncWorker,
    ClientSession,
    BaseBackupSender,
    ClusterWalSender, ///< Serves the database user `clustd`.
    ThirdPartyWalSender
};

struct ServerProcess
{
    ServerProcessKind kind = ServerProcessKind::Other;
    Process process = {};

    [[nodiscard]] bool isConnection() const { return kind >= ServerProcessKind::ClientSession; }
};

/// @param title for example "postgres: 15/main: walsender barman 10.0.0.9(4711) streaming 0/30148"
[[nodiscard]] ServerProcessKind classifyServerProcess(const QString &title);
[[nodiscard]] std::vector<ServerProcess> readServerProcesses(pid_t server);
/// Returns how often the process has begun to wait, as for a disk. Unlike /proc/PID/io, that needs
/// no CAP_SYS_PTRACE, and also advances during an fsync.
[[nodiscard]] quint64 readWaitCount(pid_t pid);

} // namespace clustd::drivers
