#include "provisioning/file_change.h"

#include "config/config_differences.h"
#include "provisioning/deferred_signals.h"
#include "provisioning/invitations.h"
#include "provisioning/membership.h"
#include "runner/config_revision.h"
#include "util/trusted_file.h"

#include <QFile>
#include <QJsonArray>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

FileChange::FileChange(QString file, DaemonAccess &daemon, HostCheck checkLastResort)
    : m_file(std::move(file))
    , m_daemon(daemon)
    , m_checkLastResort(std::move(checkLastResort))
{
}

Result<QJsonObject> FileChange::ask(const QJsonObject &question)
{
    const QString step = question[u"step"_s].toString();
    if (step == u"check") {
        m_checkRequest = question;
        return check();
    }
    if (!m_proposed.config || (step != u"put" && step != u"undo"))
        return fail(ErrorCode::Usage, {}, u"this is no step of 'clustd apply'"_s);
    const DeferredSignals deferred;
    const Result<void> done = step == u"put"
        ? put()
        : undo(QByteArray::fromBase64(question[u"previous"_s].toString().toLatin1()));
    if (!done)
        return fail(done.error());
    return QJsonObject{{u"ok"_s, true}};
}

Result<QJsonObject> FileChange::check()
{
    m_previous = config::loadConfig(m_file);
    if (m_previous.yaml.isEmpty() || m_previous.isOfOthers)
        return fail(ErrorCode::Refused, {}, m_previous.faultText().section(u'\n', 0, 0),
            u"a new machine gets its file by 'clustd join'"_s);
    if (!m_lock) {
        Result<CommandLock> lock = CommandLock::acquire(m_file);
        if (!lock)
            return fail(lock.error());
        m_lock.emplace(std::move(*lock));
    }
    m_proposed = config::parseConfig(
        QByteArray::fromBase64(m_checkRequest[u"config"_s].toString().toLatin1()), m_file);
    if (!m_proposed.config)
        return fail(ErrorCode::Config, {}, m_proposed.faultText());
    const config::Config &proposed = *m_proposed.config;
    const config::Config &previous = m_previous.asFarAsRead;
    if (m_previous.config && proposed.cluster.id != previous.cluster.id)
        return fail(ErrorCode::Refused, m_file,
            u"would make this machine %1, and it is %2"_s.arg(
                QString::fromStdString(proposed.cluster.id.value()),
                QString::fromStdString(previous.cluster.id.value())),
            u"remove cluster.id; to rename a machine, copy the file yourself"_s);
    if (proposed.drivers != previous.drivers) {
        for (const Finding &one : examineDrivers(proposed)) {
            if (one.health == Health::Fault && !one.isUncertain && !one.isMissingFile
                && !one.isResourceInUse)
                return fail(ErrorCode::Refused, {}, one.what, one.remedy);
        }
    }
    if (proposed.lastResort != previous.lastResort || proposed.watchdog != previous.watchdog) {
        for (const Finding &one : m_checkLastResort(proposed)) {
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
    if (isEditedInPlace()) {
        const Result<QCborMap> unread = reload(true);
        if (!unread)
            return fail(unread.error());
        lines = toStringListFromCbor(unread->value(u"changes"_s));
        keys = changedKeysIn(*unread);
    }
    return QJsonObject{{u"ok"_s, true}, {u"changes"_s, QJsonArray::fromStringList(lines)},
        {u"keys"_s, QJsonArray::fromStringList(keys)},
        {u"previous"_s, QString::fromLatin1(m_previous.yaml.toBase64())}};
}

/// Fails unless the file still contains @p yaml. A user may edit the file while `apply` waits, and
/// clustd rewrites it when a machine joins.
Result<void> FileChange::checkFileContent(const QByteArray &yaml) const
{
    if (config::loadConfig(m_file).yaml == yaml)
        return {};
    return fail(ErrorCode::Refused, {}, m_file + u" was changed while apply was running"_s,
        u"apply again"_s);
}

Result<void> FileChange::put()
{
    if (Result<void> unchanged = checkFileContent(m_previous.yaml); !unchanged)
        return unchanged;
    Result<void> done;
    if (!isEditedInPlace()) {
        m_previousBackup = config::loadConfig(m_file + u".old"_s).yaml;
        // Delete the old backup first. replaceTrustedFile() would preserve its mode, which may be
        // world-readable.
        QFile::remove(m_file + u".old"_s);
        done = replaceTrustedFile(m_file + u".old"_s, m_previous.yaml);
        if (!hasSecretFile(m_proposed.yaml))
            QFile::setPermissions(m_file, QFile::permissions(m_file) & ~QFile::ReadOther);
        if (done)
            done = replaceTrustedFile(m_file, m_proposed.yaml);
    }
    if (done)
        m_previousRevision = runner::recordAppliedRevision(m_proposed);
    const Result<QCborMap> reloaded = done ? reload(false) : fail(done.error());
    m_isInstalled = reloaded.has_value();
    if (m_isInstalled)
        return {};
    if (m_previousRevision)
        runner::restoreRevisionFile(m_proposed, *m_previousRevision);
    // If the reload request got no reply, the daemon may still have loaded the new file.
    Error why = reloaded.error();
    const bool mayBeInForce = why.code == ErrorCode::Timeout || why.code == ErrorCode::Unreachable;
    const bool isRestored
        = isEditedInPlace() ? !mayBeInForce : restoreFiles() && (reload(false) || !mayBeInForce);
    why.code = isRestored ? ErrorCode::Refused : ErrorCode::Timeout;
    return fail(std::move(why));
}

Result<void> FileChange::restoreFiles() const
{
    const QString backup = m_file + u".old"_s;
    if (config::loadConfig(m_file).yaml != m_previous.yaml) {
        if (Result<void> written = replaceTrustedFile(m_file, m_previous.yaml); !written)
            return written;
    }
    if (!m_previousBackup.isEmpty())
        return replaceTrustedFile(backup, m_previousBackup);
    QFile::remove(backup);
    return {};
}

Result<void> FileChange::undo(const QByteArray &previous)
{
    m_isInstalled = false;
    if (Result<void> unchanged = checkFileContent(m_proposed.yaml); !unchanged)
        return unchanged;
    if (m_previousRevision)
        runner::restoreRevisionFile(m_proposed, *m_previousRevision);
    const auto reloadAfter = [this](const Result<void> &written) {
        const Result<QCborMap> reloaded = written ? reload(false) : fail(written.error());
        return reloaded ? Result<void>() : fail(reloaded.error());
    };
    if (!isEditedInPlace())
        return reloadAfter(restoreFiles());
    const QByteArray record = m_previousRevision.value_or(QByteArray());
    if (!m_daemon.isRunning() || runner::revisionMatchesConfig(record, m_proposed))
        return {}; // put() had no effect on a running daemon, so there is nothing to undo.
    // Accept `previous` only if it matches this machine's revision file from before put(). The
    // text comes from another machine, which must not choose the commands that root runs here.
    const config::Loaded restored = config::parseConfig(previous, m_file);
    if (!restored.config || restored.config->cluster.id != m_proposed.config->cluster.id
        || !runner::revisionMatchesConfig(record, restored))
        return fail(ErrorCode::Refused, m_file, u"was edited in place, and has no previous text"_s);
    // The daemon can reload only from the configuration file. So save the user's edit as
    // FILE.edited, write and reload the previous text, and then put the edit back.
    const QString edit = m_file + u".edited"_s;
    if (Result<void> saved = replaceTrustedFile(edit, m_proposed.yaml); !saved)
        return saved;
    Result<void> reloaded = reloadAfter(replaceTrustedFile(m_file, previous));
    if (Result<void> written = replaceTrustedFile(m_file, m_proposed.yaml); !written)
        return written;
    QFile::remove(edit);
    return reloaded;
}

/// Reloads the daemon and returns the changes; a dry run only lists them. Returns no changes if no
/// daemon runs, since it will read the file when it starts.
Result<QCborMap> FileChange::reload(bool isDryRun) const
{
    if (!m_daemon.isRunning())
        return QCborMap();
    return m_daemon.request(u"reload"_s, {{u"dry_run"_s, isDryRun}});
}

Result<void> FileChange::finish() const
{
    const config::Config &config = m_previous.asFarAsRead;
    const auto key = runner::JoinKey::fromText(m_checkRequest[u"key"_s].toString().toLatin1());
    if (!m_isInstalled || !key)
        return {};
    // Store the sender's admissions as already applied, because the installed configuration
    // includes those joins and departures.
    const runner::Admissions own = runner::Admissions::readFrom(*key, config.stateDir);
    const runner::Admissions all(
        *key, own.signedTexts() + m_checkRequest[u"admissions"_s].toVariant().toStringList());
    if (key == runner::JoinKey::readFrom(config.stateDir) && all.signedTexts() == own.signedTexts())
        return {};
    return storeJoinKey(config, *key, all);
}

} // namespace clustd::provisioning
