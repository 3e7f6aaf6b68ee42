#include "drivers/systemd/docker_unit.h"

#include "drivers/processes/control_group.h"
#include "drivers/systemd/unit_names.h"
#include "drivers/systemd/unit_state.h"
#include "drivers/systemd/wrapper_unit.h"
#include "util/read_file.h"
#include "util/threads.h"

#include <QFile>
#include <QFileInfo>
#include <QPromise>
#include <QRegularExpression>

#include <algorithm>
#include <memory>
#include <utility>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Commands such as `docker pull` and `docker exec` start no container.
bool textStartsContainer(QString text)
{
    // With --cgroups=split, `docker` is Podman, and the container stays in the unit.
    static const QRegularExpression ignored(
        uR"(^.*--cgroups[= ]split.*|(^|\s)#.*|\b(echo|printf) [^;&|\n]*)"_s,
        QRegularExpression::MultilineOption);
    static const QRegularExpression start(
        uR"((^|[\s;&|(`/])(docker|docker-compose|docker\.compose|nerdctl))"
        uR"((\h+(compose|container|-\S+(\h+[^-\s]\S*)?))*\h+(run|start|restart|up)(?![\w./-]))"_s);
    return text.replace(u"\\\n"_s, u" "_s)
        .remove(u'"')
        .remove(u'\'')
        .remove(ignored)
        .contains(start);
}

/// Returns the text of the shell script at @p path, or an empty string for any other file.
QString readShellScript(const QString &path)
{
    constexpr qint64 kScriptBytesMax = 65536;
    static const QRegularExpression shebang(uR"(^#!.*\b(ba|da|z)?sh\b)"_s);
    QFile file(path);
    // The kernel's files have no size, and reading them can consume data.
    const QFileInfo info(path);
    if (!path.startsWith(u'/') || !info.isFile() || info.size() == 0
        || info.size() > kScriptBytesMax || !file.open(QIODevice::ReadOnly))
        return {};
    const QString text = QString::fromUtf8(file.read(kScriptBytesMax));
    return path.endsWith(u".sh") || text.contains(shebang) ? text : QString();
}

bool unitStartsContainer(const UnitCommands &unit)
{
    QStringList texts = unit.lines;
    const QStringList words = unit.lines.join(u' ').split(u' ');
    for (const QString &word : words)
        texts += readShellScript(word);
    const QList<pid_t> members = unit.controlGroup.isEmpty()
        ? QList<pid_t>()
        : controlGroupMembers(controlGroupDirectory(unit.controlGroup));
    for (const pid_t pid : members) {
        // Reading the command line waits for the process's memory, which a hung service may lock.
        if (readProcFile(pid, "comm").startsWith("docker"))
            texts += QString::fromUtf8(readProcFile(pid, "cmdline").replace('\0', ' '));
    }
    return std::ranges::any_of(texts, textStartsContainer);
}

} // namespace

QList<UnitCommands> UnitCommands::of(const QList<UnitState> &units)
{
    QList<UnitCommands> all;
    all.reserve(units.size());
    for (const UnitState &one : units)
        all += UnitCommands{one.unit(),
            one.list(u"ExecStartPre"_s) + one.list(u"ExecStart"_s) + one.list(u"ExecStartPost"_s),
            one.text(u"ControlGroup"_s), one.text(u"MainPID"_s).toUInt()};
    return all;
}

QList<UnitCommands> UnitCommands::query(const QString &name)
{
    static const QRegularExpression argv(uR"(argv\[\]=(.*) ; ignore_errors=)"_s);
    const QStringList names = QStringList{fullUnitName(name)}
        + unitProperty(name, u"Triggers"_s).split(u' ', Qt::SkipEmptyParts);
    QList<UnitCommands> all;
    all.reserve(names.size());
    for (const QString &one : names) {
        const QString shown = unitProperty(one, u"ExecStartPre,ExecStart,ExecStartPost"_s);
        UnitCommands commands{one, {}, unitProperty(one, u"ControlGroup"_s)};
        for (auto matches = argv.globalMatch(shown); matches.hasNext();)
            commands.lines += matches.next().captured(1);
        all += commands;
    }
    return all;
}

std::optional<Finding> findDockerUnit(const QList<UnitCommands> &units)
{
    const auto found = std::find_if(units.begin(), units.end(), unitStartsContainer);
    if (found == units.end())
        return std::nullopt;
    return Finding{u"driver"_s, Health::Warning,
        u"%1 starts Docker containers, which survive a kill of the unit, so a network partition "
        u"can cause split brain"_s.arg(found->unit),
        u"replace this driver with one of 'type: container', which 'clustd init --compose "
        u"DIRECTORY' prints"_s};
}

DockerUnitWatch::DockerUnitWatch(QObject *parent)
    : QObject(parent)
    , m_examination(this)
{
    connect(&m_examination, &QFutureWatcherBase::resultReadyAt, this, [this] {
        const control::AlarmMessage text = m_examination.result();
        if (std::exchange(m_alarmText, text) != text)
            Q_EMIT alarmed(u"unit-not-fenced"_s, text);
    });
}

void DockerUnitWatch::update(const QList<UnitState> &units)
{
    const QList<UnitCommands> commands = UnitCommands::of(units);
    if (std::exchange(m_examined, commands) == commands)
        return;
    // The promise is shared because the pool copies its task, which may outlive this object.
    const auto promise = std::make_shared<QPromise<control::AlarmMessage>>();
    promise->start();
    m_examination.setFuture(promise->future());
    ThreadPool::shared().start([promise, commands] {
        const std::optional<Finding> found = findDockerUnit(commands);
        promise->addResult(found ? control::AlarmMessage{found->what, found->remedy} : QString());
        promise->finish();
    });
}

} // namespace clustd::drivers
