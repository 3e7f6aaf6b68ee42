#include "commands/status_board.h"

#include "control/verdict.h"

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using control::ClusterStatus;
using control::Verdict;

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

std::vector<Line> statusBoard(const ClusterStatus &status, const QDateTime &now)
{
    const QString word = verdictWord(status);
    std::vector<Line> lines{Line(word, verdictInk(status))};
    lines.front().add(statusLine(status, now).mid(word.size()), Ink::Strong);
    const QStringList details = control::statusDetails(status).split(u'\n');
    for (const QString &line : details)
        lines.emplace_back(line);
    const QStringList alarms = control::alarmTable(status).split(u'\n', Qt::SkipEmptyParts);
    for (const QString &line : alarms)
        lines.emplace_back(line, &line == &alarms.front() ? Ink::Warn : Ink::Plain);
    return lines;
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
