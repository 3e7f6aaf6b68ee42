#pragma once

#include "runner/admissions.h"
#include "runner/daemon_line.h"
#include "runner/kept_config.h"
#include "runner/services_host.h"
#include "util/threads.h"

#include <QObject>

namespace clustd::daemon {

/// Updates `cluster.machines` in this machine's configuration file when a machine joins or leaves,
/// and then requests a reload. Each change is applied only once. Nothing else in the file is
/// changed.
///
/// Thread: the runner's main thread. Lease renewals pass through that thread, so files are read and
/// written on a worker thread. Owner: the runner. Errors: the alarm `admission-waits`.
class MachineList
{
public:
    /// All arguments outlive this object.
    MachineList(const config::Config &config, const KeptConfig &kept, runner::DaemonLine &line,
        runner::ServicesHost &host);

    /// Handles a message from the daemon that a machine has joined or left. The message is ignored
    /// unless it has a valid signature and is newer than the last one about that machine.
    void admit(const QString &line);
    /// Brings the configuration file up to date with the joins and departures received so far. Call
    /// it when a new daemon has started, and after a reload.
    void follow();
    /// Completes and signs @p answer, the reply that gives a joining machine its configuration.
    /// Adds the signed joins and departures, @p nonce, and the database information that `clustd
    /// invite` stored, such as access rules. Does nothing if this machine has no join key.
    /// Thread: any.
    /// @param known the newest signed join or departure of each machine. Copy it from knownLines()
    /// on the main thread.
    void complete(
        runner::ConfigReadFor &answer, const QString &nonce, const QStringList &known) const;
    [[nodiscard]] const QStringList &knownLines() const { return m_latestSignedAdmissions; }

private:
    struct UpdateResult
    {
        QString alarmText = {};
        /// The newest signed join or departure of each machine. Unset if this machine has no key to
        /// verify them.
        std::optional<QStringList> latestSignedAdmissions = {};
        bool wasConfigFileWritten = false;
    };
    // The next two functions run on the worker thread.
    [[nodiscard]] UpdateResult applyAdmissions(
        const QByteArray &loadedYaml, const QStringList &receivedLines);
    /// Replaces the configuration file with @p updatedYaml, unless the file was edited since it was
    /// loaded. Returns the reason for a failure, or an empty string.
    [[nodiscard]] QString writeConfigFile(
        const QByteArray &loadedYaml, const QByteArray &updatedYaml);

    const QString m_configFilePath;
    const QString m_stateDirectory;
    const QString m_localMachineId;
    const KeptConfig &m_configInSharedMemory;
    runner::DaemonLine &m_daemonConnection;
    runner::ServicesHost &m_servicesHost;
    /// Signed joins and departures that the daemon has forwarded and that are not yet processed.
    QStringList m_unprocessedAdmissions;
    /// The newest signed join or departure of each machine, whether or not it has been applied.
    QStringList m_latestSignedAdmissions;
    bool m_isWorkerBusy = false;
    /// True if follow() must run again, because it was called while the worker thread was busy.
    bool m_isAnotherUpdatePending = false;
    /// The valid joins and departures that have been received but not yet applied. Only the
    /// worker thread uses this member.
    runner::Admissions m_receivedAdmissions;
    /// The text that this class last wrote to the configuration file. It may not be reloaded yet.
    /// Only the worker thread uses this member.
    QByteArray m_lastWrittenYaml;
    QObject m_workerResultReceiver;
    /// Runs the file operations. It is the last member, so that its destructor waits for a running
    /// job before the other members are destroyed.
    ThreadPool m_workerPool;
};

} // namespace clustd::daemon
