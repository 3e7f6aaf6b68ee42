#include "drivers/app/app_driver.h"

#include "drivers/contract/timer_limits.h"
#include "drivers/processes/driver_processes.h"
#include "drivers/processes/exiting_processes.h"
#include "util/duration_text.h"
#include "util/log_categories.h"
#include "util/trusted_file.h"
#include "util/trusted_path.h"

#include <QFile>
#include <QFileInfo>
#include <QJsonDocument>
#include <QJsonObject>
#include <QLocalServer>
#include <QLocalSocket>

#include <algorithm>
#include <csignal>
#include <utility>

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr qint64 kLineMax = 1024;
constexpr std::chrono::milliseconds kProgramLookInterval = 20ms;
/// A program may always take this long between requests, even if its lease is shorter.
constexpr Duration kSilenceTolerated = 1s;

/// A little less than the lease: clocks of one machine may run at rates that differ by some
/// percent.
Duration granted(Duration left)
{
    return std::max<Duration>(left - left / 16, Duration::zero());
}

/// Which file @p path leads to; zeroes: none.
std::pair<dev_t, ino_t> fileAt(const QString &path)
{
    struct stat file = {};
    if (::lstat(QFile::encodeName(path).constData(), &file) != 0)
        return {};
    return {file.st_dev, file.st_ino};
}

QByteArray lineOf(const QJsonObject &object)
{
    return QJsonDocument(object).toJson(QJsonDocument::Compact) + '\n';
}

} // namespace

AppDriver::AppDriver(DriverConfig config, ProcessScope scope, QObject *parent)
    : Driver(std::move(config), std::move(scope), parent)
    , m_action(this)
    , m_look(this)
{
    m_look.setInterval(kProgramLookInterval);
    connect(&m_look, &QTimer::timeout, this, &AppDriver::look);
}

AppDriver::~AppDriver()
{
    m_action.forget();
    killNow();
}

QString AppDriver::socketPath() const
{
    if (const QString named = config().own.as<AppSettings>().socket; !named.isEmpty())
        return named;
    const QString runtime = qEnvironmentVariable("RUNTIME_DIRECTORY").section(u':', 0, 0);
    return (runtime.isEmpty() ? scope().place : runtime) + u"/app/"_s + config().name + u".sock"_s;
}

/// The program may be there before this machine is master, and wait.
Result<void> AppDriver::listen()
{
    const QFileInfo path(socketPath());
    // Whoever clears folders of old files may have taken it away, and then no program finds us.
    if (m_server && m_server->isListening() && fileAt(path.filePath()) == m_file)
        return {};
    const QByteArray name = QFile::encodeName(path.fileName());
    const bool isNew = !QFileInfo::exists(path.absolutePath());
    // Whoever may change the folder could stand at the program's door in clustd's place.
    const auto folder = TrustedFolder::open(
        path.absolutePath().toStdString(), TrustedFolder::Missing::MadeWithParents);
    if (!folder)
        return fail(toError(folder.error(), path.absolutePath(), ErrorCode::Config));
    // Whatever the umask; users must get to the socket, and need not see the others.
    if (isNew)
        ::fchmod(folder->descriptor(), 0711);
    struct stat before = {};
    if (::fstatat(folder->descriptor(), name.constData(), &before, AT_SYMLINK_NOFOLLOW) == 0) {
        if (!S_ISSOCK(before.st_mode))
            return fail(ErrorCode::Config, path.filePath(), u"already exists and is not a socket"_s,
                u"use another path for `socket`"_s);
        folder->remove(name.constData()); // Of a previous run
    }
    if (!m_server) {
        m_absence.emplace(scope(), config().name, clusterNow());
        m_server = new QLocalServer(this);
        m_server->setMaxPendingConnections(4);
        connect(m_server, &QLocalServer::newConnection, this, &AppDriver::onConnection);
    }
    m_server->close();
    if (!m_server->listen(path.filePath()))
        return fail(ErrorCode::System, u"cannot listen on "_s + path.filePath(),
            m_server->errorString(),
            u"make sure that clustd can write to %1, or use another socket"_s.arg(
                path.absolutePath()));
    // To give it away would take a right (CAP_CHOWN) that the unit withholds. So everybody may
    // knock, and refusal() goes by who the kernel says it is.
    const mode_t mode = config().own.as<AppSettings>().account ? 0666 : 0600;
    if (::fchmodat(folder->descriptor(), name.constData(), mode, 0) != 0) {
        const QString why = errnoText(u"cannot set the socket's permissions"_s, errno);
        m_server->close();
        return fail(ErrorCode::System, u"cannot listen on "_s + path.filePath(), why);
    }
    m_file = fileAt(path.filePath());
    return {};
}

// ---- the program

QString AppDriver::refusal(uid_t uid) const
{
    const auto &account = config().own.as<AppSettings>().account;
    if (uid != 0 && uid != ::geteuid() && (!account || uid != account->uid))
        return u"this driver does not accept user %1: set the key `user`"_s.arg(uid);
    if (m_socket)
        return u"another program is connected: pid %1"_s.arg(m_program->pid);
    return {};
}

void AppDriver::onConnection()
{
    while (QLocalSocket *const socket = m_server->nextPendingConnection()) {
        ucred peer{};
        socklen_t size = sizeof peer;
        const bool isKnown
            = ::getsockopt(int(socket->socketDescriptor()), SOL_SOCKET, SO_PEERCRED, &peer, &size)
            == 0;
        const QString why = isKnown ? refusal(peer.uid) : u"unknown user"_s;
        connect(socket, &QLocalSocket::disconnected, socket, &QObject::deleteLater);
        if (!why.isEmpty()) {
            // Said once: whoever goes on knocking must not fill the log.
            if (std::exchange(m_refused, why) != why)
                qCWarning(lcDrivers).noquote()
                    << u"%1: pid %2: %3 -> refused"_s.arg(config().name).arg(peer.pid).arg(why);
            socket->write(lineOf({{u"refused"_s, why}}));
            socket->disconnectFromServer();
            continue;
        }
        const quint64 startTicks = DriverProcesses::startTicks(peer.pid);
        const bool isSame
            = m_program && m_program->pid == peer.pid && m_program->startTicks == startTicks;
        if (!isSame)
            m_program = Program{peer.pid, startTicks, {}, {}, {}};
        m_socket = socket;
        socket->setReadBufferSize(kLineMax + 1);
        connect(socket, &QLocalSocket::readyRead, this, &AppDriver::onLines);
        connect(socket, &QLocalSocket::disconnected, this, &AppDriver::onDisconnected);
        qCInfo(lcDrivers).noquote()
            << u"%1: pid %2 is connected"_s.arg(config().name).arg(peer.pid);
        onLines();
    }
}

void AppDriver::onLines()
{
    while (m_socket && m_socket->canReadLine())
        answer(m_socket->readLine(kLineMax));
    if (m_socket && m_socket->bytesAvailable() > kLineMax) {
        qCWarning(lcDrivers).noquote()
            << config().name + u": overlong line received -> disconnected"_s;
        m_socket->abort();
    }
}

/// `{"ask":5,"token":8}`: question 5 of a program that is active under token 8.
void AppDriver::answer(const QByteArray &line)
{
    const QJsonObject question = QJsonDocument::fromJson(line).object();
    const qint64 number = question[u"ask"_s].toInteger();
    if (number <= 0 || !question[u"token"_s].isDouble()) {
        m_socket->write(lineOf({{u"refused"_s, u"write {\"ask\":N,\"token\":N}"_s}}));
        m_socket->disconnectFromServer();
        return;
    }
    const Instant now = clusterNow();
    m_program->askedAt = now;
    m_absence.emplace(scope(), config().name, now);
    const Term said{quint64(question[u"token"_s].toInteger())};
    const bool hasChanged = std::exchange(m_program->token, said) != said;
    QJsonObject answer{{u"answer"_s, number}, {u"token"_s, 0}, {u"lease_ms"_s, 0}};
    if (m_wanted) {
        const Instant end = m_wanted->lease ? m_wanted->lease->end() : m_wanted->deadline;
        const Duration lease = granted(end - now);
        answer[u"token"_s] = qint64(m_wanted->token.value());
        answer[u"lease_ms"_s] = qint64(lease / 1ms);
        m_program->until = std::max(m_program->until, now + lease);
    } else if (said == Term{}) {
        // Answers to earlier questions mean nothing to it any more.
        m_program->until = {};
    }
    m_socket->write(lineOf(answer));
    m_socket->flush();
    if (hasChanged)
        Q_EMIT runningChanged();
    if (m_wanted && said == m_wanted->token) {
        const bool wasStarted = std::exchange(m_isStarted, true);
        if (m_action.isOn())
            finish(Outcome::ok());
        else if (!wasStarted)
            Q_EMIT revived();
    } else if (m_wanted && hasChanged) {
        onStopped(u"the program stopped by itself"_s);
    } else {
        look();
    }
}

void AppDriver::onDisconnected()
{
    m_socket = nullptr;
    onStopped(isAlive() ? u"the program closed its connection"_s : u"the program has ended"_s);
    if (m_action.isOn())
        look();
}

void AppDriver::onStopped(const QString &why)
{
    if (std::exchange(m_isStarted, false) && m_wanted)
        Q_EMIT ended(why);
}

/// It asks at once, instead of when its next question is due.
void AppDriver::hint()
{
    if (!m_socket)
        return;
    m_socket->write("{\"changed\":true}\n");
    m_socket->flush();
}

bool AppDriver::isAlive() const
{
    return m_program && !DriverProcesses::isGone(m_program->pid, m_program->startTicks);
}

bool AppDriver::hasStopped() const
{
    if (!m_program || !isAlive())
        return true;
    return m_program->until <= clusterNow() && (!m_socket || m_program->token == Term{});
}

// ---- actions

void AppDriver::start(const Activation &activation, Done done)
{
    m_action.begin(std::move(done));
    m_wanted = activation;
    m_isStarted = false;
    if (const Result<void> listening = listen(); !listening) {
        failLater(listening.error().text());
        return;
    }
    m_giveUpAt = clusterNow() + config().timeouts.start;
    m_look.start();
    hint();
}

void AppDriver::stop(const Activation &, Done done)
{
    begin(std::move(done), config().timeouts.stop, kKillWithin);
}

void AppDriver::fence(const Activation &, Duration within, Duration killWithin, Done done)
{
    begin(std::move(done), within / 2, within / 2 + killWithin);
}

void AppDriver::sweep(Duration killWithin, Done done)
{
    begin(std::move(done), Duration::zero(), killWithin);
}

void AppDriver::check(const Activation &, Done done)
{
    if (!m_server) // As in `clustd driver test`.
        return reportLater(
            done, Outcome::failed(u"only the daemon can check the program: run 'clustd status'"_s));
    if (!m_isStarted)
        return reportLater(done, Outcome::failed(u"no program is active"_s));
    if (clusterNow() < std::max(m_program->until, m_program->askedAt + kSilenceTolerated))
        return reportLater(done);
    reportLater(done,
        Outcome::failed(u"pid %1 has stopped sending requests, and its lease has expired"_s.arg(
            m_program->pid)));
}

/// It is told to stop, and killed after @p within.
void AppDriver::begin(Done done, Duration within, Duration killWithin)
{
    m_action.begin(std::move(done));
    m_wanted.reset();
    m_isStarted = false;
    // So that a program that waits for its turn is not refused until then.
    if (const Result<void> listening = listen(); !listening)
        qCWarning(lcDrivers).noquote() << config().name + u": "_s + listening.error().text();
    m_killAt = clusterNow() + within;
    m_giveUpAt = m_killAt + killWithin;
    m_look.start();
    hint();
    QMetaObject::invokeMethod(this, &AppDriver::look, Qt::QueuedConnection);
}

void AppDriver::look()
{
    if (!m_action.isOn())
        return;
    const Instant now = clusterNow();
    if (m_wanted) {
        if (now >= m_giveUpAt)
            finish(Outcome::failed(m_socket
                    ? u"start took longer than %1: pid %2 did not report that it is active"_s
                          .arg(durationText(config().timeouts.start))
                          .arg(m_program->pid)
                    : u"start took longer than %1: no program is connected to %2"_s.arg(
                        durationText(config().timeouts.start), socketPath())));
        return;
    }
    const bool isKilledByFence = now >= std::min(m_killAt + kDismissalDelay, m_giveUpAt)
        && m_giveUpAt - m_killAt < kKillWithin;
    if (hasStopped() || (isKilledByFence && dismissIfOnlyReleasingMemory({m_program->pid}, {}))) {
        finish(Outcome::ok());
    } else if (now >= m_giveUpAt) {
        finish(Outcome::failed(u"pid %1 survived SIGKILL"_s.arg(m_program->pid)));
    } else if (now >= m_killAt) {
        qCWarning(lcDrivers).noquote()
            << u"%1: pid %2 did not report that it has stopped -> killed"_s.arg(config().name)
                   .arg(m_program->pid);
        killNow();
    }
}

void AppDriver::cutShort()
{
    failLater(u"was interrupted"_s);
}

/// Only one that may be active: who waits for its turn is left alone.
void AppDriver::killNow()
{
    if (m_program && !hasStopped())
        ::kill(m_program->pid, SIGKILL);
}

void AppDriver::addRunning(guard::FencePlan &plan) const
{
    if (m_program && m_program->token != Term{})
        plan.killProcess(m_program->pid, m_program->startTicks);
}

void AppDriver::failLater(const QString &why)
{
    m_action.later([this, why] { finish(Outcome::failed(why)); });
}

void AppDriver::finish(const Outcome &outcome)
{
    m_look.stop();
    if (!outcome.isOk)
        m_wanted.reset();
    m_action.answer(outcome);
}

} // namespace clustd::drivers
