#pragma once

#include "runner/admissions.h"
#include "runner/daemon_line.h"
#include "runner/kept_config.h"
#include "runner/services_host.h"

#include <QObject>
#include <QThreadPool>

namespace clustd::daemon {

/// Writes who has joined or left into `cluster.machines` of this machine's file, once each, and has
/// it reloaded. Nothing else of the file is ever changed.
///
/// Thread: the runner's main thread; files are read and written in another, since the lease passes
/// through that one. Owner: the runner. Errors: the alarm `admission-waits`.
class MachineList
{
public:
    /// All outlive this object.
    MachineList(const config::Config &config, const KeptConfig &kept, runner::DaemonLine &line,
        runner::ServicesHost &host);

    /// What a daemon has heard; ignored unless it is signed and new.
    void admit(const QString &line);
    /// There is another daemon, or the configuration was read again.
    void follow();
    /// Adds what a machine that joins needs beside the file.
    void complete(runner::ConfigReadFor &answer, const QString &nonce) const;

private:
    struct Outcome
    {
        QString alarm = {};
        std::optional<QStringList> known = {}; ///< Nothing: there is no key
        bool isWritten = false;
    };
    // In the other thread:
    [[nodiscard]] Outcome applyAdmissions(
        const QByteArray &loadedYaml, const QStringList &receivedLines);
    /// @return why the file cannot become @p wanted; empty: it has
    [[nodiscard]] QString writeConfigFile(
        const QByteArray &loadedYaml, const QByteArray &wantedYaml);

    const QString m_file;
    const QString m_stateFolder;
    const QString m_self;
    const KeptConfig &m_kept;
    runner::DaemonLine &m_line;
    runner::ServicesHost &m_host;
    QStringList m_pendingLines; ///< By the daemon, and not looked at yet
    bool m_isBusy = false;
    bool m_isRerunDue = false; ///< Once more, after that
    // The other thread's:
    runner::Admissions m_receivedAdmissions; ///< Since this process began
    QByteArray m_writtenYaml; ///< The file, while its reload is to come
    QObject m_receiver;
    QThreadPool m_thread; ///< Last: it waits for its work
};

} // namespace clustd::daemon
