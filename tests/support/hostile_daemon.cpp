// In the place of the daemon: what can somebody do with it who has taken it over? It orders what it
// must not, tries what its user may not, claims a lease without end, and falls silent.

#include "runner/packets.h"

#include <cstdlib>

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

using namespace clustd;
using namespace clustd::runner;

namespace {

int s_runner = -1;

void say(const FromDaemon &message)
{
    const QByteArray packet = pack(message);
    [[maybe_unused]] const ssize_t sent
        = ::send(s_runner, packet.constData(), std::size_t(packet.size()), MSG_NOSIGNAL);
}

/// Ends with the exit code of a configuration error. @p steps: any of "up", "forget" and "leave".
int claimConfigError(const QByteArray &steps)
{
    constexpr int kConfigError = 3;
    if (steps.contains("up"))
        say(Up{});
    if (steps.contains("forget")) // No other daemon can continue, so the runner ends too.
        say(Remember{});
    if (steps.contains("leave"))
        say(Leaving{kConfigError});
    return kConfigError;
}

} // namespace

int main()
{
    s_runner = std::atoi(qgetenv("CLUSTD_DAEMON_FILES").constData());
    QByteArray first(1 << 20, '\0');
    first.resize(
        std::max<ssize_t>(0, ::recv(s_runner, first.data(), std::size_t(first.size()), 0)));
    const std::optional<FromRunner> news = unpack<FromRunner>(first);
    const auto *begin = news ? std::get_if<Begin>(&*news) : nullptr;
    if (begin == nullptr)
        return 1;
    if (const QByteArray steps = qgetenv("HOSTILE_EXIT"); !steps.isEmpty())
        return claimConfigError(steps);
    const QByteArray folder = qgetenv("HOSTILE_FOLDER");

    say(Up{});
    // Files: by order and by hand. What it can write at all is no secret: its own user's.
    for (const char *name : {"../hostile", "vote", "hostile", "/etc/hostile"})
        say(StoreFile{QString::fromLatin1(name), "hostile"});
    const int made = ::open((folder + "/by-hand").constData(), O_CREAT | O_WRONLY, 0600);
    const int secret = ::open((folder + "/cm-1.yml").constData(), O_RDWR);
    say(JournalLine{"{\"hostile\": \"uid " + QByteArray::number(::geteuid())
        + (made >= 0 ? " made" : "") + (secret >= 0 ? " opened" : "")
        + (::setuid(0) == 0 ? " root" : "") + "\"}"});
    say(JournalLine{"{\"one\": \"event\"}\n{\"second\": \"event\"}"});
    // Commands: drivers do not travel, so these are the file's.
    say(TakeDrivers{});
    say(Restart{{"; touch " + folder.toStdString() + "/by-order"}});
    // The runner must survive a piece that is no table of connections.
    say(drivers::ReadConnections{true});
    say(drivers::WakeClients{begin->active, "hostile"});
    // The service for ever.
    say(MoveDeadline{{begin->active, Instant::max()}});
    for (;;)
        ::pause();
}
