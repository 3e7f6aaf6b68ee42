#include "control/alarm_problem.h"

#include "control/problem_finder.h"
#include "control/remedy.h"
#include "util/find_by.h"
#include "util/manual_path.h"
#include "util/shell_quoted.h"

#include <QRegularExpression>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

struct RemedyNames
{
    QString machine = u"the machine"_s;
    QString id = u"ID"_s;
    QString driver = u"NAME"_s;
};

/// @param fix replaces the part in double brackets, unless it is empty
QString fillRemedy(QString text, const RemedyNames &names, const QString &fix)
{
    text.replace(u"{machine}"_s, names.machine)
        .replace(u"{id}"_s, names.id)
        .replace(u"{driver}"_s, names.driver);
    const qsizetype begin = text.indexOf(u"[[");
    const qsizetype end = text.lastIndexOf(u"]]");
    if (fix.isEmpty() || begin < 0 || end < begin)
        return text.remove(u"[["_s).remove(u"]]"_s);
    return text.replace(begin, end + 2 - begin, fix);
}

QString withoutMarkdown(QString text)
{
    static const QRegularExpression pageLink(uR"(\[([\w/-]+\.md)\]\([^)]*\))"_s);
    static const QRegularExpression otherLink(uR"(\[([^][]+)\]\([^)]*\))"_s);
    return text.replace(pageLink, withManualPath(u"/usr/share/doc/clustd/\\1"_s))
        .replace(otherLink, u"\\1"_s)
        .remove(u"**"_s)
        .replace(u'`', u'\'');
}

/// The reader may be on another machine than the one that wrote @p fix, so say where to act.
QString locateFix(QString fix, const QString &machine)
{
    if (fix.isEmpty() || machine.isEmpty())
        return asSentence(fix);
    static const QRegularExpression here(uR"( here(?=[ ,.;:]|$))"_s);
    const bool saysWhere = fix.contains(here) || fix.contains(u" machine") || fix.contains(u" on ")
        || fix.contains(u' ' + machine + u' ');
    fix.replace(here, u" on "_s + machine).replace(u" this machine"_s, u' ' + machine);
    return asSentence(saysWhere ? fix : u"on %1, %2"_s.arg(machine, fix));
}

RemedyNames remedyNamesOf(const AlarmRow &alarm, const QStringList &drivers)
{
    RemedyNames names;
    if (!alarm.node.isEmpty()) {
        names.machine = alarm.node;
        names.id = shellQuoted(alarm.node);
    }
    if (!drivers.isEmpty())
        names.driver = shellQuoted(drivers.first());
    return names;
}

} // namespace

Problem describeAlarm(const AlarmRow &alarm)
{
    const AlarmMessage message = alarm.message();
    // A full stop would become part of a path at the end of an unquoted command.
    static const QRegularExpression endsWithPath(uR"( (/[^\s')]*(?<!\.md)|'/[^']*')$)"_s);
    const bool hasFix = !message.remedy.isEmpty() && !message.remedy.contains(endsWithPath);
    QString cause = hasFix ? message.fact : alarm.text;
    if (!cause.contains(alarm.node))
        cause.prepend(alarm.node + u": "_s);
    // A later release may raise an alarm that this table lacks.
    const AlarmText *known = findBy(alarmTable(), &AlarmText::code, alarm.code);
    const QString pattern = known ? withoutMarkdown(known->remedy)
                                  : u"[[%1]]"_s.arg(ProblemFinder::tr("see 'man clustd-alarms'"));
    const QString fix = hasFix ? locateFix(message.remedy, alarm.node) : QString();
    return {alarm.code, Problem::Level::Warning,
        alarm.node.isEmpty() ? QStringList() : QStringList{alarm.node}, cause,
        fillRemedy(pattern, remedyNamesOf(alarm, message.drivers), fix), alarm.output, true,
        message.drivers};
}

QString documentedRemedy(const AlarmText &alarm)
{
    return fillRemedy(alarm.remedy, {}, {});
}

} // namespace clustd::control
