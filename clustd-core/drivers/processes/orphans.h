#pragma once

#include "util/instant.h"

#include <QObject>

#include <sys/types.h>

class QSocketNotifier;

/// What loses its parent below the daemon comes to the daemon, which must reap it when it ends: a
/// service whose jobs are forked twice would fill the process table otherwise.
///
/// A child that somebody here waits for is told from an orphan by where it came from: it was
/// started with forkAwaited(), or it shares this process's session, as what QProcess starts does.
/// (Every command of a driver begins a session of its own, so whatever descends from one is in
/// another.)
namespace clustd::drivers {

/// Makes this process the one to which its orphaned descendants come (PR_SET_CHILD_SUBREAPER), so
/// that they stay descendants. Once is enough; harmless again.
void adoptOrphans();

/// fork(2) for a child that the caller itself reaps, with reapAwaited(). The child may only call
/// what is async-signal-safe, and execute a program: without what libraries do at a fork it starts
/// several milliseconds sooner. Thread: any.
[[nodiscard]] pid_t forkAwaited();

/// Whether a check that this thread began at @p begin may have failed only because the system
/// refused a process. After a minute of refusals it is false, because the service may be the cause.
[[nodiscard]] bool wasForkRefusedSince(Instant begin);

/// Whether somebody here waits for it. Thread: any.
[[nodiscard]] bool isAwaited(pid_t pid);

/// waitpid(2) without waiting. Once it has returned @p pid that is awaited no longer.
pid_t reapAwaited(pid_t pid, int &status);

/// The caller will not ask for it again: it is an orphan from now on.
void abandonAwaited(pid_t pid);

/// Reaps orphans as they end. Costs nothing while none does.
///
/// Several in one process do no harm: whichever looks first reaps them all.
/// Thread: the one that it lives in, with an event loop. Owner: QObject parent.
class OrphanReaper : public QObject
{
    Q_OBJECT
public:
    explicit OrphanReaper(QObject *parent = nullptr);
    ~OrphanReaper() override;

    /// All that are dead now.
    static void reap();

private:
    QSocketNotifier *m_ended; ///< SIGCHLD has come
};

} // namespace clustd::drivers
