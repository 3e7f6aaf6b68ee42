#include "drivers/container/container_records.h"

#include "drivers/container/docker_command.h"
#include "util/read_file.h"

#include <QDir>
#include <QRegularExpression>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

const QString kRecordedPid = uR"(.*?"Running":true.*?"Pid":\K\d+)"_s;

/// The guard has already killed the listed containers, which may remain as zombies. An unlisted one
/// still has its restart policy, so every attempt asks Docker to stop it.
const QString kKillSelectedScript = uR"sh(
found=$([ -n "$1" ] && cd "$1" && LC_ALL=C grep -aosHP "$2" */config.v2.json)
listed=$3
shift 3
for match in $found; do
    id=${match%%/*} pid=${match##*:}
    case $listed in *"$id"*) ;; *) set -- "$@" "$id" ;; esac
    { read -r pages _ </proc/$pid/statm; } 2>&- && [ "$pages" != 0 ] || continue
    group=$(grep -s "$id" /proc/$pid/cgroup) || continue
    { kill -9 $pid; echo 1 >"/sys/fs/cgroup${group##*:}/cgroup.kill"; } 2>&-
done
[ $# != 0 ] || exit 0
set -- -t 0 "$@"
)sh"_s;

} // namespace

void ContainerRecords::locate(const QString &path)
{
    if (QFileInfo(path.section(u'/', 0, -2) + u"/config.v2.json"_s).isReadable())
        m_directory = path.section(u'/', 0, -3);
}

void ContainerRecords::selectContainer(const QString &name)
{
    m_pattern = uR"(^(?=.*"Name":"/\Q%1\E"))"_s.arg(name) + kRecordedPid;
}

void ContainerRecords::selectProject(
    const QString &name, const QString &directory, const QSet<QString> &services)
{
    m_projectLabel = R"("com.docker.compose.project":")" + name.toUtf8() + '"';
    m_foreignIds.clear();
    m_pattern
        = uR"re(^(?=.*"com.docker.compose.project":"\Q%1\E"))re"
          uR"re((?=.*"com.docker.compose.(project.working_dir":"\Q%2\E|service":"(%3))"))re"_s.arg(
              name, directory, QStringList(services.begin(), services.end()).join(u'|'))
        + kRecordedPid;
}

QByteArray ContainerRecords::read(const QString &id) const
{
    return readFileOrEmpty(u"%1/%2/config.v2.json"_s.arg(m_directory, id));
}

QMap<QString, pid_t> ContainerRecords::running() const
{
    if (!isUsable())
        return {};
    QMap<QString, pid_t> found;
    const QRegularExpression pattern(m_pattern);
    const QStringList ids = QDir(m_directory).entryList(QDir::Dirs | QDir::NoDotAndDotDot);
    m_foreignIds &= idSet(ids);
    for (const QString &id : ids) {
        const QByteArray record = m_foreignIds.contains(id) ? QByteArray() : read(id);
        if (!record.isEmpty() && !record.contains(m_projectLabel))
            m_foreignIds += id;
        if (const auto match = pattern.match(QString::fromUtf8(record)); match.hasMatch())
            found[id] = match.captured().toInt();
    }
    return found;
}

bool ContainerRecords::isOneOff(const QString &id) const
{
    return read(id).contains(R"("com.docker.compose.oneoff":"True")");
}

bool ContainerRecords::wasToldToStop(const Container &one) const
{
    if (m_directory.isEmpty())
        return !one.isRunning() && !one.hasFinished()
            && (one.exitCode == 0 || one.exitCode == 128 + SIGKILL
                || one.exitCode == 128 + one.stopSignal);
    static const QRegularExpression startedAt(uR"re("StartedAt":"([^"Z]{19,23}))re"_s);
    const QByteArray record = read(one.id);
    const QDateTime recordedStart = QDateTime::fromString(
        startedAt.match(QString::fromUtf8(record)).captured(1) + u'Z', Qt::ISODateWithMs);
    // On a full disk, Docker cannot rewrite the record, which then describes an earlier run.
    if (recordedStart.isValid() && recordedStart < one.startedAt)
        return false;
    // The container may have been removed or started again since it was listed.
    return record.isEmpty() || record.contains(R"("HasBeenManuallyStopped":true)")
        || (!one.isRunning() && recordedStart.isValid() && recordedStart > one.startedAt);
}

QStringList ContainerRecords::fenceCommand(const QStringList &listed, bool stopsListed) const
{
    const QStringList argv{u"/bin/sh"_s, u"-c"_s, kKillSelectedScript + dockerStopScript(), u"sh"_s,
        isUsable() ? m_directory : QString(), m_pattern, listed.join(u' ')};
    return stopsListed ? argv + listed : argv;
}

} // namespace clustd::drivers
