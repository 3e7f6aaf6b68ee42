#pragma once

#include "runner/daemon_line.h"
#include "runner/kept_config.h"
#include "runner/services_host.h"
#include "runner/worker.h"

#include <QDateTime>
#include <QObject>
#include <QTimer>

namespace clustd::daemon {

/// Watches the certificate, password and token files that the daemon uses, and sends renewed
/// content to the daemon, which cannot open files. Raises alarms for unusable files and for
/// certificates that expire soon.
///
/// These files are not watched:
/// - The files of drivers and notifications, because they are read at each use.
/// - The cluster secret, because a new secret must not take effect before the other machines have
///   it. The operator applies it with a reload.
///
/// Thread: the runner's main thread; files are read on the worker. Owner: the runner.
class RenewedFiles : public QObject
{
    Q_OBJECT
public:
    /// All arguments outlive this object.
    RenewedFiles(const KeptConfig &configCache, runner::DaemonLine &line,
        runner::ServicesHost &host, Worker &worker);

    /// Starts watching the files that the configuration names. Call it at startup and after each
    /// reload.
    void follow(const config::Config &config);

private:
    void pollFiles();
    void handleWatchedFilesRead(const QByteArray &stamp, const Result<KeptConfig::Files> &files);
    void checkCertificateExpiry();

    const KeptConfig &m_configInSharedMemory;
    runner::DaemonLine &m_daemonConnection;
    runner::ServicesHost &m_servicesHost;
    Worker &m_worker;
    /// Counts the reloads, so that files that were read before a reload can be discarded.
    quint64 m_reloadCount = 0;
    bool m_isReading = false;
    /// True if renewed files have been sent to the daemon since the last reload.
    bool m_hasSentRenewedFiles = false;
    QList<yaml::RenewedFile> m_watchedCredentialFiles;
    /// A fingerprint of the files' metadata when they were last read, used to detect changes.
    QByteArray m_filesFingerprint;
    int m_readFailureCount = 0; ///< Failed attempts to read the files since they changed.
    /// True if the changed files are invalid, so that their previous content stays in use.
    bool m_areWatchedFilesInvalid = false;
    QDateTime m_certificatesCheckedAt; ///< When the certificates' expiry was last checked.
    QTimer m_pollTimer;
};

} // namespace clustd::daemon
