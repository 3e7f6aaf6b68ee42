#include "drivers/postgresql/server/server_processes.h"

#include "util/read_file.h"

#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

ServerProcessKind classifyServerProcess(const QString &title)
{
    using Kind = ServerProcessKind;
    // Connections come first, because a database user may be named like a background process.
    static const QRegularExpression client(u" (\\[local\\]|\\S+\\(\\d+\\))( |$)"_s);
    if (const QRegularExpressionMatch match = client.match(title); match.hasMatch()) {
        const QString activity = title.mid(match.capturedEnd());
        if (!title.contains(u": walsender "))
            return Kind::ClientSession;
        if (activity.startsWith(u"sending backup") || activity.startsWith(u"BASE_BACKUP"))
            return Kind::BaseBackupSender;
        return title.contains(u": walsender clustd ") ? Kind::ClusterWalSender
                                                      : Kind::ThirdPartyWalSender;
    }
    // The first alternative consumes the title of a worker, which ends with a database's name.
    static const QRegularExpression background(
        u": (autovacuum worker|startup|checkpointer|background writer|slotsync worker)( |$)"_s);
    const QString name = background.match(title).captured(1);
    if (name == u"startup")
        return Kind::Startup;
    if (name == u"checkpointer")
        return Kind::Checkpointer;
    if (name == u"background writer")
        return Kind::BackgroundWriter;
    return name == u"slotsync worker" ? Kind::SlotSyncWorker : Kind::Other;
}

std::vector<ServerProcess> readServerProcesses(pid_t server)
{
    std::vector<ServerProcess> children;
    for (const pid_t pid : childrenOf(server)) {
        const QString title = QString::fromUtf8(readProcFile(pid, "cmdline").replace('\0', ' '));
        if (const std::optional<Process> child = readProcess(pid); child && !child->isDead())
            children.push_back({classifyServerProcess(title), *child});
    }
    return children;
}

quint64 readWaitCount(pid_t pid)
{
    static const QRegularExpression line(u"\\nvoluntary_ctxt_switches:\\s*(\\d+)"_s);
    return line.match(QString::fromLatin1(readProcFile(pid, "status"))).captured(1).toULongLong();
}

} // namespace clustd::drivers
