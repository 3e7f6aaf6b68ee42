#include "runner/renewed_files.h"

#include "config/certificates.h"
#include "util/log_categories.h"

#include <QFile>

#include <sys/stat.h>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// The interval at which the files are checked for changes. It is short because the master may need
/// a changed etcd password to renew its lease.
constexpr auto kRenewalPollInterval = 1s;
/// The number of failed reads after which changed files count as invalid. A few failures are
/// normal, because a certificate and its key are not replaced at the same instant.
constexpr int kReadFailuresMax = 10;
constexpr qint64 kCertificateCheckIntervalSeconds = 3600;
const QString kConfigInvalidAlarm = u"config-invalid"_s;

/// Returns a value that changes whenever one of @p files does. A missing file contributes zeros.
QByteArray fileMetadataFingerprint(const QList<yaml::RenewedFile> &files)
{
    QByteArray stamp;
    for (const yaml::RenewedFile &file : files) {
        struct stat info = {};
        if (::stat(QFile::encodeName(file.path).constData(), &info) != 0)
            info = {};
        for (const qint64 number : {qint64(info.st_dev), qint64(info.st_ino), qint64(info.st_size),
                 qint64(info.st_mtim.tv_sec), qint64(info.st_mtim.tv_nsec),
                 qint64(info.st_ctim.tv_sec), qint64(info.st_ctim.tv_nsec)})
            stamp += QByteArray::number(number) + ' ';
    }
    return stamp;
}

} // namespace

RenewedFiles::RenewedFiles(const KeptConfig &configCache, runner::DaemonLine &line,
    runner::ServicesHost &host, Worker &worker)
    : m_configInSharedMemory(configCache)
    , m_daemonConnection(line)
    , m_servicesHost(host)
    , m_worker(worker)
{
    m_pollTimer.setInterval(kRenewalPollInterval);
    connect(&m_pollTimer, &QTimer::timeout, this, &RenewedFiles::pollFiles);
}

void RenewedFiles::follow(const config::Config &config)
{
    ++m_reloadCount;
    // Send the files to the daemon again. A FilesRenewed message from before this reload may still
    // be in transit, and would overwrite the reloaded content with old content. The new message
    // arrives after it and restores the current content.
    if (std::exchange(m_hasSentRenewedFiles, false))
        m_daemonConnection.say(runner::FilesRenewed{m_configInSharedMemory.content()});
    m_watchedCredentialFiles = config.renewed;
    // Force the next poll to read the files, because one may have been renewed since the
    // configuration was read.
    m_filesFingerprint.clear();
    m_readFailureCount = 0;
    if (m_watchedCredentialFiles.isEmpty())
        m_pollTimer.stop();
    else
        m_pollTimer.start();
    if (std::exchange(m_areWatchedFilesInvalid, false))
        m_servicesHost.setAlarm(kConfigInvalidAlarm, {});
    checkCertificateExpiry();
}

void RenewedFiles::pollFiles()
{
    if (m_certificatesCheckedAt.secsTo(QDateTime::currentDateTimeUtc())
        >= kCertificateCheckIntervalSeconds)
        checkCertificateExpiry();
    if (std::exchange(m_isReading, true))
        return;
    m_worker.run(
        [files = m_watchedCredentialFiles, known = m_filesFingerprint,
            content = m_configInSharedMemory.content()] {
            const QByteArray stamp = fileMetadataFingerprint(files);
            return std::pair(stamp,
                stamp == known ? std::nullopt : std::optional(KeptConfig::readFiles(content)));
        },
        [this, reloads = m_reloadCount](const auto &found) {
            m_isReading = false;
            if (reloads == m_reloadCount && found.second)
                handleWatchedFilesRead(found.first, *found.second);
        });
}

void RenewedFiles::handleWatchedFilesRead(
    const QByteArray &stamp, const Result<KeptConfig::Files> &files)
{
    if (!files && ++m_readFailureCount <= kReadFailuresMax)
        return;
    m_filesFingerprint = stamp;
    m_readFailureCount = 0;
    if (!files || m_areWatchedFilesInvalid)
        m_servicesHost.setAlarm(kConfigInvalidAlarm,
            files ? QString() : files.error().text() + u" (the previous version stays in use)"_s);
    m_areWatchedFilesInvalid = !files;
    if (files && m_configInSharedMemory.takeFiles(*files)) {
        qCInfo(lcConfig, "a certificate, password or token was renewed -> using the new one");
        m_daemonConnection.say(runner::FilesRenewed{m_configInSharedMemory.content()});
        m_hasSentRenewedFiles = true;
    }
    checkCertificateExpiry();
}

void RenewedFiles::checkCertificateExpiry()
{
    m_certificatesCheckedAt = QDateTime::currentDateTimeUtc();
    m_worker.run(
        [files = m_watchedCredentialFiles, now = m_certificatesCheckedAt] {
            return config::endingCertificates(files, now);
        },
        [this](const QList<yaml::Finding> &found) {
            QStringList ending;
            for (const yaml::Finding &one : found)
                ending += u"%1: %2; %3"_s.arg(one.key, one.what, one.remedy);
            m_servicesHost.setAlarm(u"certificate-expires"_s, ending.join(u"; "_s));
        });
}

} // namespace clustd::daemon
