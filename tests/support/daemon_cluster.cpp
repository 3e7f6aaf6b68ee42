#include "support/daemon_cluster.h"

#include "control/control_client.h"
#include "support/free_ports.h"

#include <QCryptographicHash>
#include <QDeadlineTimer>
#include <QDir>
#include <QEventLoop>
#include <QFile>
#include <QFileInfo>
#include <QHostAddress>
#include <QJsonArray>
#include <QJsonDocument>
#include <QTest>

#include <algorithm>
#include <map>
#include <numeric>

#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace clustd::test {

using namespace Qt::Literals::StringLiterals;

namespace {

const QString kProgram = QStringLiteral(CLUSTD_BINARY_DIR "/bin/clustd");
const QString kStampService = QStringLiteral(CLUSTD_BINARY_DIR "/tests/stamp_service");
const QString kHungDisk = QStringLiteral(CLUSTD_BINARY_DIR "/tests/hung_disk.so");

QList<qint64> childrenOf(qint64 pid)
{
    QFile file(u"/proc/%1/task/%1/children"_s.arg(pid));
    QList<qint64> children;
    if (file.open(QIODevice::ReadOnly)) {
        for (const QByteArray &word : file.readAll().split(' ')) {
            if (!word.trimmed().isEmpty())
                children << word.trimmed().toLongLong();
        }
    }
    return children;
}

/// Returns when all have ended: one that waits for the disk holds its files a little longer.
void killTree(qint64 pid)
{
    // Stopped first, so that nothing starts anything while the tree is walked.
    const int process = int(::syscall(SYS_pidfd_open, pid, 0));
    ::kill(pid_t(pid), SIGSTOP);
    for (const qint64 child : childrenOf(pid))
        killTree(child);
    ::kill(pid_t(pid), SIGKILL);
    pollfd end{process, POLLIN, 0};
    ::poll(&end, 1, kWait);
    ::close(process);
}

} // namespace

QJsonObject CommandResult::json() const
{
    return QJsonDocument::fromJson(out).object();
}

DaemonCluster::DaemonCluster(Options options)
    : m_options(std::move(options))
{
    for (const quint16 port : freePorts(m_options.machines)) {
        m_ports.push_back(port);
        m_guards.push_back(nullptr);
    }
    for (int i = 0; i < m_options.machines; ++i)
        writeConfig(i);
    if (m_options.hasOwnProgram)
        install();
    // As after `clustd init`. Without a state, a single machine first listens for 10 s (V4).
    if (m_options.machines == 1 && m_options.etcd.isEmpty()
        && !inventState(0, "term 1\nset 1 1\nvoter cm-1\n"))
        qFatal("cannot write to %s", qPrintable(stateDirectory(0)));
}

DaemonCluster::~DaemonCluster()
{
    for (int i = 0; i < m_options.machines; ++i)
        cutPower(i);
    // The fencers go on for minutes where a fence needs what is in the folder that goes now.
    if (m_folder.isValid()) {
        for (const qint64 pid : processesOf(folder()))
            ::kill(pid_t(pid), SIGKILL);
    }
    if (QTest::currentTestFailed()) {
        for (int i = 0; i < m_options.machines; ++i)
            qInfo().noquote() << "---- log of" << id(i) << "----\n" << log(i).right(6000);
    }
}

QString DaemonCluster::configFile(int i) const
{
    return m_folder.filePath(m_options.hasOneFile ? u"all.yml"_s : u"%1.yml"_s.arg(id(i)));
}

QString DaemonCluster::host(int i) const
{
    return m_options.host ? m_options.host(i) : u"127.0.0.1"_s;
}

QString DaemonCluster::stateDirectory(int i) const
{
    return m_folder.filePath(u"state-"_s + id(i));
}

bool DaemonCluster::writeState(int i, const QString &name, const QByteArray &text) const
{
    const auto own = QFileDevice::ReadOwner | QFileDevice::WriteOwner;
    QFile file(stateDirectory(i) + u'/' + name);
    return QDir().mkpath(stateDirectory(i))
        && QFile::setPermissions(stateDirectory(i), own | QFileDevice::ExeOwner)
        && file.open(QIODevice::WriteOnly) && file.setPermissions(own)
        && file.write(text) == text.size();
}

bool DaemonCluster::inventState(int i, const QByteArray &lines) const
{
    const QByteArray text
        = "clustd-state 1\ncluster clustd\nmachine " + id(i).toUtf8() + '\n' + lines;
    const QByteArray sum = QCryptographicHash::hash(text, QCryptographicHash::Sha256).toHex();
    return QDir(stateDirectory(i)).removeRecursively()
        && writeState(i, u"vote"_s, text + "sha256 " + sum + '\n');
}

bool DaemonCluster::hasStoredSet(int i, const QJsonObject &set) const
{
    const QString line = u"\nset %1 %2\n"_s.arg(set[u"term"_s].toInt()).arg(set[u"n"_s].toInt());
    QFile file(stateDirectory(i) + u"/vote"_s);
    return file.open(QIODevice::ReadOnly) && file.readAll().contains(line.toLatin1());
}

QString DaemonCluster::program() const
{
    return m_options.hasOwnProgram ? m_folder.filePath(u"clustd"_s) : kProgram;
}

void DaemonCluster::install(const QString &file) const
{
    const QString fresh = m_folder.filePath(u"clustd.new"_s);
    if (!QFile::copy(file.isEmpty() ? kProgram : file, fresh)
        || ::rename(QFile::encodeName(fresh).constData(), QFile::encodeName(program()).constData())
            != 0)
        qFatal("cannot install %s", qPrintable(program()));
}

bool DaemonCluster::runsInstalled(qint64 pid) const
{
    // Of a file that was replaced the kernel says "(deleted)".
    return QFile::symLinkTarget(u"/proc/%1/exe"_s.arg(pid)) == program();
}

QString DaemonCluster::stampService()
{
    return kStampService;
}

QStringList DaemonCluster::withHungDisk(const QString &folder)
{
    return withPreloaded(kHungDisk, folder);
}

QStringList DaemonCluster::withPreloaded(const QString &library, const QString &folder)
{
    QStringList preloaded{QStringLiteral(CLUSTD_PRELOADED_FIRST), library};
    preloaded.removeAll(QString());
    // It is loaded into the shell of a service too, whose leaks are not ours.
    return {u"env"_s, u"LD_PRELOAD="_s + preloaded.join(u':'), u"HUNG_FOLDER="_s + folder,
        u"ASAN_OPTIONS=detect_leaks=0"_s};
}

void DaemonCluster::launch(QProcess &process, int i, const QStringList &arguments) const
{
    QStringList words = m_options.enter ? m_options.enter(i) : QStringList();
    if (m_options.hasOneFile)
        words << u"env"_s << u"CLUSTD_ID="_s + id(i);
    words << program() << arguments << u"--config"_s << configFile(i);
    const QString program = words.takeFirst();
    // A test that is killed leaves no daemons behind.
    process.setChildProcessModifier([test = ::getpid()] {
        ::prctl(PR_SET_PDEATHSIG, SIGTERM);
        if (::getppid() != test)
            ::_exit(1);
    });
    process.start(program, words);
}

void DaemonCluster::replaceInConfig(int i, const QString &before, const QString &after)
{
    QFile file(configFile(i));
    if (!file.open(QIODevice::ReadWrite))
        qFatal("cannot open %s", qPrintable(file.fileName()));
    const QString text = QString::fromUtf8(file.readAll());
    QVERIFY2(text.contains(before), qPrintable(text));
    file.resize(0);
    file.write(QString(text).replace(before, after).toUtf8());
}

QStringList DaemonCluster::alarms(int i) const
{
    QStringList codes;
    const QJsonArray rows = status(i)[u"alarms"_s].toArray();
    for (const QJsonValue row : rows)
        codes << row[u"code"_s].toString();
    return codes;
}

QList<qint64> DaemonCluster::processesOf(const QString &text)
{
    QList<qint64> found;
    const QStringList names = QDir(u"/proc"_s).entryList(QDir::Dirs);
    for (const QString &name : names) {
        QFile file(u"/proc/%1/cmdline"_s.arg(name));
        bool isNumber = false;
        const qint64 pid = name.toLongLong(&isNumber);
        if (isNumber && file.open(QIODevice::ReadOnly)
            && file.readAll().replace('\0', ' ').contains(text.toUtf8()))
            found << pid;
    }
    return found;
}

void DaemonCluster::writeConfig(int i)
{
    QString text = m_options.hasOneFile
        ? QString()
        : u"server:\n  bind_address: %2\n  bind_port: %1\n  remote_address: ws://%2:%1\n"_s
              .arg(port(i))
              .arg(host(i));
    text += u"cluster:\n  secret: %1\n  failover_within: %2\n"_s.arg(
        kSecret, m_options.failoverWithin);
    if (!m_options.hasOneFile)
        text += u"  id: %1\n"_s.arg(id(i));
    if (m_options.clusterExtra)
        text += m_options.clusterExtra(i);
    if (!m_options.etcd.isEmpty())
        text += u"  election: etcd\n  etcd:\n"_s + m_options.etcd;
    const bool isAlone
        = m_options.machines == 1 || (m_lists.contains(i) && m_lists.at(i) == QList<int>{i});
    if (m_options.etcd.isEmpty())
        text += u"  machines:%1\n"_s.arg(isAlone ? u" []"_s : QString());
    for (int other = 0; other < m_options.machines && m_options.etcd.isEmpty(); ++other) {
        const auto listed = m_lists.find(i);
        const bool isListed = m_options.hasOneFile || other != i;
        if (isListed && (listed == m_lists.end() || listed->second.contains(other)))
            text += (m_options.namesIds || m_options.hasOneFile
                    ? u"    - {uri: 'ws://%1:%2', id: %3}\n"_s.arg(
                        host(other), QString::number(port(other)), id(other))
                    : u"    - ws://%1:%2\n"_s.arg(host(other)).arg(port(other)));
    }
    text += u"log: {level: debug}\n"_s;
    text += m_options.drivers
        ? m_options.drivers(i).replace(u"FOLDER"_s, folder())
        : u"drivers:\n  - name: stamp\n    type: exec\n    run: %1\n"_s.arg(m_options.hasOneFile
                ? u"exec '%1' '%2'$CLUSTD_NODE"_s.arg(
                    kStampService, m_folder.filePath(u"stamps-"_s))
                : u"['%1', '%2']"_s.arg(
                    kStampService, m_folder.filePath(u"stamps-%1"_s.arg(id(i)))));
    QFile file(configFile(i));
    if (!file.open(QIODevice::WriteOnly | QIODevice::Truncate) || file.write(text.toUtf8()) < 0)
        qFatal("cannot write %s", qPrintable(file.fileName()));
    file.setPermissions(QFileDevice::ReadOwner | QFileDevice::WriteOwner);
}

void DaemonCluster::list(int i, const QList<int> &machines)
{
    m_lists[i] = machines;
    writeConfig(i);
}

void DaemonCluster::start(int i)
{
    auto guard = std::make_unique<QProcess>();
    guard->setStandardOutputFile(m_folder.filePath(id(i) + u".log"_s), QIODevice::Append);
    guard->setStandardErrorFile(m_folder.filePath(id(i) + u".log"_s), QIODevice::Append);
    launch(*guard, i, {u"run"_s});
    if (!guard->waitForStarted(5000))
        qFatal("cannot start %s", qPrintable(program()));
    m_guards[size_t(i)] = std::move(guard);
}

void DaemonCluster::startAll()
{
    for (int i = 0; i < m_options.machines; ++i)
        start(i);
}

QString DaemonCluster::startOnFirst(QList<int> machines)
{
    if (machines.isEmpty()) {
        machines.resize(m_options.machines);
        std::iota(machines.begin(), machines.end(), 0);
    }
    QList<int> others = machines;
    others.removeOne(0);
    // The order of succession alone is not enough: a machine that is late is passed over (C1).
    for (const int i : std::as_const(others)) {
        if (!writeState(i, u"settings.json"_s, R"({"schema": 1, "maintenance": {"on": true}})"))
            return u"cannot write to %1"_s.arg(stateDirectory(i));
    }
    for (const int i : std::as_const(machines))
        start(i);
    if (const int master = waitForMaster(); master != 0)
        return master < 0 ? u"no master that all agree on"_s : u"%1 is master"_s.arg(id(master));
    for (const int i : std::as_const(others)) {
        if (const CommandResult off = command(i, {u"maintenance"_s, u"off"_s}); off.code != 0)
            return u"%1 stays in maintenance: %2"_s.arg(id(i), QString::fromUtf8(off.err));
    }
    const auto count = [this] { return runs().size(); };
    if (!m_options.drivers && !QTest::qWaitFor([&] { return count() == 1; }, kWait))
        return u"the service ran %1 times"_s.arg(count());

    // A voter acknowledges no heartbeat while it stores a new set (S1). If a test cut off the other
    // voter at that moment, a slow disk would cost the master its lease.
    const auto isSetStored = [&] {
        const QJsonObject now = status(0);
        const QJsonObject set = now[u"set"_s].toObject();
        return now[u"election"_s].toString(u"quorum"_s) != u"quorum"
            || (set[u"n"_s].toInt() >= 2 && std::all_of(others.cbegin(), others.cend(), [&](int i) {
                   return hasStoredSet(i, set);
               }));
    };
    if (!isSeen(isSetStored))
        return u"not all machines have stored the voter set"_s;
    const auto seesAllFollow = [&](int i) {
        const QJsonArray nodes = status(i)[u"nodes"_s].toArray();
        return std::count_if(nodes.begin(), nodes.end(), [](const QJsonValue &node) {
            return node[u"state"_s].toString() == u"follower"
                && !node[u"preflight_pending"_s].toBool();
        }) == others.size();
    };
    if (!isSeen([&] { return std::all_of(machines.cbegin(), machines.cend(), seesAllFollow); }))
        return u"not all machines follow"_s;
    return {};
}

void DaemonCluster::strike(int i, Fault fault)
{
    switch (fault) {
    case Fault::KillDaemon:
        signalChild(i, SIGKILL);
        break;
    case Fault::KillGuard:
        signalGuard(i, SIGKILL);
        break;
    case Fault::KillAllButFencer:
        killTree(m_guards[size_t(i)]->processId());
        break;
    case Fault::CutPower:
        cutPower(i);
        break;
    case Fault::HangDaemon:
        signalChild(i, SIGSTOP);
        break;
    case Fault::EndDaemon:
        signalGuard(i, SIGTERM);
        break;
    }
}

bool DaemonCluster::isRunning(int i) const
{
    const auto &guard = m_guards.at(size_t(i));
    return guard && guard->state() != QProcess::NotRunning;
}

qint64 DaemonCluster::guardPid(int i) const
{
    return isRunning(i) ? m_guards.at(size_t(i))->processId() : 0;
}

qint64 DaemonCluster::childPid(int i) const
{
    if (!isRunning(i))
        return 0;
    const QList<qint64> children = childrenOf(guardPid(i));
    return children.isEmpty() ? 0 : children.first();
}

qint64 DaemonCluster::daemonPid(int i) const
{
    for (const qint64 pid : childrenOf(childPid(i))) {
        QFile name(u"/proc/%1/comm"_s.arg(pid));
        if (name.open(QIODevice::ReadOnly) && name.readAll() == "clustd\n")
            return pid;
    }
    return 0;
}

void DaemonCluster::signalGuard(int i, int number)
{
    if (isRunning(i))
        ::kill(pid_t(m_guards.at(size_t(i))->processId()), number);
}

void DaemonCluster::signalChild(int i, int number)
{
    const qint64 daemon = number == SIGKILL ? 0 : daemonPid(i);
    if (const qint64 pid = childPid(i))
        ::kill(pid_t(pid), number);
    if (daemon != 0)
        ::kill(pid_t(daemon), number);
}

QList<qint64> DaemonCluster::fencersOf(int i) const
{
    const auto read = [](qint64 pid, const char *what) {
        QFile file(u"/proc/%1/%2"_s.arg(pid).arg(QLatin1StringView(what)));
        return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray();
    };
    QList<qint64> fencers;
    for (const qint64 pid : processesOf(configFile(i))) {
        const bool isOfIt = !m_options.hasOneFile
            || read(pid, "environ").split('\0').contains("CLUSTD_ID=" + id(i).toLatin1());
        if (isOfIt && read(pid, "comm") == "clustd-fencer\n")
            fencers << pid;
    }
    return fencers;
}

void DaemonCluster::cutPower(int i)
{
    auto &guard = m_guards[size_t(i)];
    if (!guard)
        return;
    // It stands beside the tree, to survive the others.
    const QList<qint64> fencers = fencersOf(i);
    for (const qint64 fencer : fencers)
        ::kill(pid_t(fencer), SIGSTOP);
    if (guard->state() != QProcess::NotRunning) {
        killTree(guard->processId());
        guard->waitForFinished(5000);
    }
    for (const qint64 fencer : fencers)
        ::kill(pid_t(fencer), SIGKILL);
    guard.reset();
}

std::optional<int> DaemonCluster::waitEnded(int i, std::chrono::milliseconds atMost)
{
    auto &guard = m_guards[size_t(i)];
    if (!guard)
        return std::nullopt;
    if (guard->state() != QProcess::NotRunning && !guard->waitForFinished(int(atMost.count())))
        return std::nullopt;
    return guard->exitStatus() == QProcess::NormalExit ? guard->exitCode() : -1;
}

CommandResult DaemonCluster::command(int i, const QStringList &arguments, int timeoutMs) const
{
    QProcess process;
    launch(process, i, arguments);
    CommandResult result;
    if (process.waitForFinished(timeoutMs)) {
        result.code = process.exitCode();
    } else {
        process.kill();
        process.waitForFinished(2000);
    }
    result.out = process.readAllStandardOutput();
    result.err = process.readAllStandardError();
    return result;
}

/// Tests ask all the time, and a process for each question kept the machine busy.
std::optional<QJsonObject> DaemonCluster::askSocket(int i) const
{
    const QDir state(stateDirectory(i));
    const QStringList sockets = state.entryList({u"control-*"_s}, QDir::System);
    if (!isRunning(i) || sockets.size() != 1)
        return std::nullopt;
    control::ControlClient::Setup setup;
    setup.uris.emplace_back(u"unix:"_s + state.filePath(sockets.first()));
    setup.software = u"test"_s;
    control::ControlClient client(std::move(setup));
    QEventLoop loop;
    std::optional<QJsonObject> answered;
    client.request(u"get_cluster"_s, {}, std::chrono::seconds(10),
        [&](const control::ControlClient::Answer &answer) {
            if (answer)
                answered = control::toJson(control::statusFromCbor(*answer).value());
            loop.quit();
        });
    client.open();
    loop.exec();
    return answered;
}

QJsonObject DaemonCluster::status(int i) const
{
    const std::optional<QJsonObject> answered = askSocket(i);
    return answered ? *answered : command(i, {u"status"_s, u"--json"_s}).json();
}

QString DaemonCluster::activeMaster(int i) const
{
    const QJsonObject now = status(i);
    return now[u"active"_s].toBool() ? now[u"master"_s].toString() : QString();
}

int DaemonCluster::agreedMaster(int unasked) const
{
    QStringList masters;
    for (int i = 0; i < m_options.machines; ++i) {
        if (i != unasked && isRunning(i))
            masters << activeMaster(i);
    }
    masters.removeDuplicates();
    for (int i = 0; i < m_options.machines; ++i) {
        if (masters == QStringList(id(i)))
            return i;
    }
    return -1;
}

int DaemonCluster::waitForMaster(std::chrono::milliseconds atMost, int notThis) const
{
    int found = -1;
    const auto areAgreed = [&] {
        found = agreedMaster();
        return found >= 0 && found != notThis;
    };
    return QTest::qWaitFor(areAgreed, int(atMost.count())) ? found : -1;
}

int DaemonCluster::waitForSuccessor(int previous) const
{
    int found = -1;
    const auto areAgreed = [&] {
        found = agreedMaster(previous);
        return found >= 0 && found != previous;
    };
    return QTest::qWaitFor(areAgreed, kWait) ? found : -1;
}

QString DaemonCluster::log(int i) const
{
    QFile file(m_folder.filePath(id(i) + u".log"_s));
    // One that a test made a pipe has no end to read to.
    return QFileInfo(file).isFile() && file.open(QIODevice::ReadOnly)
        ? QString::fromUtf8(file.readAll())
        : QString();
}

std::vector<DaemonCluster::Run> DaemonCluster::runs() const
{
    std::vector<Run> runs;
    for (int i = 0; i < m_options.machines; ++i) {
        QFile file(m_folder.filePath(u"stamps-%1"_s.arg(id(i))));
        if (!file.open(QIODevice::ReadOnly))
            continue;
        std::map<std::pair<qint64, quint64>, Run> byProcess;
        for (const QByteArray &line : file.readAll().split('\n')) {
            const QList<QByteArray> words = line.split(' ');
            if (words.size() != 3)
                continue;
            const qint64 at = words[2].toLongLong();
            const auto key = std::pair(words[0].toLongLong(), words[1].toULongLong());
            const auto [it, isNew]
                = byProcess.try_emplace(key, Run{i, key.first, key.second, at, at});
            it->second.lastNs = at;
        }
        for (const auto &entry : byProcess)
            runs.push_back(entry.second);
    }
    std::sort(
        runs.begin(), runs.end(), [](const Run &a, const Run &b) { return a.firstNs < b.firstNs; });
    return runs;
}

QString DaemonCluster::judge() const
{
    const std::vector<Run> all = runs();
    for (size_t n = 1; n < all.size(); ++n) {
        const Run &before = all[n - 1];
        const Run &after = all[n];
        if (after.firstNs <= before.lastNs) {
            return u"two at once: %1 (term %2) until %3, %4 (term %5) from %6"_s
                .arg(id(before.machine))
                .arg(before.term)
                .arg(before.lastNs)
                .arg(id(after.machine))
                .arg(after.term)
                .arg(after.firstNs);
        }
        if (after.machine != before.machine && after.term <= before.term)
            return u"the term did not rise: %1 after %2"_s.arg(after.term).arg(before.term);
    }
    return {};
}

} // namespace clustd::test
