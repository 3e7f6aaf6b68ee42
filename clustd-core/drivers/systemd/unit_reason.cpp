#include "drivers/systemd/unit_reason.h"

#include "drivers/processes/child_process.h"
#include "drivers/processes/program_fault.h"

#include <QDBusArgument>

#include <array>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// The first one that was not met of a property a(sbbsi): name, is a trigger, is negated,
/// parameter, outcome.
QString unmetIn(const QVariant &property)
{
    QString unmet;
    if (!property.canConvert<QDBusArgument>())
        return unmet;
    const auto argument = property.value<QDBusArgument>();
    if (argument.currentSignature() != u"a(sbbsi)")
        return unmet;
    argument.beginArray();
    while (!argument.atEnd()) {
        QString name;
        bool isTrigger = false;
        bool isNegated = false;
        QString parameter;
        int outcome = 0;
        argument.beginStructure();
        argument >> name >> isTrigger >> isNegated >> parameter >> outcome;
        argument.endStructure();
        if (outcome < 0 && unmet.isEmpty())
            unmet = u"%1=%2%3"_s.arg(name, isNegated ? u"!"_s : QString(), parameter);
    }
    argument.endArray();
    return unmet;
}

/// Of a property a(sasbttttuii): path, arguments and how it went.
QString programIn(const QVariant &property)
{
    QString program;
    if (!property.canConvert<QDBusArgument>())
        return program;
    const auto argument = property.value<QDBusArgument>();
    if (!argument.currentSignature().startsWith(u"a(s"))
        return program;
    argument.beginArray();
    if (argument.atEnd())
        return program;
    argument.beginStructure();
    argument >> program;
    return program;
}

/// Whether the last look at its conditions or asserts found one that is not met.
bool isRefusedBy(const UnitState &unit, const QString &kind)
{
    const QVariantMap &properties = unit.properties();
    return properties.value(kind + u"Timestamp"_s).toULongLong() != 0
        && !properties.value(kind + u"Result"_s, true).toBool();
}

struct Ending
{
    QStringView result;
    QStringView text;
};
/// `Result` of a unit that has failed, other than by the end of its main process.
constexpr std::array kEndings{
    Ending{u"timeout", u"took longer than its TimeoutStartSec or TimeoutStopSec allows"},
    Ending{u"watchdog", u"did not answer its watchdog (WatchdogSec)"},
    Ending{u"start-limit-hit", u"was started too often (StartLimitBurst)"},
    Ending{u"oom-kill", u"was killed because memory ran out"},
    Ending{u"resources", u"could not be started because a resource, user or file was missing"},
    Ending{u"protocol", u"did not report readiness as its Type= requires (PIDFile, READY=1)"},
    Ending{u"exec-condition", u"was skipped by its ExecCondition"},
};

QString endingOf(const UnitState &unit, bool isStart)
{
    const QString result = unit.text(u"Result"_s);
    if (result == u"success")
        return isStart
            ? u"exited immediately after its start (Type=oneshot needs RemainAfterExit=yes)"_s
            : u"was stopped by somebody else, or ended by itself"_s;
    for (const Ending &ending : kEndings) {
        if (result == ending.result)
            return ending.text.toString();
    }
    constexpr int kExited = 1; // CLD_EXITED of waitid(2)
    constexpr int kNotExecuted = 203; // EXIT_EXEC of systemd.exec(5)
    const int code = unit.properties().value(u"ExecMainCode"_s).toInt();
    const int status = unit.properties().value(u"ExecMainStatus"_s).toInt();
    ChildEnd end;
    (code == kExited ? end.exitCode : end.signal) = status;
    if (end.exitCode == kNotExecuted) {
        const QString program = programIn(unit.properties().value(u"ExecStart"_s));
        const QString fault = program.isEmpty() ? program : programFault(program, u"/"_s);
        return u"could not execute %1%2"_s.arg(program.isEmpty() ? u"its program"_s : program,
            fault.isEmpty() ? fault : u": it "_s + fault);
    }
    if (!end.isOk())
        return end.text();
    return u"failed: one of its start or stop commands failed (%1)"_s.arg(result);
}

} // namespace

QString unitReason(const UnitState &unit, const QString &jobResult)
{
    const QString name = unit.unit();
    if (jobResult == u"dependency")
        return name
            + u" was not started, because a unit that it requires did not start "
              u"('systemctl --failed')"_s;
    if (jobResult == u"canceled")
        return name + u": somebody else cancelled its start"_s;
    if (isRefusedBy(unit, u"Assert"_s))
        return u"%1 did not start because of its %2"_s.arg(
            name, unmetIn(unit.properties().value(u"Asserts"_s)));
    if (isRefusedBy(unit, u"Condition"_s))
        return u"%1 was skipped because of its %2"_s.arg(
            name, unmetIn(unit.properties().value(u"Conditions"_s)));
    return name + u' ' + endingOf(unit, !jobResult.isEmpty());
}

} // namespace clustd::drivers
