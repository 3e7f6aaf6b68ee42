#pragma once

#include <array>

#include <signal.h>
#include <unistd.h>

/// What must hold before anything else of a program runs, and what nothing that it starts inherits.
/// Everything here calls only what is async-signal-safe and allocates nothing. Linux.
namespace clustd {

/// They mean nothing to a daemon of ours, but by default each of them would end it.
inline constexpr std::array kMeaninglessSignals{SIGUSR1, SIGALRM, SIGVTALRM, SIGPROF, SIGIO};

/// These a daemon answers or ignores as soon as it can; until then they would end it too: "read the
/// file again", "there is a new program", and that nobody reads its log any more.
inline constexpr std::array kAnsweredLater{SIGHUP, SIGUSR2, SIGPIPE};

/// Opens standard input, output and error on /dev/null where they are closed. Otherwise the next
/// file that is opened gets such a number, and whatever is printed is written into it.
/// To be called first in main().
void openStandardStreams();

/// Holds back kMeaninglessSignals and kAnsweredLater, so that whoever sends one right after the
/// start does no harm. What came meanwhile is delivered after releaseSignals(). Forked processes
/// inherit it.
void holdHarmlessSignals();

/// Adds SIGTERM and SIGINT to a mask, for a daemon that will end in order when it can hear them.
void addEndingSignals(sigset_t &mask);

/// To be called when the handlers of both kinds are there, or there will be none.
void releaseSignals();

/// In a forked process, before it executes a command of the user's: takes away what protects or
/// concerns the daemon alone. Signals get their defaults, none is blocked; scheduling is ordinary;
/// the OOM score adjustment is 0, so that a leaking service is ended and not all the others; the
/// umask is 022, as services expect it.
void becomeOrdinaryProcess();

/// Closes every descriptor above standard error, except @p kept. A child that hangs in exec would
/// otherwise hold its parent's locks.
void closeInheritedDescriptors(int kept = STDERR_FILENO);

} // namespace clustd
