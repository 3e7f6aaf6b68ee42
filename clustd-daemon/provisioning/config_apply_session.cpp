#include "provisioning/config_apply_session.h"

#include "config/config_differences.h"
#include "config/rejected_values.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/invitations.h"
#include "provisioning/membership.h"
#include "runner/config_revision.h"
#include "util/trusted_file.h"

#include <QFile>
#include <QJsonArray>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

ConfigApplySession::ConfigApplySession(
    QString file, DaemonAccess &daemon, HostPreflightCheck checkLastResort)
    : m_configFilePath(std::move(file))
    , m_daemon(daemon)
    , m_checkHostFencingSupport(std::move(checkLastResort))
{
}

Result<QJsonObject> ConfigApplySession::handleRequest(const QJsonObject &question)
{
    const QString step = question[u"step"_s].toString();
    if (step == u"check") {
        m_configCheckRequest = question;
        return validateProposedConfig();
    }
    if (!m_proposedConfig.config || (step != u"put" && step != u"undo"))
        return fail(ErrorCode::Usage, {}, u"unexpected step of 'clustd apply'"_s);
    const DeferredSignals deferred;
    const Result<void> done = step == u"put"
        ? installProposedConfig()
        : rollBackConfig(QByteArray::fromBase64(question[u"previous"_s].toString().toLatin1()));
    if (!done)
        return fail(done.error());
    return QJsonObject{{u"ok"_s, true}};
}

Result<QJsonObject> ConfigApplySession::validateProposedConfig()
{
    m_previousConfig = config::loadConfig(m_configFilePath);
    if (m_previousConfig.yaml.isEmpty() || m_previousConfig.isOfOthers)
        return fail(ErrorCode::Refused, {}, m_previousConfig.faultText().section(u'\n', 0, 0),
            u"set up a new machine with 'clustd join'"_s);
    if (!m_commandLock) {
        Result<CommandLock> lock = CommandLock::acquire(m_configFilePath);
        if (!lock)
            return fail(lock.error());
        m_commandLock.emplace(std::move(*lock));
    }
    m_proposedConfig = config::parseConfig(
        QByteArray::fromBase64(m_configCheckRequest[u"config"_s].toString().toLatin1()),
        m_configFilePath);
    config::refuseRejectedValues(m_proposedConfig);
    config::refuseFailingRestarts(m_proposedConfig, m_previousConfig.asFarAsRead.drivers);
    if (!m_proposedConfig.config)
        return fail(ErrorCode::Config, {}, m_proposedConfig.faultText());
    const config::Config &proposed = *m_proposedConfig.config;
    const config::Config &previous = m_previousConfig.asFarAsRead;
    if (m_previousConfig.config && proposed.cluster.id != previous.cluster.id)
        return fail(ErrorCode::Refused, m_configFilePath,
            u"would rename this machine from %2 to %1"_s.arg(
                QString::fromStdString(proposed.cluster.id.value()),
                QString::fromStdString(previous.cluster.id.value())),
            u"remove cluster.id; to rename a machine, copy the file yourself"_s);
    if (const Result<void> kept = checkKeepsRecentAdmissions(); !kept)
        return fail(kept.error());
    if (proposed.drivers != previous.drivers) {
        for (const Finding &one : examineDrivers(proposed)) {
            if (one.health == Health::Fault && !one.isFaultUncertain && !one.isMissingFile
                && !one.isRequiredResourceBusy)
                return fail(ErrorCode::Refused, {}, one.what, one.remedy);
        }
    }
    if (proposed.lastResort != previous.lastResort || proposed.watchdog != previous.watchdog) {
        for (const Finding &one : m_checkHostFencingSupport(proposed)) {
            if (one.health == Health::Fault)
                return fail(ErrorCode::Refused, {}, one.what, one.remedy);
        }
    }
    QStringList lines;
    QStringList keys;
    for (const config::Difference &one : config::configDifferences(previous, proposed)) {
        lines += u"%1: %2%3"_s.arg(one.key, one.what,
            one.needsRestart ? u" (takes effect when the daemon is restarted)"_s : QString());
        keys += one.key;
    }
    if (isProposedConfigAlreadyInFile()) {
        const Result<QCborMap> unread = reloadDaemon(true);
        if (!unread)
            return fail(unread.error());
        lines = toStringListFromCbor(unread->value(u"changes"_s));
        keys = changedKeysIn(*unread);
    }
    return QJsonObject{{u"ok"_s, true}, {u"changes"_s, QJsonArray::fromStringList(lines)},
        {u"keys"_s, QJsonArray::fromStringList(keys)},
        {u"previous"_s, QString::fromLatin1(m_previousConfig.yaml.toBase64())}};
}

/// Fails if the proposed configuration undoes a join or departure that the applying machine has not
/// processed. clustd does not write to a file that is being edited, so the user may not know of it.
Result<void> ConfigApplySession::checkKeepsRecentAdmissions() const
{
    const auto key
        = runner::JoinKey::fromText(m_configCheckRequest[u"key"_s].toString().toLatin1());
    if (!key)
        return {};
    const runner::Admissions processed(
        *key, m_configCheckRequest[u"admissions"_s].toVariant().toStringList());
    const QList<runner::Admission> applied
        = runner::Admissions::readFrom(*key, m_previousConfig.asFarAsRead.stateDir).all();
    for (const runner::Admission &one : applied) {
        const auto isReflectedIn = [&one](const QByteArray &yaml) {
            return config::withEntry(yaml, one.entry).value_or(QByteArray()) == yaml;
        };
        if (one.sequenceNumber <= processed.numberOf(one.entry.id)
            || !isReflectedIn(m_previousConfig.yaml) || isReflectedIn(m_proposedConfig.yaml))
            continue;
        if (one.entry.role)
            return fail(ErrorCode::Refused, {},
                u"%1 has joined, but the new file lacks its entry"_s.arg(one.entry.id),
                u"write '- %1' in cluster.machines"_s.arg(config::formatMachineEntry(one.entry)));
        return fail(ErrorCode::Refused, {},
            u"%1 has left, but the new file still lists it"_s.arg(one.entry.id),
            u"remove it from cluster.machines"_s);
    }
    return {};
}

/// Fails unless the file still contains @p yaml. A user may edit the file while `apply` waits, and
/// clustd rewrites it when a machine joins.
Result<void> ConfigApplySession::checkFileStillContains(const QByteArray &yaml) const
{
    if (config::loadConfig(m_configFilePath).yaml == yaml)
        return {};
    return fail(ErrorCode::Refused, {},
        m_configFilePath + u" was changed while apply was running"_s, u"apply again"_s);
}

Result<void> ConfigApplySession::installProposedConfig()
{
    if (Result<void> unchanged = checkFileStillContains(m_previousConfig.yaml); !unchanged)
        return unchanged;
    Result<void> done;
    if (!isProposedConfigAlreadyInFile()) {
        m_overwrittenBackupContent = config::loadConfig(m_configFilePath + u".old"_s).yaml;
        // Delete the old backup first. replaceTrustedFile() would preserve its mode, which may be
        // world-readable.
        QFile::remove(m_configFilePath + u".old"_s);
        done = replaceTrustedFile(m_configFilePath + u".old"_s, m_previousConfig.yaml);
        if (!hasSecretFile(m_proposedConfig.yaml))
            QFile::setPermissions(
                m_configFilePath, QFile::permissions(m_configFilePath) & ~QFile::ReadOther);
        if (done)
            done = replaceTrustedFile(m_configFilePath, m_proposedConfig.yaml);
    }
    if (done)
        m_previousRevisionContent = runner::recordAppliedRevision(m_proposedConfig);
    const Result<QCborMap> reloaded = done ? reloadDaemon(false) : fail(done.error());
    m_isProposedConfigInstalled = reloaded.has_value();
    if (m_isProposedConfigInstalled)
        return {};
    if (m_previousRevisionContent)
        runner::restoreRevisionFile(m_proposedConfig, *m_previousRevisionContent);
    // Restore the previous configuration, and return Refused if that succeeds. A reload that got no
    // reply may still have taken effect, so a second reload must then confirm the rollback.
    Error why = reloaded.error();
    const bool mayBeInForce = why.code == ErrorCode::Timeout || why.code == ErrorCode::Unreachable;
    const bool isRestored = isProposedConfigAlreadyInFile()
        ? !mayBeInForce
        : restoreConfigAndBackupFiles() && (reloadDaemon(false) || !mayBeInForce);
    why.code = isRestored ? ErrorCode::Refused : ErrorCode::Timeout;
    return fail(std::move(why));
}

Result<void> ConfigApplySession::restoreConfigAndBackupFiles() const
{
    const QString backup = m_configFilePath + u".old"_s;
    if (config::loadConfig(m_configFilePath).yaml != m_previousConfig.yaml) {
        if (Result<void> written = replaceTrustedFile(m_configFilePath, m_previousConfig.yaml);
            !written)
            return written;
    }
    if (!m_overwrittenBackupContent.isEmpty())
        return replaceTrustedFile(backup, m_overwrittenBackupContent);
    QFile::remove(backup);
    return {};
}

Result<void> ConfigApplySession::rollBackConfig(const QByteArray &previous)
{
    m_isProposedConfigInstalled = false;
    if (Result<void> unchanged = checkFileStillContains(m_proposedConfig.yaml); !unchanged)
        return unchanged;
    if (m_previousRevisionContent)
        runner::restoreRevisionFile(m_proposedConfig, *m_previousRevisionContent);
    const auto reloadAfter = [this](const Result<void> &written) {
        const Result<QCborMap> reloaded = written ? reloadDaemon(false) : fail(written.error());
        return reloaded ? Result<void>() : fail(reloaded.error());
    };
    if (!isProposedConfigAlreadyInFile())
        return reloadAfter(restoreConfigAndBackupFiles());
    const QByteArray record = m_previousRevisionContent.value_or(QByteArray());
    // `record` identifies the configuration that the daemon used before this `apply`. There is
    // nothing to undo if that is already the proposed configuration, or if no daemon runs.
    if (!m_daemon.isRunning() || runner::isRevisionRecordOfConfig(record, m_proposedConfig))
        return {};
    // The user has overwritten the old configuration here, so `previous` is another machine's copy.
    // Accept the copy only if it matches the configuration that this machine used before. Otherwise
    // the other machine could choose the commands that root runs here.
    const config::Loaded restored = config::parseConfig(previous, m_configFilePath);
    if (!restored.config || restored.config->cluster.id != m_proposedConfig.config->cluster.id
        || !runner::isRevisionRecordOfConfig(record, restored))
        return fail(ErrorCode::Refused, m_configFilePath,
            u"was edited in place, and there is no previous version to restore"_s);
    // Roll back the running daemon, but keep the user's edit in the configuration file. The daemon
    // can reload only from that file. So save the edit as FILE.edited, write and reload the
    // previous configuration, and then put the edit back.
    const QString edit = m_configFilePath + u".edited"_s;
    if (Result<void> saved = replaceTrustedFile(edit, m_proposedConfig.yaml); !saved)
        return saved;
    Result<void> reloaded = reloadAfter(replaceTrustedFile(m_configFilePath, previous));
    if (Result<void> written = replaceTrustedFile(m_configFilePath, m_proposedConfig.yaml);
        !written)
        return written;
    QFile::remove(edit);
    return reloaded;
}

/// Reloads the daemon and returns the changes; a dry run only lists them. Returns no changes if no
/// daemon runs, since it will read the file when it starts.
Result<QCborMap> ConfigApplySession::reloadDaemon(bool isDryRun) const
{
    if (!m_daemon.isRunning())
        return QCborMap();
    return m_daemon.request(u"reload"_s, {{u"dry_run"_s, isDryRun}});
}

Result<void> ConfigApplySession::storeJoinKeyIfConfigInstalled() const
{
    const config::Config &config = m_previousConfig.asFarAsRead;
    const auto key
        = runner::JoinKey::fromText(m_configCheckRequest[u"key"_s].toString().toLatin1());
    if (!m_isProposedConfigInstalled || !key)
        return {};
    // Store the request's admissions as already processed, so that the runner does not repeat them.
    // The new configuration already includes those joins and departures.
    const runner::Admissions storedAdmissions = runner::Admissions::readFrom(*key, config.stateDir);
    const runner::Admissions all(*key,
        storedAdmissions.signedAdmissionTexts()
            + m_configCheckRequest[u"admissions"_s].toVariant().toStringList());
    if (key == runner::JoinKey::readFrom(config.stateDir)
        && all.signedAdmissionTexts() == storedAdmissions.signedAdmissionTexts())
        return {};
    return storeJoinKey(config, *key, all);
}

} // namespace clustd::provisioning
