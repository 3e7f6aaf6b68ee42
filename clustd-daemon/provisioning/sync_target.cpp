#include "provisioning/sync_target.h"

#include "files/file_installer.h"
#include "provisioning/neighbours.h"
#include "util/and_then.h"

#include <QUuid>

#include <algorithm>
#include <csignal>
#include <utility>

#include <sys/prctl.h>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

SyncTarget::SyncTarget(SyncMachine &source, SshOptions ssh, const QString &machine, QUrl uri)
    : m_source(source)
    , m_options(std::move(ssh))
    , m_uri(std::move(uri))
    , m_report{machine}
{
}

Result<QJsonObject> SyncTarget::request(const QJsonObject &step)
{
    Result<QJsonObject> reply = m_ssh->sendRequest(step);
    if (reply)
        return reply;
    Error error = reply.error();
    error.where.clear(); // The report names the machine.
    if (error.code == ErrorCode::System && step[u"step"] == u"hello"_s
        && !isHostUp(m_uri.host(), m_uri.port()))
        error.code = ErrorCode::Unreachable;
    else if (error.code == ErrorCode::System && step[u"step"] == u"install"_s)
        error.remedy = u"run the command again, because only some files may have been replaced"_s;
    return fail(error);
}

Result<void> SyncTarget::connectAndVerify(bool isKnownToBeUp)
{
    // ssh would wait minutes for a host that is down.
    if (!isKnownToBeUp && !isHostUp(m_uri.host(), m_uri.port()))
        return fail(ErrorCode::Unreachable, {}, u"cannot be reached"_s,
            u"run the command again when it is back"_s);
    m_ssh = std::make_unique<SshCommand>(
        m_options, m_uri.host(), m_source.config.file, QStringList{u"sync"_s, u"--receive"_s});
    const QString nonce = QUuid::createUuid().toString();
    const Result<QJsonObject> reply = request({{u"step"_s, u"hello"_s}, {u"nonce"_s, nonce}});
    if (!reply)
        return fail(reply.error());
    if ((*reply)[u"proof"] != m_source.proofFor(nonce, m_report.machine))
        return fail(ErrorCode::Refused, {}, u"has another name, secret or list of 'files'"_s,
            u"run 'clustd apply' first"_s);
    return {};
}

void SyncTarget::plan(bool isKnownToBeUp, bool overridesConflicts)
{
    if (const Result<void> connected = connectAndVerify(isKnownToBeUp); !connected)
        m_report.error = connected.error();
    m_overridesConflicts = overridesConflicts;
    updatePlan();
}

void SyncTarget::updatePlan()
{
    const std::size_t count = m_source.trees.size();
    if (m_report.error || std::exchange(m_plannedPathCount, count) == count)
        return;
    QJsonArray paths;
    for (const files::ScannedTree &tree : m_source.trees)
        paths += files::bytesToJson(tree.listed.path);
    const Result<QJsonObject> reply = request({{u"step"_s, u"plan"_s}, {u"paths"_s, paths},
        {u"manifest"_s, files::manifestToJson(m_source.manifest)},
        {u"history"_s, m_source.history.toJson()}});
    m_report.changes.clear();
    if (!reply) {
        m_report.error = reply.error();
        return;
    }
    m_report.keptPaths = (*reply)[u"kept"].toVariant().toStringList();
    m_report.skipped = (*reply)[u"skipped"].toVariant().toStringList();
    const QJsonArray changes = (*reply)[u"changes"].toArray();
    for (const QJsonValue change : changes)
        m_report.changes.push_back(
            {files::bytesFromJson(change[0]), change[1].toString(), change[2].toBool()});
    if (!m_overridesConflicts && std::ranges::any_of(m_report.changes, &Change::isConflict))
        m_report.error = Error{ErrorCode::Refused, {},
            u"has changes that this machine has never had, and is left as it is"_s,
            u"decide which machine has the right files: to keep those changes, preview the copy "
            u"from there with --dry-run; to discard them, preview it here with --dry-run --force"_s};
}

Result<void> SyncTarget::stageContents() const
{
    qint64 bytes = 0;
    for (const Change &change : m_report.changes)
        bytes += files::stateIn(m_source.manifest, change.path).size;
    Result<void> done = m_source.store.makeDirectory(SyncMachine::kTransferDirectory, bytes);
    for (std::size_t i = 0; done && i < m_report.changes.size(); ++i) {
        const QByteArray &path = m_report.changes[i].path;
        const auto tree = std::ranges::find_if(m_source.trees,
            [&path](const files::ScannedTree &one) { return one.entries->contains(path); });
        if (tree != m_source.trees.end()
            && tree->entries->at(path).kind == files::FileState::Kind::File)
            done = files::copyOut(tree->listed.path, path, tree->entries->at(path),
                m_source.transferFile(qsizetype(i)));
    }
    return done;
}

Result<void> SyncTarget::sendContents()
{
    const Result<QJsonObject> prepared = request({{u"step"_s, u"prepare"_s}});
    if (!prepared)
        return fail(prepared.error());
    const QString host = m_uri.host().contains(u':') ? u"[%1]"_s.arg(m_uri.host()) : m_uri.host();
    QProcess rsync;
    rsync.setProcessChannelMode(QProcess::ForwardedErrorChannel);
    rsync.setChildProcessModifier([] { ::prctl(PR_SET_PDEATHSIG, SIGTERM); });
    rsync.start(u"rsync"_s,
        {u"--recursive"_s, u"--protect-args"_s, u"--timeout=300"_s,
            u"--rsh="_s + (m_options.commandLine.isEmpty() ? u"ssh"_s : m_options.commandLine),
            u"--rsync-path="_s + (m_options.usesSudo ? u"sudo -n rsync"_s : u"rsync"_s), u"--"_s,
            m_source.store.path(SyncMachine::kTransferDirectory) + u'/',
            u"%1:%2/"_s.arg(host, (*prepared)[u"directory"].toString())});
    if (rsync.waitForFinished(-1) && rsync.exitStatus() == QProcess::NormalExit
        && rsync.exitCode() == 0)
        return {};
    return fail(ErrorCode::System, {}, u"rsync failed, so nothing was changed"_s,
        u"check that both machines have rsync ('apt install rsync') and free disk space"_s);
}

void SyncTarget::install(const QStringList &runningDrivers)
{
    Result<void> sent;
    do {
        updatePlan();
        sent = m_report.error || m_report.changes.empty() ? Result<void>() : stageContents();
    } while (!sent && m_source.skipChangedPaths());
    if (sent && !m_report.error && !m_report.changes.empty())
        sent = sendContents();
    m_source.store.removeDirectory(SyncMachine::kTransferDirectory);
    if (m_report.error)
        return;
    const Result<QJsonObject> reply = andThen(sent, [&] {
        return request({{u"step"_s, u"install"_s},
            {u"running"_s, QJsonArray::fromStringList(runningDrivers)}});
    });
    if (!reply) {
        m_report.error = reply.error();
        return;
    }
    m_report.backup = (*reply)[u"backup"].toString();
    m_report.notes = (*reply)[u"notes"].toVariant().toStringList();
}

} // namespace clustd::provisioning
