#include "drivers/systemd/freeze_obstacle.h"

#include "drivers/processes/control_group.h"
#include "util/read_file.h"

#include <QRegularExpression>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

/// Whether the command line of an ExecStop= merely signals the unit's main process.
bool onlySignalsMainProcess(const QString &command)
{
    static const QRegularExpression forms(QRegularExpression::anchoredPattern(
        uR"(([\w/]*\bsh -c )?([\w/]*/)?()"
        uR"(kill( -\w+| -s \w+)? (\$MAINPID|\$\{MAINPID\}|\$\(([\w/]*/)?cat [\w/.-]+\.pid\)))"
        uR"(|start-stop-daemon(?=.* (--stop|-K)\b)(?=.* (--pidfile|-p)\b)( [\w/.=-]+)+)"
        uR"(|nginx -s (stop|quit)))"_s));
    return forms.match(command).hasMatch();
}

/// Returns the first program in @p texts that runs processes outside its own control group.
QString findContainerTool(const QStringList &texts)
{
    static const QRegularExpression tool(
        uR"((?:^|[\s;&|]|bin/)(docker|docker-compose|podman|podman-compose|conmon|nerdctl|ctr|runc)"
        uR"(|crun|lxc-start|machinectl|systemd-nspawn|systemd-run)(?=\s|$))"_s);
    return tool.match(texts.join(u'\n')).captured(1);
}

/// The names of the running processes reveal what a wrapper script has started.
QStringList processNamesOf(const UnitState &unit)
{
    QStringList names;
    for (const pid_t pid : controlGroupMembers(controlGroupDirectory(unit.text(u"ControlGroup"_s))))
        names += QString::fromUtf8(readProcFile(pid, "comm"));
    return names;
}

QString obstacleInSettings(const UnitState &unit)
{
    for (const QString &key : {u"Watchdog"_s, u"RuntimeMax"_s}) {
        if (unit.limit(key + u"USec"_s).value_or(kEndless) < kEndless)
            return u"systemd would kill %1 because of its %2Sec="_s.arg(unit.unit(), key);
    }
    // If another program killed the frozen unit, it would restart before clustd could stop it.
    const QString restart = unit.text(u"Restart"_s);
    if (!restart.isEmpty() && restart != u"no"
        && unit.limit(u"RestartUSec"_s).value_or(Duration::zero()) < 100ms)
        return u"%1 has Restart= with a RestartSec= below 100ms"_s.arg(unit.unit());
    if (!unit.list(u"ExecStopPost"_s).isEmpty())
        return u"freezing %1 would skip its ExecStopPost="_s.arg(unit.unit());
    if (!std::ranges::all_of(unit.list(u"ExecStop"_s), onlySignalsMainProcess))
        return u"freezing %1 would skip its ExecStop="_s.arg(unit.unit());
    for (const QString &key :
        {u"OnSuccess"_s, u"OnFailure"_s, u"SuccessAction"_s, u"FailureAction"_s}) {
        if (const QString value = unit.list(key).value(0); !value.isEmpty() && value != u"none")
            return u"freezing %1 would skip its %2="_s.arg(unit.unit(), key);
    }
    const QString tool = findContainerTool(unit.list(u"ExecStartPre"_s) + unit.list(u"ExecStart"_s)
        + unit.list(u"ExecStartPost"_s) + processNamesOf(unit));
    const QString cause = !tool.isEmpty()                 ? tool
        : unit.properties().value(u"Delegate"_s).toBool() ? u"Delegate="_s
        : !unit.text(u"PAMName"_s).isEmpty()              ? u"PAMName="_s
                                                          : QString();
    return cause.isEmpty()
        ? QString()
        : u"%1 uses %2, so it may have processes in other control groups"_s.arg(unit.unit(), cause);
}

} // namespace

QStringList dependenciesOf(const UnitState &unit)
{
    QStringList names;
    for (const QString &key : {u"Wants"_s, u"Requires"_s, u"BindsTo"_s, u"Upholds"_s})
        names += unit.list(key);
    names.removeIf([](const QString &name) { return name.endsWith(u".slice"); });
    return names;
}

QString freezeObstacle(const UnitState &unit, const QList<UnitState> &dependencies,
    const QList<ExclusiveResource> &suspended)
{
    if (QString obstacle = obstacleInSettings(unit); !obstacle.isEmpty())
        return obstacle;
    // Inactive units count too, because they can be started at any time.
    QStringList stopped;
    for (const QString &key :
        {u"ConsistsOf"_s, u"BoundBy"_s, u"RequiredBy"_s, u"RequisiteOf"_s, u"PropagatesStopTo"_s})
        stopped += unit.list(key);
    for (const UnitState &dependency : dependencies) {
        if (dependency.properties().value(u"StopWhenUnneeded"_s).toBool())
            stopped += dependency.unit();
    }
    for (const ExclusiveResource &resource : suspended) {
        if (resource.kind == ExclusiveResource::Kind::Unit)
            stopped.removeAll(resource.name);
    }
    return stopped.isEmpty()
        ? QString()
        : u"%1 stops with %2, but would not be frozen with it"_s.arg(stopped.first(), unit.unit());
}

} // namespace clustd::drivers
