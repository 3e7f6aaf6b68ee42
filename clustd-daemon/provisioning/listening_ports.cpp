#include "provisioning/listening_ports.h"

#include "provisioning/programs.h"

#include <QDir>
#include <QFile>
#include <QHash>
#include <QtEndian>

#include <array>
#include <filesystem>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

QByteArray readProcFile(const QString &path)
{
    QFile file(u"/proc/"_s + path);
    return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray();
}

/// The kernel prints an address as 32-bit words in the byte order of the host.
QHostAddress parseProcNetAddress(const QByteArray &hex)
{
    std::array<quint32, 4> words = {};
    for (std::size_t i = 0; i < words.size(); ++i)
        words[i] = hex.mid(qsizetype(i) * 8, 8).toUInt(nullptr, 16);
    return hex.size() == 8 ? QHostAddress(qFromBigEndian(words[0]))
                           : QHostAddress(reinterpret_cast<const quint8 *>(words.data()));
}

/// Returns all listening sockets, keyed by their link target in /proc/PID/fd: "socket:[4711]".
QHash<QByteArray, ListeningSocket> readListeningSockets()
{
    QHash<QByteArray, ListeningSocket> sockets;
    const QList<QByteArray> lines
        = (readProcFile(u"net/tcp"_s) + readProcFile(u"net/tcp6"_s)).split('\n');
    for (const QByteArray &line : lines) {
        // Field 1 is the local address, 3 the state (0A: listening) and 9 the inode.
        const QList<QByteArray> fields = line.simplified().split(' ');
        if (fields.size() < 10 || fields[3] != "0A")
            continue;
        const QList<QByteArray> local = fields[1].split(':');
        sockets.insert("socket:[" + fields[9] + ']',
            {parseProcNetAddress(local.value(0)), local.value(1).toUShort(nullptr, 16)});
    }
    return sockets;
}

/// Removes the sockets that the process @p pid holds from @p sockets, and returns them.
QList<ListeningSocket> takeSocketsOfProcess(
    const QString &pid, QHash<QByteArray, ListeningSocket> &sockets)
{
    namespace fs = std::filesystem;
    QList<ListeningSocket> listeners;
    std::error_code error;
    for (fs::directory_iterator it("/proc/" + pid.toStdString() + "/fd", error);
         !error && it != fs::directory_iterator(); it.increment(error)) {
        std::error_code closed;
        ListeningSocket listener = sockets.take(fs::read_symlink(it->path(), closed).c_str());
        if (listener.port == 0)
            continue;
        listener.processName = QString::fromUtf8(readProcFile(pid + u"/comm"_s).trimmed());
        listeners += listener;
    }
    return listeners;
}

} // namespace

QList<ListeningSocket> listeningSocketsOfProcess(qint64 pid)
{
    QHash<QByteArray, ListeningSocket> sockets = readListeningSockets();
    return takeSocketsOfProcess(QString::number(pid), sockets);
}

QList<ListeningSocket> listeningSocketsOfUnit(const QString &unit)
{
    const QByteArray group
        = systemctl({u"show"_s, u"--property=ControlGroup"_s, u"--value"_s, u"--"_s, unit})
              .value_or(QString())
              .toUtf8();
    if (!group.endsWith(".service"))
        return {};
    QHash<QByteArray, ListeningSocket> sockets = readListeningSockets();
    QList<ListeningSocket> listeners;
    const QStringList pids = QDir(u"/proc"_s).entryList({u"[1-9]*"_s}, QDir::Dirs);
    for (const QString &pid : pids) {
        const QByteArray groups = readProcFile(pid + u"/cgroup"_s);
        if (groups.contains(':' + group + '\n') || groups.contains(':' + group + '/'))
            listeners += takeSocketsOfProcess(pid, sockets);
    }
    return listeners;
}

} // namespace clustd::provisioning
