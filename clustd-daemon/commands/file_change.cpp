#include "commands/file_change.h"

#include "commands/control_session.h"
#include "commands/doctor_checks.h"
#include "provisioning/membership.h"
#include "config/config_differences.h"
#include "output.h"
#include "runner/control_socket.h"
#include "util/trusted_file.h"

#include <QCborArray>
#include <QJsonArray>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using namespace provisioning;

namespace {

/// What has changed, or would. Empty where no daemon runs: it reads the file when it starts.
Result<QStringList> reload(const config::Config &config, bool isDryRun)
{
    if (!ControlSocket::find(config))
        return {};
    const auto session = ControlSession::toOwn(config);
    if (!session)
        return fail(session.error());
    const ControlSession::Answer answer
        = (*session)->request(u"reload"_s, {{u"dry_run"_s, isDryRun}});
    if (!answer)
        return fail(control::toError(answer.error(), {}));
    QStringList lines;
    for (const QCborValue line : answer->value(u"changes"_s).toArray())
        lines += line.toString();
    return lines;
}

} // namespace

Result<QJsonObject> FileChange::ask(const QJsonObject &question)
{
    const QString step = question[u"step"_s].toString();
    if (step == u"check") {
        m_offer = question;
        return check();
    }
    if (!m_fresh.config || (step != u"put" && step != u"undo"))
        return fail(ErrorCode::Usage, {}, u"this is no step of 'clustd apply'"_s);
    const Result<void> done = put(step == u"put" ? m_fresh.yaml : m_former.yaml);
    if (!done && step == u"put")
        static_cast<void>(put(m_former.yaml));
    if (!done)
        return fail(done.error());
    takeJoinKey();
    return QJsonObject{{u"ok"_s, true}};
}

Result<QJsonObject> FileChange::check()
{
    m_former = config::loadConfig(m_file);
    if (m_former.yaml.isEmpty() || m_former.isOfOthers)
        return fail(ErrorCode::Refused, {}, m_former.faultText().section(u'\n', 0, 0),
            u"a new machine gets its file by 'clustd join'"_s);
    m_fresh = config::parseConfig(
        QByteArray::fromBase64(m_offer[u"config"_s].toString().toLatin1()), m_file);
    if (!m_fresh.config)
        return fail(ErrorCode::Config, {}, m_fresh.faultText());
    const config::Config &fresh = *m_fresh.config;
    const config::Config &former = m_former.asFarAsRead;
    if (m_former.config && fresh.cluster.id != former.cluster.id)
        return fail(ErrorCode::Refused, m_file,
            u"would make this machine %1, and it is %2"_s.arg(
                QString::fromStdString(fresh.cluster.id.value()),
                QString::fromStdString(former.cluster.id.value())),
            u"remove cluster.id; to rename a machine, copy the file yourself"_s);
    if (fresh.drivers != former.drivers && fresh.cluster.role != election::MachineRole::Witness) {
        for (const Finding &one : examineDrivers(fresh)) {
            if (one.health == Health::Fault && !one.isGuess && !one.isOfFile && !one.isInUse)
                return fail(ErrorCode::Refused, {}, one.what, one.remedy);
        }
    }
    if (fresh.lastResort != former.lastResort || fresh.watchdog != former.watchdog) {
        for (const Finding &one : examineLastNets(fresh)) {
            if (one.health == Health::Fault)
                return fail(ErrorCode::Refused, {}, one.what, one.remedy);
        }
    }
    QStringList lines;
    for (const config::Difference &one : config::configDifferences(former, fresh))
        lines += u"%1: %2%3"_s.arg(one.key, one.what,
            one.needsRestart ? u" (takes effect when the daemon is restarted)"_s : QString());
    // It was edited in its place.
    if (m_former.yaml == m_fresh.yaml) {
        const Result<QStringList> unread = reload(fresh, true);
        if (!unread)
            return fail(unread.error());
        lines = *unread;
    }
    return QJsonObject{{u"ok"_s, true}, {u"changes"_s, QJsonArray::fromStringList(lines)}};
}

Result<void> FileChange::put(const QByteArray &yaml) const
{
    if (m_former.yaml != m_fresh.yaml) {
        Result<void> written = replaceTrustedFile(m_file + u".old"_s, m_former.yaml);
        if (written)
            written = replaceTrustedFile(m_file, yaml);
        if (!written)
            return written;
    }
    const Result<QStringList> reloaded = reload(m_former.asFarAsRead, false);
    return reloaded ? Result<void>() : fail(reloaded.error());
}

/// So that machines which were set up by hand learn by themselves who joins or leaves.
void FileChange::takeJoinKey() const
{
    const config::Config &config = m_former.asFarAsRead;
    const auto key = runner::JoinKey::fromText(m_offer[u"key"_s].toString().toLatin1());
    if (!key || key == runner::JoinKey::readFrom(config.stateDir))
        return;
    const runner::Admissions admissions(*key, m_offer[u"admissions"_s].toVariant().toStringList());
    if (const Result<void> stored = storeJoinKey(config, *key, admissions); !stored)
        printNote(stored.error().text());
}

} // namespace clustd::daemon
