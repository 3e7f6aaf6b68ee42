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
/// Drivers and notifications read their own files at each use. The cluster secret is not watched:
/// it changes only with a reload, once the other machines know it.
///
/// Thread: the runner's main thread; files are read on the worker. Owner: the runner.
/// Errors: alarms.
class RenewedFiles : public QObject
{
    Q_OBJECT
public:
    /// All arguments outlive this object.
    RenewedFiles(const KeptConfig &kept, runner::DaemonLine &line, runner::ServicesHost &host,
        Worker &worker);

    /// To be called at the start and after each reload.
    void follow(const config::Config &config);

private:
    void pollFiles();
    void onRead(const QByteArray &stamp, const Result<KeptConfig::Files> &files);
    void checkCertificates();

    const KeptConfig &m_kept;
    runner::DaemonLine &m_line;
    runner::ServicesHost &m_host;
    Worker &m_worker;
    quint64 m_reloads = 0; ///< Counts reloads, so that outdated results can be discarded.
    bool m_isReading = false;
    bool m_hasRenewed = false; ///< FilesRenewed was sent since the last reload
    QList<yaml::RenewedFile> m_files;
    QByteArray m_stamp; ///< The stampOf() the files when they were last read.
    int m_failures = 0; ///< Failed attempts to read the files since they changed.
    bool m_isRefused = false; ///< The files are invalid, so their previous content stays in use.
    QDateTime m_checkedAt; ///< When the certificates' expiry was last checked.
    QTimer m_pollTimer;
};

} // namespace clustd::daemon
