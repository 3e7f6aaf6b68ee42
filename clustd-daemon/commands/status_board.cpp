#include "commands/status_board.h"

#include "control/event_text.h"
#include "control/verdict.h"
#include "util/escaped_text.h"

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using control::ClusterStatus;
using control::Verdict;

namespace {

/// Breaks @p text into rows of at most @p columns, at blanks if possible, with a hanging indent.
QStringList wrapToScreen(QString text, int columns)
{
    constexpr int kIndent = 8;
    QStringList rows;
    while (columns > 2 * kIndent && text.size() > columns) {
        const qsizetype blank = text.lastIndexOf(u' ', columns);
        const qsizetype end = blank > kIndent ? blank : columns;
        rows += text.first(end);
        text = QString(kIndent, u' ') + text.sliced(end).trimmed();
    }
    return rows << text;
}

} // namespace

Ink verdictInk(const ClusterStatus &status)
{
    switch (control::verdictOf(status)) {
    case Verdict::Ok:
        return Ink::Good;
    case Verdict::Degraded:
    case Verdict::Paused:
    case Verdict::Starting:
        return Ink::Warn;
    case Verdict::NotServed:
    case Verdict::NoQuorum:
    case Verdict::NoMaster:
        return Ink::Bad;
    }
    return Ink::Plain;
}

std::vector<Line> statusBoard(const ClusterStatus &status, const QDateTime &now, int columns)
{
    std::vector<Line> lines;
    const auto addWrapped = [&](const QString &text, Ink ink) {
        for (const QString &row : wrapToScreen(text, columns))
            lines.emplace_back(row, ink);
    };
    addWrapped(statusLine(status, now), Ink::Strong);
    const QString word = verdictWord(status);
    lines.front()
        = Line(word, verdictInk(status)).add(lines.front().plain().mid(word.size()), Ink::Strong);
    const QStringList details = control::statusDetails(status).split(u'\n');
    for (const QString &line : details) {
        if (line.startsWith(u"problem ") || line.startsWith(u"remedy "))
            addWrapped(line, Ink::Plain);
        else
            lines.emplace_back(line);
    }
    const QStringList alarms = control::alarmTable(status).split(u'\n', Qt::SkipEmptyParts);
    for (const QString &line : alarms)
        addWrapped(line, &line == &alarms.front() ? Ink::Warn : Ink::Plain);
    return lines;
}

QStringList eventRows(const control::EventEntry &entry, int columns)
{
    constexpr int kWideScreenColumns = 140;
    if (columns >= kWideScreenColumns)
        return wrapToScreen(eventLine(entry), columns);
    const QString line = u"%1 %2Z %3 %4  %5"_s.arg(QString::number(entry.seq),
        entry.time.section(u'T', 1).left(8), entry.node, entry.event, control::eventText(entry));
    return wrapToScreen(printable(line), columns);
}

ExitCode exitCodeFor(const ClusterStatus &status)
{
    return control::verdictOf(status) < Verdict::NotServed ? ExitCode::Done : ExitCode::NoMaster;
}

ExitCode exactExitCodeFor(const ClusterStatus &status)
{
    const ExitCode code = exitCodeFor(status);
    return code == ExitCode::Done && control::verdictOf(status) != Verdict::Ok ? ExitCode::Degraded
                                                                               : code;
}

} // namespace clustd::daemon
