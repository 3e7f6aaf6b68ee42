#include "runner/machine_list.h"

#include "util/log_categories.h"
#include "util/trusted_file.h"

#include <QFileInfo>

#include <utility>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using runner::Admission;
using runner::Admissions;
using runner::JoinKey;

MachineList::MachineList(const config::Config &config, const KeptConfig &kept,
    runner::DaemonLine &line, runner::ServicesHost &host)
    : m_configFilePath(config.file)
    , m_stateDirectory(config.stateDir)
    , m_localMachineId(QString::fromStdString(config.cluster.id.value()))
    , m_configInSharedMemory(kept)
    , m_daemonConnection(line)
    , m_servicesHost(host)
{
}

void MachineList::admit(const QString &line)
{
    constexpr qsizetype kPendingLinesMax = 1024;
    constexpr qsizetype kLineLengthMax = 512;
    if (m_unprocessedAdmissions.size() < kPendingLinesMax && line.size() <= kLineLengthMax)
        m_unprocessedAdmissions += line;
    follow();
}

void MachineList::follow()
{
    m_isAnotherUpdatePending = m_isWorkerBusy;
    if (std::exchange(m_isWorkerBusy, true))
        return;
    const auto handleOutcome = [this](const UpdateResult &outcome) {
        m_isWorkerBusy = false;
        if (outcome.latestSignedAdmissions) {
            m_latestSignedAdmissions = *outcome.latestSignedAdmissions;
            m_servicesHost.setAlarm(u"admission-waits"_s, outcome.alarmText);
            m_daemonConnection.say(runner::AdmissionsKnown{*outcome.latestSignedAdmissions, true});
        }
        if (outcome.wasConfigFileWritten)
            m_daemonConnection.say(runner::Reload{});
        if (m_isAnotherUpdatePending)
            follow();
    };
    m_workerPool.start([this, handleOutcome, loadedYaml = m_configInSharedMemory.latestYaml(),
                           receivedLines = std::exchange(m_unprocessedAdmissions, {})] {
        QMetaObject::invokeMethod(
            &m_workerResultReceiver,
            [handleOutcome, outcome = applyAdmissions(loadedYaml, receivedLines)] {
                handleOutcome(outcome);
            },
            Qt::QueuedConnection);
    });
}

MachineList::UpdateResult MachineList::applyAdmissions(
    const QByteArray &loadedYaml, const QStringList &receivedLines)
{
    const std::optional<JoinKey> key = JoinKey::readFrom(m_stateDirectory);
    if (!key)
        return {};
    // Verify the earlier admissions again, because `clustd apply` may have replaced the key.
    m_receivedAdmissions
        = Admissions(*key, m_receivedAdmissions.signedAdmissionTexts() + receivedLines);
    if (const auto localDeparture = key->verify(
            QString::fromUtf8(runner::readStateFile(m_stateDirectory, runner::kDepartureFileName))))
        m_receivedAdmissions.add(*localDeparture);
    Admissions applied = Admissions::readFrom(*key, m_stateDirectory);
    Admissions known = applied;
    const QByteArray stored = applied.toFileContent();
    QByteArray updatedYaml = loadedYaml;
    QStringList changes;
    QString problem;
    for (const Admission &one : m_receivedAdmissions.all()) {
        if (!known.add(one))
            continue;
        // Keep this machine's own entry: a configuration without it would be invalid.
        const bool isOwnDeparture = one.entry.id == m_localMachineId && !one.entry.role;
        const Result<QByteArray> changed
            = isOwnDeparture ? updatedYaml : config::withEntry(updatedYaml, one.entry);
        if (changed && *changed == updatedYaml) {
            applied.add(one);
            continue;
        }
        changes += one.entry.role ? u"write '- %1'"_s.arg(config::formatMachineEntry(one.entry))
                                  : u"remove "_s + one.entry.id;
        problem = changed ? problem : changed.error().text();
        updatedYaml = changed.value_or(updatedYaml);
    }
    if (applied.toFileContent() != stored) {
        const QString path
            = m_stateDirectory + u'/' + QLatin1StringView(runner::kAdmissionsFileName);
        if (const Result<void> kept = replaceTrustedFile(path, applied.toFileContent()); !kept)
            qCWarning(lcDaemon).noquote() << kept.error().text();
    }
    // Forget what is stored as applied. While `clustd apply` replaces the key, that list can be
    // unreadable for a moment, and these admissions would then be applied again.
    QStringList pending = m_receivedAdmissions.signedAdmissionTexts();
    const Admissions durable = Admissions::readFrom(*key, m_stateDirectory);
    for (const Admission &one : m_receivedAdmissions.all()) {
        if (one.sequenceNumber <= durable.numberOf(one.entry.id))
            pending.removeAll(one.signedText);
    }
    m_receivedAdmissions = Admissions(*key, pending);
    if (problem.isEmpty() && updatedYaml != loadedYaml)
        problem = writeConfigFile(loadedYaml, updatedYaml);
    return {problem.isEmpty() ? QString()
                              : u"%1. In cluster.machines: %2; then run 'clustd reload'"_s.arg(
                                  problem, changes.join(u", "_s)),
        known.signedAdmissionTexts(), problem.isEmpty() && updatedYaml != loadedYaml};
}

QString MachineList::writeConfigFile(const QByteArray &loadedYaml, const QByteArray &updatedYaml)
{
    const config::Loaded now = config::loadConfig(m_configFilePath);
    // Do not touch a file that the user has edited but not reloaded. The reload that follows this
    // write would also apply those edits, which may be unfinished.
    if (now.yaml != loadedYaml && now.yaml != m_lastWrittenYaml)
        return m_configFilePath + u" was changed and not reloaded, so clustd does not edit it"_s;
    if (!QFileInfo(m_configFilePath).permission(QFile::WriteOwner))
        return m_configFilePath + u" is read-only, so clustd does not edit it"_s;
    if (const config::Loaded parsed = config::parseConfig(updatedYaml, m_configFilePath);
        !parsed.config)
        return u"the updated file would be invalid: "_s + parsed.faultText().section(u'\n', 0, 0);
    if (now.yaml != updatedYaml) {
        if (const Result<void> written = replaceTrustedFile(m_configFilePath, updatedYaml);
            !written)
            return written.error().text();
        qCInfo(lcDaemon).noquote()
            << u"a machine has joined or is leaving -> updated "_s + m_configFilePath;
    }
    m_lastWrittenYaml = updatedYaml;
    return {};
}

void MachineList::complete(
    runner::ConfigReadFor &answer, const QString &nonce, const QStringList &known) const
{
    if (const std::optional<JoinKey> key = JoinKey::readFrom(m_stateDirectory)) {
        answer.admissions = Admissions::readFrom(*key, m_stateDirectory).signedAdmissionTexts();
        for (const QString &line : known) {
            if (!answer.admissions.contains(line))
                answer.admissions += runner::kPendingAdmissionPrefix + line;
        }
        answer.admissions += QString::fromUtf8(
            runner::readStateFile(m_stateDirectory, runner::kJoinNotesFileName))
                                 .split(u'\n', Qt::SkipEmptyParts);
        answer.admissions += runner::formatNonceForJoinReply(nonce);
        answer.seal = key->signJoinConfig(answer.yaml, answer.admissions);
    }
}

} // namespace clustd::daemon
