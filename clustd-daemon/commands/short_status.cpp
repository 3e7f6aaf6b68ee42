#include "commands/short_status.h"

#include "commands/short_status_table.h"
#include "commands/status_board.h"
#include "control/client_outage.h"
#include "control/diagnosis.h"
#include "control/remedy.h"
#include "control/service_facts.h"
#include "control/text_table.h"
#include "util/duration_text.h"

#include <algorithm>
#include <span>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;
using control::ClusterStatus;
using control::Problem;
using control::Verdict;

namespace {

/// Paragraphs with right-aligned labels, as in `systemctl status`.
class LabelledText
{
public:
    explicit LabelledText(int columns)
        : m_columns(columns)
    {
    }

    void add(const std::vector<Line> &lines)
    {
        m_lines.insert(m_lines.end(), lines.begin(), lines.end());
    }
    void add(const Line &paragraph) { add(paragraph.wrapped(m_columns, kIndent)); }
    /// Does nothing if @p text is empty.
    void add(const QString &label, const Line &text, Ink ink = Ink::Plain)
    {
        if (text.width() > 0)
            add(Line((label + u": "_s).rightJustified(kIndent), ink).add(text));
    }

    [[nodiscard]] const std::vector<Line> &lines() const { return m_lines; }

private:
    static constexpr int kIndent = 10;

    int m_columns;
    std::vector<Line> m_lines;
};

QString masterClause(const ClusterStatus &status, const QDateTime &now)
{
    if (status.hearsay)
        return u"%1 is master of %2, according to %3"_s.arg(
            status.hearsay->master, status.cluster, status.hearsay->saidBy);
    if (control::isMasterLost(status))
        return u"%1 was master of %2, but cannot be reached"_s.arg(*status.master, status.cluster);
    const QString text = status.master ? u"%1 is master of %2"_s.arg(*status.master, status.cluster)
        : control::isCutOff(status) ? u"%1 sees no master of %2"_s.arg(status.self, status.cluster)
                                    : u"%1 has no master"_s.arg(status.cluster);
    const QString age = ageText(status.since, now);
    return age.isEmpty() ? text : u"%1 (for %2)"_s.arg(text, age);
}

QString clusterSentence(const ClusterStatus &status, Verdict verdict, const QDateTime &now)
{
    QStringList parts{masterClause(status, now)};
    if (verdict == Verdict::NotServed && status.outage) {
        parts << u"service down for "_s
                + readableDuration(std::chrono::seconds(status.outage->forMs / 1000));
    } else if (verdict <= Verdict::Degraded && !status.paused) {
        if (status.canLose == 1)
            parts << u"can lose 1 more machine"_s;
        else if (status.canLose > 1)
            parts << u"can lose %1 more machines"_s.arg(status.canLose);
        else if (status.election != u"naive")
            parts << u"can lose no more machines"_s;
    }
    return parts.join(u"; "_s);
}

Line quorumSummary(const ClusterStatus &status)
{
    if (status.election == u"naive")
        return Line(u"not required (election: naive)"_s);
    const bool hasQuorum = control::hasQuorum(status);
    const Ink ink = hasQuorum ? Ink::Plain : Ink::Bad;
    if (status.election == u"etcd")
        return Line(hasQuorum ? u"etcd is reachable"_s : u"etcd is unreachable"_s, ink);
    return Line(u"%1 of %2 voters reachable, %3 needed"_s.arg(status.quorum.reachable)
                    .arg(status.quorum.voters)
                    .arg(status.quorum.needed),
        ink);
}

void addClusterSummary(LabelledText &text, ClusterStatus status,
    const control::Diagnosis &diagnosis, const QDateTime &now)
{
    if (diagnosis.worst())
        text.add(u"Cluster"_s, Line(clusterSentence(status, diagnosis.verdict, now)));
    if (diagnosis.verdict == Verdict::NoMaster && control::hasQuorum(status) && !status.paused)
        text.add(u"Why"_s, Line(control::forInstance(status.why, status.instance)));
    if (status.pause)
        text.add(u"Paused"_s, Line(control::orderText(*status.pause)));
    status.master.reset(); // The master has been named already.
    text.add(u"Service"_s, Line(control::serviceText(status)));
    text.add(u"Quorum"_s, quorumSummary(status));
}

/// Adds what the machines and their drivers report, unless a problem has already quoted it.
void addMachineNotes(
    LabelledText &text, const ClusterStatus &status, const std::vector<Problem> &problems)
{
    QStringList notes;
    QList<QStringList> machines; // For each note, the machines that report it
    for (const control::NodeRow &node : status.nodes) {
        const auto add = [&](const QString &fact, const QString &note) {
            const bool isQuoted = std::ranges::any_of(problems, [&](const Problem &problem) {
                return problem.machines.contains(node.name()) && problem.cause.contains(fact);
            });
            if (fact.isEmpty() || isQuoted)
                return;
            if (!notes.contains(note)) {
                notes << note;
                machines.emplace_back();
            }
            machines[notes.indexOf(note)] << node.name();
        };
        if (node.maintenanceOrder) {
            const QString order = control::orderText(*node.maintenanceOrder);
            add(order, u"in maintenance (%1)"_s.arg(order));
        }
        const QString outcome = control::updateOutcomeText(node);
        add(outcome, u"the update "_s + outcome);
        if (node.isReachable())
            add(node.detail, control::forInstance(node.detail, status.instance));
        for (const control::DriverRow &driver : node.drivers)
            add(driver.detail,
                driver.name + u": "_s
                    + control::withOutput(
                        control::forInstance(driver.detail, status.instance), driver.output));
    }
    if (!notes.isEmpty())
        text.add(Line());
    for (qsizetype i = 0; i < notes.size(); ++i)
        text.add(Line(machines[i].join(u", "_s) + u": "_s + notes[i]));
}

/// Alarms show their code, under which the manual lists them.
Line causeLine(const Problem &problem, Ink ink)
{
    Line line(problem.cause, ink);
    line.add(control::withOutput({}, problem.output));
    if (problem.isAlarm)
        line.add(u" [%1]"_s.arg(problem.code), Ink::Dim);
    return line;
}

Line omittedProblemsLine(std::span<const Problem> problems)
{
    QStringList codes;
    for (const Problem &problem : problems)
        codes << problem.code;
    codes.removeDuplicates();
    return Line(u"%1 (add --wide for details)"_s.arg(codes.join(u", "_s)));
}

/// Adds the first @p count problems, except for the cause that the headline has given.
void addProblemList(LabelledText &text, const control::Diagnosis &diagnosis, std::size_t count)
{
    const std::span<const Problem> problems = diagnosis.problems;
    for (std::size_t i = 0; i < count; ++i) {
        const Problem &problem = problems[i];
        if (problem.level == Problem::Level::Advice && &problem != diagnosis.worst())
            text.add(u"Advice"_s, causeLine(problem, Ink::Plain), Ink::Strong);
        else if (&problem != diagnosis.worst())
            text.add(u"Problem"_s, causeLine(problem, Ink::Plain),
                problem.level == Problem::Level::Critical ? Ink::Bad : Ink::Warn);
        if (i + 1 == count || problems[i + 1].remedy != problem.remedy)
            text.add(u"Remedy"_s, Line(problem.remedy), Ink::Strong);
    }
    if (count < problems.size())
        text.add(u"%1 more"_s.arg(problems.size() - count),
            omittedProblemsLine(problems.subspan(count)), Ink::Strong);
}

} // namespace

std::vector<Line> shortStatus(
    const ClusterStatus &status, const QDateTime &now, const ScreenSize &size)
{
    const ClusterStatus current = control::normalized(status);
    control::Diagnosis diagnosis = control::diagnose(current);
    if (diagnosis.worst() && control::isClientOutageCode(diagnosis.worst()->code)) {
        // These alarms repeat the headline, and must not displace the cause of the outage.
        std::stable_partition(
            diagnosis.problems.begin(), diagnosis.problems.end(), [](const Problem &problem) {
                return problem.code != u"no-synchronous-standby"
                    && problem.code != u"address-unreachable";
            });
    }

    Line headline(diagnosis.word, verdictInk(current));
    headline.add(u": "_s, Ink::Strong);
    if (const Problem *worst = diagnosis.worst())
        headline.add(causeLine(*worst, Ink::Strong));
    else
        headline.add(clusterSentence(current, diagnosis.verdict, now), Ink::Strong);

    LabelledText body(size.columns);
    body.add(Line());
    addClusterSummary(body, current, diagnosis, now);
    body.add(Line());
    body.add(shortStatusTable(current, diagnosis, now, size.columns));
    addMachineNotes(body, current, diagnosis.problems);

    // The table of a large cluster does not fit on the screen in any case.
    constexpr int kProblemRowsMin = 10;
    const int room = std::max(kProblemRowsMin, size.rows - rowsOf(body.lines(), size.columns));
    for (std::size_t count = std::min(diagnosis.problems.size(), std::size_t(room));; --count) {
        LabelledText text(size.columns);
        text.add(headline);
        addProblemList(text, diagnosis, count);
        if (count <= 1 || rowsOf(text.lines(), size.columns) <= room) {
            text.add(body.lines());
            return text.lines();
        }
    }
}

} // namespace clustd::daemon
