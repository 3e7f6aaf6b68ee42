#include "control/diagnosis.h"

#include "control/client_outage.h"
#include "control/problem_finder.h"
#include "control/remedy.h"
#include "control/service_facts.h"
#include "util/find_by.h"

#include <QCborArray>

#include <algorithm>
#include <array>

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

namespace {

struct VerdictName
{
    Verdict verdict;
    QLatin1StringView word;
};

constexpr std::array<VerdictName, 8> kVerdictNames{
    {{Verdict::Ok, "OK"_L1}, {Verdict::Degraded, "DEGRADED"_L1}, {Verdict::Paused, "PAUSED"_L1},
        {Verdict::Starting, "STARTING"_L1}, {Verdict::Starting, "STOPPING"_L1},
        {Verdict::NotServed, "NOT SERVED"_L1}, {Verdict::NoQuorum, "NO QUORUM"_L1},
        {Verdict::NoMaster, "NO MASTER"_L1}}};

/// Whether the service has failed and not yet recovered anywhere, takes too long to start, or
/// cannot be used by clients.
bool isServiceDown(const ClusterStatus &status)
{
    constexpr std::int64_t kStartingMsMax = 5000;
    if (const std::optional<OutageRow> &outage = status.outage) {
        const bool isOverdue
            = !status.active && !isStopping(status) && outage->forMs >= kStartingMsMax;
        if (isOverdue || !outage->failedOn.isEmpty() || isClientOutageCode(outage->code))
            return true;
    }
    const NodeRow *master = findBy(status.nodes, &NodeRow::id, status.master);
    return master != nullptr && !master->healthy;
}

Verdict availabilityOf(const ClusterStatus &status)
{
    if (status.hearsay)
        return isServiceDown(status) ? Verdict::NotServed : Verdict::Ok;
    if (!status.master)
        return Verdict::NoMaster;
    if (!hasQuorum(status))
        return Verdict::NoQuorum;
    if (isMasterLost(status))
        return Verdict::NoMaster;
    if (isServiceDown(status))
        return Verdict::NotServed;
    if (!status.active)
        return Verdict::Starting;
    return status.paused ? Verdict::Paused : Verdict::Ok;
}

} // namespace

std::vector<Problem> ProblemFinder::find(const ClusterStatus &status, Verdict availability)
{
    const bool isServed = availability <= Verdict::Paused;
    // The order of these calls is the ranking.
    ProblemFinder finder(status);
    finder.addAlarms(AlarmRank::Critical);
    const OutageRow *blocked
        = availability == Verdict::NotServed ? clientOutageOf(status) : nullptr;
    if (blocked != nullptr)
        finder.addClientOutage(*blocked);
    finder.addOutage(blocked != nullptr ? Verdict::Ok : availability); // The service itself runs.
    finder.addVersionMismatch();
    finder.addAlarms(AlarmRank::Urgent);
    finder.addUnreachableMachines();
    finder.addBrokenLinks();
    finder.addSlowLinks();
    finder.addUnhealthyMachines();
    if (isServed || blocked != nullptr)
        finder.addFailedStarts(Problem::Level::Warning);
    finder.addSurplusWitness();
    const bool hasOtherObstacle = std::ranges::any_of(status.nodes,
        [](const NodeRow &node) { return node.role != u"witness" && !obstacleOf(node).isEmpty(); });
    if (isServed && !finder.addSingleCopy() && (!status.canLoseIfRepaired || hasOtherObstacle))
        finder.addLostRedundancy();
    finder.addAlarms(AlarmRank::Ordinary);
    finder.addRemainingWeaknesses(isServed);
    if (isServed || blocked != nullptr)
        finder.addFailedStarts(Problem::Level::Advice);
    finder.addAlarms(AlarmRank::Advice);
    finder.addPendingUpgrade();
    for (Problem &problem : finder.m_problems) {
        problem.cause = forInstance(problem.cause, status.instance);
        problem.remedy = forInstance(asSentence(problem.remedy), status.instance);
    }
    return std::move(finder.m_problems);
}

void ProblemFinder::add(Problem::Level level, const QString &code, const QStringList &machines,
    const QString &cause, const QString &remedy)
{
    m_problems.push_back({code, level, machines, cause, remedy});
}

Diagnosis diagnose(const ClusterStatus &status)
{
    const ClusterStatus current = normalized(status);
    Diagnosis diagnosis;
    diagnosis.verdict = availabilityOf(current);
    diagnosis.problems = ProblemFinder::find(current, diagnosis.verdict);
    if (diagnosis.verdict == Verdict::Ok && !diagnosis.problems.empty()
        && diagnosis.problems.front().level != Problem::Level::Advice)
        diagnosis.verdict = Verdict::Degraded;
    diagnosis.word = diagnosis.verdict == Verdict::Starting && isStopping(current)
        ? "STOPPING"_L1
        : std::ranges::find(kVerdictNames, diagnosis.verdict, &VerdictName::verdict)->word;
    return diagnosis;
}

Verdict verdictOf(const ClusterStatus &status)
{
    return diagnose(status).verdict;
}

QString toText(Problem::Level level)
{
    return level == Problem::Level::Critical ? u"critical"_s
        : level == Problem::Level::Warning   ? u"warning"_s
                                             : u"advice"_s;
}

QCborMap toCbor(const Problem &problem)
{
    QCborMap map{{u"code"_s, problem.code}, {u"severity"_s, toText(problem.level)},
        {u"machines"_s, QCborArray::fromStringList(problem.machines)}, {u"cause"_s, problem.cause},
        {u"remedy"_s, problem.remedy}};
    addOutput(map, problem.output);
    return map;
}

QCborMap verdictEventDetail(const ClusterStatus &status)
{
    const Diagnosis diagnosis = diagnose(status);
    QCborMap detail = diagnosis.worst() ? toCbor(*diagnosis.worst()) : QCborMap();
    detail.remove(kOutputKey); // The driver's own event has it.
    if (const OutageRow *outage = clientOutageOf(status))
        detail[u"unserved_ms"_s] = qint64(outage->forMs);
    detail[u"verdict"_s] = diagnosis.word;
    detail[u"can_lose"_s] = status.canLose;
    if (!hasQuorum(status))
        detail[u"cut_off"_s] = true;
    QStringList unreachable;
    for (const Problem &problem : diagnosis.problems) {
        if (problem.code == u"machine-unreachable")
            unreachable += problem.machines;
    }
    if (!unreachable.isEmpty())
        detail[u"unreachable"_s] = QCborArray::fromStringList(unreachable);
    return detail;
}

std::optional<VerdictChange> parseVerdictEvent(const QCborMap &detail)
{
    const QString word = detail[u"verdict"_s].toString();
    const VerdictName *name = findBy(kVerdictNames, &VerdictName::word, word);
    if (name == nullptr)
        return std::nullopt;
    VerdictChange change{{name->verdict, word, {}},
        int(std::clamp<qint64>(detail[u"can_lose"_s].toInteger(), 0, 1'000'000)),
        detail[u"cut_off"_s].toBool()};
    for (const QCborValue machine : detail[u"unreachable"_s].toArray())
        change.unreachable << machine.toString();
    if (detail.contains(u"code"_s)) {
        const bool isCritical = detail[u"severity"_s] == toText(Problem::Level::Critical);
        QStringList machines;
        for (const QCborValue machine : detail[u"machines"_s].toArray())
            machines << machine.toString();
        change.diagnosis.problems.push_back({detail[u"code"_s].toString(),
            isCritical ? Problem::Level::Critical : Problem::Level::Warning, machines,
            detail[u"cause"_s].toString(), detail[u"remedy"_s].toString()});
    }
    return change;
}

} // namespace clustd::control
