#include "node/status/explanations.h"

#include "control/causes.h"
#include "control/cluster_facts.h"
#include "control/election_text.h"
#include "control/event_filter.h"
#include "control/event_names.h"
#include "control/event_text.h"
#include "control/remedy.h"
#include "control/stopped_replica.h"
#include "control/story_builder.h"
#include "control/successors.h"
#include "control/verdict.h"
#include "node/node_text.h"
#include "storage/journal.h"

#include <QDateTime>

#include <algorithm>
#include <iterator>

namespace clustd::node {

using namespace Qt::Literals::StringLiterals;
using election::Role;

namespace {

QString unableCode()
{
    return mastership::codeOf(mastership::PolicyAlarm::CannotServe);
}

/// @param record an election::ServiceRecord or an election::Successor
bool failsPreflight(const auto &record)
{
    return record.lastRun == election::LastRun::CannotStart || record.isDoubted;
}

/// Event @p seq, what led to it, what led to that, and where the chain ends.
QStringList explainEvent(const storage::Journal &journal, quint64 seq, const QString &instance)
{
    constexpr int kBeforeMin = 15; // No cause is older.
    constexpr qsizetype kLinesMax = 20;
    const auto &entries = journal.entries();
    const auto asked = std::find_if(entries.begin(), entries.end(),
        [&](const control::EventEntry &entry) { return entry.seq == seq; });
    if (asked == entries.end())
        return {};
    const QDateTime time = QDateTime::fromString(asked->time, Qt::ISODateWithMs);
    const QString from = control::eventTime(time.addSecs(-60 * kBeforeMin));
    const QString to = control::eventTime(time.addMSecs(control::kClocksMs));
    // Who may only look asks this too, and the master's lease is renewed by the same thread.
    constexpr std::ptrdiff_t kBeforeMax = 5000;
    constexpr std::ptrdiff_t kLateMax = 500; ///< Events of others arrive late
    std::vector<control::EventEntry> before; ///< And what may only seem to be later
    std::copy_if(asked - std::min<std::ptrdiff_t>(asked - entries.begin(), kBeforeMax),
        asked + std::min<std::ptrdiff_t>(entries.end() - asked, kLateMax),
        std::back_inserter(before), [&](const control::EventEntry &entry) {
            // ISO times in UTC compare as text.
            return entry.time >= from && entry.time <= to;
        });
    control::sortByTime(before);
    std::vector<control::TimelineEvent> timeline; // Each is looked at many times.
    timeline.reserve(before.size());
    for (const control::EventEntry &entry : before)
        timeline.push_back(control::timelineEvent(entry));
    const auto at = [&timeline](std::size_t i) { return timeline[i]; };
    const auto line = [](control::EventEntry entry) {
        entry.detail.remove(QString(control::kOutputKey));
        const QString text = control::eventText(entry);
        return u"%1 %2 %3 in term %4%5"_s.arg(entry.time, entry.node, entry.event)
            .arg(entry.term)
            .arg(text.isEmpty() ? text : u": "_s + text);
    };
    const auto found = std::find_if(before.begin(), before.end(),
        [seq](const control::EventEntry &entry) { return entry.seq == seq; });
    auto event = static_cast<std::size_t>(found - before.begin());
    QStringList lines{line(*found)};
    while (lines.size() < kLinesMax) {
        const std::optional<std::size_t> cause = control::causeOf(at, event, timeline.size());
        if (!cause)
            break;
        event = *cause;
        lines << u"because: "_s + line(before[event]);
    }
    lines << control::forInstance(control::chainEndText(control::endOfChain(at(event))), instance);
    return lines;
}

} // namespace

QString Explanations::why(const election::View &view, const control::ClusterStatus &status) const
{
    if (view.needsConfirmation && !status.master)
        return u"the etcd, prefix or cluster name has changed, and nobody has confirmed that"_s;
    if (view.isRecovering) {
        if (status.waitingFor.isEmpty())
            return u"no state file yet: asking the other machines"_s;
        return u"no state file yet: waiting for %1"_s.arg(status.waitingFor.join(u", "_s));
    }
    if (status.master && status.active) {
        const QString &cause = status.masterChangeCause;
        return u"%1 was elected"_s.arg(*status.master)
            + (cause.isEmpty() ? QString() : u": "_s + cause);
    }
    if (control::isSuspended(status))
        return u"%1 has lost its lease and suspended the service, which resumes when a majority "
               u"answers, unless another machine was elected"_s.arg(*status.master);
    if (status.master && control::isStopping(status))
        return u"%1 is stopping its drivers"_s.arg(*status.master);
    if (control::isMasterLost(status))
        return u"%1 cannot be reached; if the others have lost it too, one of them takes over"_s
            .arg(*status.master);
    if (status.master)
        return u"%1 was elected and is not active yet"_s.arg(*status.master);
    if (status.hearsay)
        return u"%1 cannot reach the master %2, but %3 can"_s.arg(
            status.self, status.hearsay->master, status.hearsay->saidBy);
    if (status.paused)
        return u"the cluster is paused: no master is elected; 'clustd resume' ends the pause"_s;
    if (status.quorum.reachable < status.quorum.needed && m_facts.fleet)
        return u"etcd does not answer, so no master can be elected"_s;
    if (status.quorum.reachable < status.quorum.needed)
        return u"no quorum: this machine reaches %1 of %2 voters, %3 %4 needed"_s
            .arg(status.quorum.reachable)
            .arg(status.quorum.voters)
            .arg(status.quorum.needed)
            .arg(status.quorum.needed == 1 ? u"is"_s : u"are"_s);
    if (!view.isEligible && !view.whyNotEligible.empty())
        return u"an election is due, but this machine cannot become master: %1"_s.arg(
            QString::fromStdString(view.whyNotEligible));
    return control::electionStateText(status, QString::fromStdString(view.heldUpBy));
}

/// Why the role came to @p master, as the story of that change has it. Empty where nothing tells.
QString Explanations::causeOfChange(const QString &master) const
{
    constexpr std::ptrdiff_t kLookBackMax = 400;
    const quint64 newest = m_facts.journal.lastSeq();
    if (m_cause.upTo == newest && m_cause.master == master)
        return m_cause.text; // Status is asked for often.
    const auto &entries = m_facts.journal.entries();
    std::vector<control::EventEntry> latest(
        entries.end() - std::min<std::ptrdiff_t>(std::ssize(entries), kLookBackMax), entries.end());
    control::sortByTime(latest); // Events of others arrive late.
    control::StoryBuilder stories;
    bool isActive = false;
    std::size_t activation = 0;
    for (const control::EventEntry &entry : latest) {
        if (entry.node == master && control::kindOf(entry) == EventKind::Active) {
            isActive = true;
            activation = stories.size();
        } else if (entry.node == master && control::kindOf(entry) == EventKind::Promoting) {
            isActive = false; // The cause of an earlier tenure does not explain this one.
        }
        stories.add(control::timelineEvent(entry));
    }
    const control::Story *story = isActive ? stories.storyOf(activation) : nullptr;
    m_cause = {newest, master, story ? control::causeText(*story) : QString()};
    return m_cause.text;
}

QString Explanations::noHandOver(
    const election::Answer &answer, const std::optional<NodeId> &to) const
{
    const std::string &why = answer.why;
    const QString overruling = control::forInstance(
        u". To move the service anyway, run 'clustd switchover%1 --ignore-preflight'"_s.arg(
            to ? u" --to "_s + text(*to) : QString()),
        m_facts.alarms.instance());
    if (answer.preflight == election::PreflightObstacle::Pending)
        return text(why) + u"; try again later"_s + overruling;
    const bool isOfPreflight = answer.preflight == election::PreflightObstacle::Failed;
    QStringList known;
    if (to) {
        const HeardPeer *peer = m_facts.peers.find(*to);
        if (peer == nullptr || !m_facts.peers.isUp(*to))
            return QString::fromStdString(why);
        const election::NodeStatus &status = peer->status;
        const PeerDetail &detail = peer->detail;
        if (isOfPreflight)
            return unable(*to, *peer) + overruling;
        if (status.service.lastRun == election::LastRun::CannotStart && !status.eligible)
            return unable(*to, *peer);
        if (!status.eligible && status.state == "follower") {
            for (const control::DriverRow &driver : detail.drivers) {
                if (!driver.isUp() && driver.state != u"stopped")
                    known << u"its driver %1 is in the state '%2'"_s.arg(driver.name, driver.state);
            }
        } else if (!status.eligible) {
            known << u"its state is '%1'"_s.arg(QString::fromStdString(status.state));
        }
        if (detail.role == u"witness" || detail.role == u"standby")
            known << u"its role is %1"_s.arg(detail.role);
        for (const control::AlarmRow &alarm : detail.alarms) {
            if (alarm.node == text(*to))
                known << u"alarm %1"_s.arg(alarm.code);
        }
        if (!status.eligible && known.isEmpty())
            known << u"run 'clustd explain' there for the reason"_s;
    } else if (const QString missing = missingPrerequisites({m_facts.self.id()});
               !missing.isEmpty()) {
        known << (isOfPreflight ? missing + overruling : missing);
    }
    const QString said = QString::fromStdString(why);
    return known.isEmpty() ? said : u"%1 (%2)"_s.arg(said, known.join(u", "_s));
}

QString Explanations::unable(const NodeId &machine, const HeardPeer &heard) const
{
    const QString id = text(machine);
    for (const CheckReportRow &check : heard.detail.checks) {
        if (check.decidesMaster
            && check.verdict != std::int64_t(drivers::CheckState::Verdict::Passing))
            return u"%1 does not pass the check %2"_s.arg(id, check.name);
    }
    const auto &alarms = heard.detail.alarms;
    const auto reason
        = std::find_if(alarms.begin(), alarms.end(), [&id](const control::AlarmRow &alarm) {
              return alarm.code == unableCode() && alarm.node == id;
          });
    return id + u' ' + (reason == alarms.end() ? u"cannot run the service"_s : reason->text);
}

QStringList Explanations::explain(
    std::optional<quint64> seq, const control::ClusterStatus &now) const
{
    if (seq)
        return explainEvent(m_facts.journal, *seq, now.instance);
    const election::View view = m_facts.election.view();
    QStringList lines{now.why};
    if (view.role == Role::Master)
        lines << u"this machine is master: it holds the lease of term %1 for another %2 ms"_s
                     .arg(view.term.value())
                     .arg(now.leaseMsLeft.value_or(0));
    else if (!view.isEligible)
        lines << u"this machine cannot become master: %1"_s.arg(
            control::forInstance(QString::fromStdString(view.whyNotEligible), now.instance));
    else if (view.master)
        lines << u"this machine follows %1 and acknowledges its heartbeats"_s.arg(
            text(view.master->machine));
    else
        lines << u"this machine starts an election when its election timeout expires"_s;
    if (const QString *lacking = m_facts.alarms.find(unableCode(), m_facts.self.id()))
        lines << u"this machine %1 -> it takes over only if no other can"_s.arg(*lacking);
    if (!m_facts.checks.arePassing())
        lines << u"this machine does not pass a check -> it ranks last"_s;
    if (view.promisedTo && m_facts.self.clock.now() < view.promiseUntil)
        lines << u"this machine has promised %1 not to vote for another for %2 ms"_s
                     .arg(text(view.promisedTo->machine))
                     .arg((view.promiseUntil - m_facts.self.clock.now())
                         / std::chrono::milliseconds(1));
    return lines;
}

Explanations::WhatIf Explanations::whatIf(
    const QStringList &down, const control::ClusterStatus &status) const
{
    if (!m_facts.election.view().set)
        return {{}, u"this machine does not know yet which machines vote"_s};
    election::ClusterFacts facts = control::factsOf(status);
    if (status.hearsay)
        facts.master = NodeId{status.hearsay->master.toStdString()};
    std::set<NodeId> lost;
    for (const QString &id : down)
        lost.emplace(id.toStdString());
    const election::Survival survival = survivalWithout(facts, lost, {.needsElection = false});
    if (!survival.whyNoQuorum.empty())
        return {{}, text(survival.whyNoQuorum)};
    const QString caveat = survival.whyCommitsWait.empty()
        ? QString()
        : u"; but commits would wait for a missing replica"_s;
    if (survival.keepsMaster && !control::isMasterLost(status))
        return {text(*facts.master),
            (m_facts.lookout.isOfQuorum() ? u"it is master now and still reaches a majority"_s
                                          : u"it is master now"_s)
                + caveat};
    if (status.paused)
        return {{}, u"the cluster is paused, so nobody takes over until 'clustd resume' is run"_s};
    if (WhatIf failover = predictFailover(survival, down, status.keepsData); failover.master) {
        failover.why += caveat;
        return failover;
    }
    QStringList candidates;
    for (const election::MachineFacts &machine : facts.machines) {
        if (machine.id != facts.master && election::whyNoSuccessor(machine, {}).empty())
            candidates << text(machine.id);
    }
    for (const auto &[candidate, voter] : facts.slowLinks) {
        if ((candidate == facts.master || candidates.contains(text(candidate)))
            && !lost.contains(candidate) && !lost.contains(voter))
            return {{},
                u"the link between %1 and %2 is too slow to elect and keep a master"_s.arg(
                    text(candidate), text(voter))};
    }
    return {{}, whyNoSuccessor(down, candidates, status)};
}

Explanations::WhatIf Explanations::predictFailover(
    const election::Survival &survival, const QStringList &down, bool keepsData) const
{
    QStringList sound;
    QStringList doubtful;
    QStringList obstacles;
    for (const election::Survival::Contender &one : survival.contenders) {
        if (one.obstacle.empty()) {
            sound << text(one.id);
        } else if (sound.isEmpty() || keepsData) { // Newer data outrank the order (D1).
            doubtful << text(one.id);
            obstacles << text(one.obstacle);
        }
    }
    // A master on which the service fails hands over, unless no machine is better (R2, R4).
    const QStringList &finalists = sound.isEmpty() ? doubtful : sound;
    if (finalists.isEmpty())
        return {};
    WhatIf result{
        finalists.first(), u"first in election order among the remaining eligible machines"_s};
    if (keepsData && finalists.size() > 1) {
        result.newestOf = finalists;
        result.why += u", unless %1 is the newest replica"_s.arg(finalists.mid(1).join(u" or "_s));
    }
    if (sound.isEmpty()) {
        const QString missing = missingPrerequisites(down);
        result.obstacle = missing.isEmpty() ? obstacles.join(u"; "_s) : missing;
        result.why += u"; but the service may not work, because "_s + result.obstacle;
    } else if (!doubtful.isEmpty()) {
        result.triedFirst = doubtful;
        result.why += u"; %1 may be tried first, although %2"_s.arg(
            doubtful.join(u" or "_s), obstacles.join(u" and "_s));
    }
    return result;
}

QString Explanations::whyNoSuccessor(const QStringList &down, const QStringList &candidates,
    const control::ClusterStatus &status) const
{
    const auto candidate = std::ranges::find_if(
        candidates, [&down](const QString &id) { return !down.contains(id); });
    const QString missing = missingPrerequisites(down);
    const bool isAnyEligible = std::ranges::any_of(m_facts.election.succession(),
        [&down](const election::Successor &one) { return !down.contains(text(one.id)); });
    const QString successor = candidate == candidates.end() ? u"a machine"_s : *candidate;
    for (const control::NodeRow &node : status.nodes) {
        if (down.contains(node.id))
            continue;
        if (control::hasStoppedReplica(node))
            return u"%1 takes over only if %2, whose replica has stopped, knows that it has no newer data; repair that replica"_s
                .arg(successor, node.id);
        if (!node.mayBlockFailover || !isAnyEligible)
            continue;
        const QString fact
            = u"%1 takes over only if %2, which is in maintenance, has no newer data"_s.arg(
                successor, node.id);
        return control::mayAdviseMaintenanceOff(node, status) && !control::holdsTurn(node)
            ? u"%1; otherwise run 'clustd maintenance off %2'"_s.arg(fact, node.id)
            : fact;
    }
    if (candidate == candidates.end())
        return missing.isEmpty()
            ? u"none of the remaining machines is eligible; 'clustd status' says why"_s
            : missing;
    return u"no eligible machine would reach a majority: "_s
        + (status.brokenLinks.empty()
                ? u"a voter has just started, or its data have not caught up"_s
                : control::brokenLinksText(status.brokenLinks));
}

QString Explanations::missingPrerequisites(const QStringList &down) const
{
    const auto isGone = [&](const NodeId &id) { return down.contains(text(id)); };
    const std::vector<election::Successor> succession = m_facts.election.succession();
    const auto best = std::ranges::find_if_not(succession, isGone, &election::Successor::id);
    if (best == succession.end() || !failsPreflight(*best))
        return {};
    QStringList reasons;
    for (const auto &[id, heard] : m_facts.peers.all()) {
        if (m_facts.peers.isUp(id) && !isGone(id) && failsPreflight(heard.status.service))
            reasons.append(unable(id, heard));
    }
    const QString *own = m_facts.alarms.find(unableCode(), m_facts.self.id());
    if (own && !isGone(m_facts.self.nodeId()))
        reasons.append(m_facts.self.id() + u' ' + *own);
    if (!m_facts.checks.arePassing() && !isGone(m_facts.self.nodeId()))
        reasons.append(m_facts.self.id() + u" does not pass a check"_s);
    return reasons.join(u"; "_s);
}

} // namespace clustd::node
