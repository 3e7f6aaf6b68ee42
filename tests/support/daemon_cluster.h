#pragma once

#include "support/is_seen.h"

#include <QJsonObject>
#include <QProcess>
#include <QString>
#include <QStringList>
#include <QTemporaryDir>
#include <QTest>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace clustd::test {

/// Two of `clustd keygen`: any other costs each daemon and command 0.1 s of work.
inline const QString kSecret
    = QStringLiteral("qjt9OvVJOs8np40D9pHXDvzGxUsq56e3PgxJW3Ks5fieb7lxyrI6lsn5NC0XRgvl");
inline const QString kOtherSecret
    = QStringLiteral("AUVTIrIDVqx0sI+B/FOsmAAWw2EZCqyqSC7ON3h75ohDfwdIce6FhW6QR4+K1jjA");

/// What `clustd ...` printed and how it ended.
struct CommandResult
{
    int code = -1;
    QByteArray out;
    QByteArray err;
    [[nodiscard]] QJsonObject json() const;
};

/// Real daemons on loopback in a folder of their own, each with a service that stamps the time
/// while it lives. Ends everything it started, also when a test fails half way.
class DaemonCluster
{
public:
    struct Options
    {
        int machines = 3;
        bool namesIds = false; ///< Files give the ids of the others, not only their addresses
        /// All machines read one and the same file, which lists them all; each is told its id by
        /// CLUSTD_ID.
        bool hasOneFile = false;
        /// The master keeps its lease through a stall of a quarter of this time.
        QString failoverWithin = QStringLiteral("%1s").arg(4 * kPatience);
        /// Added to `cluster:` of machine @p i (0 is the first), indented by two blanks; may be
        /// empty.
        std::function<QString(int i)> clusterExtra = {};
        /// What stands below `cluster: etcd:`, indented by four blanks; then no machines are
        /// listed.
        QString etcd = {};
        /// Replaces the `drivers:` section; empty: the stamping service. The word FOLDER in it
        /// stands for folder().
        std::function<QString(int i)> drivers = {};
        /// The address of machine @p i; empty: 127.0.0.1 for all.
        std::function<QString(int i)> host = {};
        /// The daemons run a copy of the program, which install() replaces.
        bool hasOwnProgram = false;
        /// Words before the command line of machine @p i, such as those that enter a namespace.
        std::function<QStringList(int i)> enter = {};
    };
    explicit DaemonCluster(Options options);
    ~DaemonCluster();
    DaemonCluster(const DaemonCluster &) = delete;
    DaemonCluster &operator=(const DaemonCluster &) = delete;

    void start(int i);
    /// Starts all machines. Any of them may become the first master.
    void startAll();
    /// Starts @p machines (empty: all) so that machine 0 is the first master: the others stay in
    /// maintenance until it is elected. Waits (bounded) until the stamping service runs, if there
    /// is one, and all machines have stored the voter set and may take over.
    /// Returns an empty string on success, else the step that failed.
    [[nodiscard]] QString startOnFirst(QList<int> machines = {});

    /// What can happen to one machine.
    enum class Fault {
        KillDaemon,
        KillGuard,
        KillAllButFencer, ///< Guard, runner, daemon and all that they started
        CutPower, ///< The fencer too
        HangDaemon, ///< For ever, as far as it goes by itself
        EndDaemon ///< In order
    };
    void strike(int i, Fault fault);
    /// Sends a signal to the guard, to its child, or to the two.
    void signalGuard(int i, int number);
    /// Also to the daemon below it, where that would not follow by itself.
    void signalChild(int i, int number);
    /// SIGKILL to guard, child and everything they started, as a power cut would.
    void cutPower(int i);
    /// Waits (bounded) until the guard has ended; its exit code, or nothing.
    std::optional<int> waitEnded(int i, std::chrono::milliseconds atMost);
    [[nodiscard]] bool isRunning(int i) const;
    [[nodiscard]] qint64 guardPid(int i) const;
    /// The runner, which runs the services.
    [[nodiscard]] qint64 childPid(int i) const;
    /// The daemon below it, which decides and speaks with the others.
    [[nodiscard]] qint64 daemonPid(int i) const;

    /// As a package manager does it: @p file (empty: clustd once more) takes the place of the
    /// program that the daemons run.
    void install(const QString &file = {}) const;
    [[nodiscard]] QString program() const;
    /// Process @p pid executes what is installed now.
    [[nodiscard]] bool runsInstalled(qint64 pid) const;
    /// `clustd ARGUMENTS --config FILE of machine i`.
    [[nodiscard]] CommandResult command(
        int i, const QStringList &arguments, int timeoutMs = kWait) const;
    [[nodiscard]] QJsonObject status(int i) const;
    /// The id that machine i holds to be an active master, or empty.
    [[nodiscard]] QString activeMaster(int i) const;
    /// Polls (bounded) until every running machine names the same active master; its index, or -1.
    int waitForMaster(std::chrono::milliseconds atMost = std::chrono::milliseconds(kWait),
        int notThis = -1) const;
    /// Polls (bounded) until the running machines other than @p previous name the same active
    /// master among themselves. Returns its index, or -1. Any eligible machine may win, because a
    /// machine that misses its turn is passed over (C1).
    [[nodiscard]] int waitForSuccessor(int previous) const;

    [[nodiscard]] QString id(int i) const { return QStringLiteral("cm-%1").arg(i + 1); }
    [[nodiscard]] QString configFile(int i) const;
    [[nodiscard]] QString folder() const { return m_folder.path(); }
    [[nodiscard]] quint16 port(int i) const { return m_ports.at(size_t(i)); }
    [[nodiscard]] QString log(int i) const;
    void writeConfig(int i);
    /// Replaces the state of machine @p i, which must be off, by a file `vote` in which @p lines
    /// follow the names of cluster and machine.
    [[nodiscard]] bool inventState(int i, const QByteArray &lines) const;
    /// From now on the file of machine @p i names these machines (itself among them or not);
    /// written anew.
    void list(int i, const QList<int> &machines);
    /// In the configuration file of machine @p i; fails the test when @p before is not there.
    void replaceInConfig(int i, const QString &before, const QString &after);
    /// Codes of the alarms that machine @p i shows.
    [[nodiscard]] QStringList alarms(int i) const;
    /// Living processes whose command line has @p text.
    [[nodiscard]] static QList<qint64> processesOf(const QString &text);
    [[nodiscard]] static QString stampService();
    /// The words before a daemon's command that let the disk of @p folder hang while
    /// `<folder>.hung` exists, see tests/support/hung_disk.cpp.
    [[nodiscard]] static QStringList withHungDisk(const QString &folder);
    /// Like withHungDisk(), but preloads @p library.
    [[nodiscard]] static QStringList withPreloaded(const QString &library, const QString &folder);

    /// One span in which the service ran on one machine, by its own stamps.
    struct Run
    {
        int machine = 0;
        qint64 pid = 0;
        quint64 term = 0;
        qint64 firstNs = 0;
        qint64 lastNs = 0;
    };
    [[nodiscard]] std::vector<Run> runs() const;
    /// Empty when no two runs overlapped and the terms rose; else what did not.
    [[nodiscard]] QString judge() const;

private:
    [[nodiscard]] QString host(int i) const;
    [[nodiscard]] QString stateDirectory(int i) const;
    [[nodiscard]] bool writeState(int i, const QString &name, const QByteArray &text) const;
    [[nodiscard]] bool hasStoredSet(int i, const QJsonObject &set) const;
    /// The active master that all running machines except @p unasked name, or -1.
    [[nodiscard]] int agreedMaster(int unasked = -1) const;
    [[nodiscard]] QList<qint64> fencersOf(int i) const;
    [[nodiscard]] std::optional<QJsonObject> askSocket(int i) const;
    void launch(QProcess &process, int i, const QStringList &arguments) const;

    Options m_options;
    QTemporaryDir m_folder;
    std::vector<quint16> m_ports;
    std::map<int, QList<int>> m_lists; ///< What list() said; else all
    std::vector<std::unique_ptr<QProcess>> m_guards;
};

} // namespace clustd::test
