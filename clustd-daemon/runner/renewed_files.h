#pragma once

#include "runner/daemon_line.h"
#include "runner/kept_config.h"
#include "runner/services_host.h"
#include "runner/worker.h"

#include <QDateTime>
#include <QObject>
#include <QTimer>

namespace clustd::daemon {

/// Certificates, passwords and tokens that the daemon uses are those on disk: what is renewed in
/// its place goes to the daemon, which can open no file. People hear of what cannot be used, and of
/// what ends soon.
///
/// Drivers and notifications read theirs at each use. The cluster's secret is none of these: it
/// changes with a reload, when the other machines know it.
///
/// Thread: the runner's main thread; files are read on the worker. Owner: the runner.
/// Errors: alarms.
class RenewedFiles : public QObject
{
    Q_OBJECT
public:
    /// All outlive this object.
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
    quint64 m_reloads = 0; ///< A result from before the last reload is dropped
    bool m_isReading = false;
    bool m_hasRenewed = false; ///< FilesRenewed was sent since the last reload
    QList<yaml::RenewedFile> m_files;
    QByteArray m_stamp; ///< Of the files that are in use
    int m_failures = 0; ///< To read them, since they changed
    bool m_isRefused = false; ///< What was there before stays in use
    QDateTime m_checkedAt; ///< Whether a certificate ends soon
    QTimer m_pollTimer;
};

} // namespace clustd::daemon
