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
    : m_file(config.file)
    , m_stateFolder(config.stateDir)
    , m_self(QString::fromStdString(config.cluster.id.value()))
    , m_kept(kept)
    , m_line(line)
    , m_host(host)
{
}

void MachineList::admit(const QString &line)
{
    constexpr qsizetype kWaitingMost = 1024;
    constexpr qsizetype kLengthMost = 512;
    if (m_said.size() < kWaitingMost && line.size() <= kLengthMost)
        m_said += line;
    follow();
}

void MachineList::follow()
{
    m_isDue = m_isBusy;
    if (std::exchange(m_isBusy, true))
        return;
    const auto tell = [this](const Outcome &outcome) {
        m_isBusy = false;
        if (outcome.known) {
            m_host.setAlarm(u"admission-waits"_s, outcome.alarm);
            m_line.say(runner::AdmissionsKnown{*outcome.known, true});
        }
        if (outcome.isWritten)
            m_line.say(runner::Reload{});
        if (m_isDue)
            follow();
    };
    m_thread.start([this, tell, read = m_kept.latestYaml(), said = std::exchange(m_said, {})] {
        QMetaObject::invokeMethod(
            &m_receiver, [tell, outcome = settle(read, said)] { tell(outcome); },
            Qt::QueuedConnection);
    });
}

MachineList::Outcome MachineList::settle(const QByteArray &read, const QStringList &said)
{
    const std::optional<JoinKey> key = JoinKey::readFrom(m_stateFolder);
    if (!key)
        return {};
    for (const Admission &one : Admissions(*key, said).all())
        m_heard.add(one);
    if (const auto own = key->verify(
            QString::fromUtf8(runner::readStateFile(m_stateFolder, runner::kDepartureName))))
        m_heard.add(*own);
    Admissions done = Admissions::readFrom(*key, m_stateFolder);
    Admissions known = done;
    const QByteArray stored = done.text();
    QByteArray wanted = read;
    QStringList changes;
    QString trouble;
    for (const Admission &one : m_heard.all()) {
        if (!known.add(one))
            continue;
        // A file without its own machine would be refused.
        const bool isOwnEnd = one.entry.id == m_self && !one.entry.role;
        const Result<QByteArray> changed = isOwnEnd ? wanted : config::withEntry(wanted, one.entry);
        if (changed && *changed == wanted) {
            done.add(one);
            continue;
        }
        changes += one.entry.role ? u"write '- %1'"_s.arg(config::entryText(one.entry))
                                  : u"remove "_s + one.entry.id;
        trouble = changed ? trouble : changed.error().text();
        wanted = changed.value_or(wanted);
    }
    if (done.text() != stored) {
        const QString path = m_stateFolder + u'/' + QLatin1StringView(runner::kAdmissionsName);
        if (const Result<void> kept = replaceTrustedFile(path, done.text()); !kept)
            qCWarning(lcDaemon).noquote() << kept.error().text();
    }
    if (trouble.isEmpty() && wanted != read)
        trouble = write(read, wanted);
    return {trouble.isEmpty() ? QString()
                              : u"%1. In cluster.machines: %2; then run 'clustd reload'"_s.arg(
                                  trouble, changes.join(u", "_s)),
        known.lines(), trouble.isEmpty() && wanted != read};
}

QString MachineList::write(const QByteArray &read, const QByteArray &wanted)
{
    const config::Loaded now = config::loadConfig(m_file);
    // A reload would also apply what somebody is still working on.
    if (now.yaml != read && now.yaml != m_written)
        return m_file + u" was changed and not reloaded, so clustd leaves it alone"_s;
    if (!QFileInfo(m_file).permission(QFile::WriteOwner))
        return m_file + u" is read-only, so clustd leaves it alone"_s;
    if (const config::Loaded fresh = config::parseConfig(wanted, m_file); !fresh.config)
        return u"with it the file would be refused: "_s + fresh.faultText().section(u'\n', 0, 0);
    if (now.yaml != wanted) {
        if (const Result<void> written = replaceTrustedFile(m_file, wanted); !written)
            return written.error().text();
        qCInfo(lcDaemon).noquote() << u"a machine has joined or leaves -> written to "_s + m_file;
    }
    m_written = wanted;
    return {};
}

void MachineList::complete(runner::ConfigReadFor &answer, const QString &nonce) const
{
    if (const std::optional<JoinKey> key = JoinKey::readFrom(m_stateFolder)) {
        answer.admissions = Admissions::readFrom(*key, m_stateFolder).lines();
        answer.admissions
            += QString::fromUtf8(runner::readStateFile(m_stateFolder, runner::kJoinNotesName))
                   .split(u'\n', Qt::SkipEmptyParts);
        answer.admissions += runner::nonceLine(nonce);
        answer.seal = key->seal(answer.yaml, answer.admissions);
    }
}

} // namespace clustd::daemon
