#pragma once

#include "runner/admissions.h"
#include "runner/daemon_line.h"
#include "runner/kept_config.h"
#include "runner/services_host.h"

#include <QObject>
#include <QThreadPool>

namespace clustd::daemon {

/// Applies each join or departure once to `cluster.machines` in this machine's configuration file,
/// and requests a reload. It never changes anything else in the file.
///
/// Thread: the runner's main thread. Lease renewals pass through that thread, so files are read and
/// written on a worker thread. Owner: the runner. Errors: the alarm `admission-waits`.
class MachineList
{
public:
    /// All arguments outlive this object.
    MachineList(const config::Config &config, const KeptConfig &kept, runner::DaemonLine &line,
        runner::ServicesHost &host);

    /// Handles an admission that the daemon has received. It is ignored unless it is signed and
    /// new.
    void admit(const QString &line);
    /// Applies pending admissions. Call it when a new daemon has started, and after a reload.
    void follow();
    /// Adds the admissions, the join notes and the seal to the answer for a joining machine.
    /// Thread: any. @param known a copy of knownLines()
    void complete(
        runner::ConfigReadFor &answer, const QString &nonce, const QStringList &known) const;
    [[nodiscard]] const QStringList &knownLines() const { return m_knownLines; }

private:
    struct Outcome
    {
        QString alarm = {};
        std::optional<QStringList> known = {}; ///< The known admissions; unset without a join key.
        bool isWritten = false;
    };
    // These two run on the worker thread.
    [[nodiscard]] Outcome applyAdmissions(
        const QByteArray &loadedYaml, const QStringList &receivedLines);
    /// Replaces the file with @p wantedYaml. Returns the reason for a failure, or an empty string.
    [[nodiscard]] QString writeConfigFile(
        const QByteArray &loadedYaml, const QByteArray &wantedYaml);

    const QString m_file;
    const QString m_stateFolder;
    const QString m_self;
    const KeptConfig &m_kept;
    runner::DaemonLine &m_line;
    runner::ServicesHost &m_host;
    QStringList m_pendingLines; ///< Admissions from the daemon that are not yet processed.
    QStringList m_knownLines; ///< The latest admission of each machine, stored or pending.
    bool m_isBusy = false;
    bool m_isRerunDue = false; ///< follow() was called while the worker was busy.
    // Only the worker thread uses these two.
    runner::Admissions m_receivedAdmissions; ///< All that were verified since the runner started.
    QByteArray m_writtenYaml; ///< The content last written, which may not be reloaded yet.
    QObject m_receiver;
    /// Declared last, so that it is joined before other members are destroyed.
    QThreadPool m_thread;
};

} // namespace clustd::daemon
