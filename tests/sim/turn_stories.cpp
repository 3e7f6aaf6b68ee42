// However hosts ask for their turns, do no more succeed than the cluster can lose (H2, H3)? Does
// one succeed if all ask at once?

#include "election/turn_claim.h"
#include "sim/families.h"
#include "sim/layout_cluster.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

namespace clustd::sim {

namespace {

using election::Impairment;
using election::TurnClaim;

constexpr std::array<std::string_view, 6> kTurnLayouts{
    "vvv", "vvw", "vvvw", "vvvvv", "vvvvw", "vvvs"};

/// Runs `maintenance on --all` as the daemons do. Questions and answers travel, and may be lost.
class TurnStory
{
public:
    TurnStory(SimCluster &cluster, std::string_view layout)
        : m_cluster(cluster)
        , m_layout(layout)
        , m_grown(cluster, layout)
        , m_hosts(layout.size())
    {
    }

    void run()
    {
        for (int round = 0; round < 5 && !m_cluster.isBroken(); ++round) {
            const bool hasFaults = round % 2 == 1;
            const Duration spread = hasFaults ? 6 * failover() : m_cluster.plan().timing.rtt;
            // In one round a single host asks, so that a leftover of the others would stop it.
            const std::size_t only = random().below(m_hosts.size());
            for (std::size_t host = 0; host < m_hosts.size(); ++host) {
                if (round != 2 || host == only)
                    m_cluster.after(random().upTo(spread), [this, host] { ask(host); });
            }
            for (int count = hasFaults ? 4 : 0; count > 0; --count)
                m_cluster.after(random().upTo(spread), [this] { disturb(); });
            m_grown.wait(20);
            rebootHolders(hasFaults);
        }
    }

private:
    struct Host
    {
        TurnClaim claim;
        unsigned attempt = 0; ///< The steps of an earlier attempt are void.
        TrueTime askedAt{};
        bool hasSucceeded = false;
    };
    struct Answer
    {
        bool hasTurn = false;
        bool isPending = false;
    };
    using Answers = std::map<std::size_t, Answer>;

    [[nodiscard]] Random &random() { return m_cluster.random(); }
    [[nodiscard]] Duration failover() const { return m_cluster.plan().timing.failoverWithin; }
    [[nodiscard]] Duration delay() { return random().upTo(m_cluster.plan().timing.rtt); }

    void later(std::size_t host, Duration span, const std::function<void()> &step)
    {
        m_cluster.after(span, [this, host, step, attempt = m_hosts[host].attempt] {
            if (m_hosts[host].attempt == attempt && m_grown[host].isWell())
                step();
        });
    }

    void endAttempt(std::size_t host)
    {
        ++m_hosts[host].attempt;
        m_hosts[host].claim.release();
    }

    void ask(std::size_t host)
    {
        m_hosts[host].askedAt = m_cluster.now();
        later(host, {}, [this, host] { survey(host); });
    }

    void survey(std::size_t host)
    {
        m_hosts[host].claim.beginSurvey();
        const auto answers = std::make_shared<Answers>();
        for (std::size_t other = 0; other < m_hosts.size(); ++other) {
            m_cluster.after(delay(), [this, host, other, answers] {
                const TurnClaim::State state = m_hosts[other].claim.state();
                if (m_grown[other].isWell() && !m_cluster.network().isCut(host, other))
                    (*answers)[other]
                        = {m_grown[other].isInMaintenance() || state == TurnClaim::State::Granted,
                            state == TurnClaim::State::Pending};
            });
        }
        later(host, m_cluster.plan().timing.rtt + delay(),
            [this, host, answers] { judge(host, *answers); });
    }

    void judge(std::size_t host, const Answers &answers)
    {
        election::ClusterFacts facts = m_grown[host].facts();
        std::vector<NodeId> rivals;
        for (election::MachineFacts &machine : facts.machines) {
            const auto answer = answers.find(*m_cluster.indexOf(machine.id));
            if (machine.id == m_grown[host].id())
                continue;
            if (answer == answers.end())
                machine.findings.push_back({Impairment::Absent, "no answer"});
            else if (answer->second.hasTurn)
                machine.findings.push_back({Impairment::Away, "another turn"});
            else if (answer->second.isPending)
                rivals.push_back(machine.id);
        }
        const TurnClaim::Decision decision
            = m_hosts[host].claim.judge(facts, m_grown[host].id(), rivals, false);
        m_cluster.say(host, "its claim: " + (decision.why.empty() ? "possible" : decision.why));
        if (decision.verdict == TurnClaim::Verdict::Possible)
            obtainApproval(host);
        else if (decision.verdict == TurnClaim::Verdict::Undecided
            && m_cluster.now() < m_hosts[host].askedAt + 4 * failover())
            later(host, delay(), [this, host] { survey(host); });
        else
            endAttempt(host);
    }

    void obtainApproval(std::size_t host)
    {
        m_grown.administrator.obtain(
            {election::ApprovalAsked::Command::Maintenance, m_grown[host].id(), true},
            m_cluster.now() + 2 * failover(),
            [this, host, attempt = m_hosts[host].attempt](bool isApproved) {
                if (attempt != m_hosts[host].attempt)
                    return;
                if (!isApproved)
                    return endAttempt(host);
                m_hosts[host].claim.grant();
                // The wait stands for a drain, or for the claims of other instances.
                later(host, random().upTo(3 * failover()), [this, host] { begin(host); });
            });
    }

    void begin(std::size_t host)
    {
        m_grown[host].setMaintenance(true);
        later(host, 4 * failover(), [this, host] {
            // A move that was refused or cancelled (M7, M8) ends the turn.
            m_hosts[host].hasSucceeded
                = m_grown[host].isInMaintenance() && m_cluster.master() != host;
            if (!m_hosts[host].hasSucceeded)
                m_grown[host].setMaintenance(false);
            endAttempt(host);
            checkHolders();
        });
    }

    /// Counts independently of the rule, by the layout alone.
    void checkHolders()
    {
        std::size_t voters = 0;
        std::size_t away = 0;
        for (std::size_t host = 0; host < m_hosts.size(); ++host) {
            voters += m_layout[host] == 's' ? 0U : 1U;
            away += m_layout[host] != 's' && m_hosts[host].hasSucceeded ? 1U : 0U;
        }
        if (voters - away <= voters / 2)
            m_cluster.judge().report(3, m_cluster.now(), "too many hosts have their turn");
    }

    void disturb()
    {
        const std::size_t host = random().below(m_hosts.size());
        const std::size_t master = m_cluster.master().value_or(host);
        const Duration span = random().upTo(2 * failover());
        switch (random().below(5)) {
        case 0: { // The master or another host reboots, and so loses its claim.
            const std::size_t victim = random().chance(1, 2) ? master : host;
            endAttempt(victim);
            m_grown.powerOff({victim});
            return m_cluster.after(span, [this, victim] { m_grown.powerOn({victim}); });
        }
        case 1:
            m_cluster.isolate(host);
            return m_cluster.after(span, [this, host] { m_cluster.reconnect(host); });
        case 2:
            if (m_grown[master].isWell())
                m_grown[master].handOver({}, election::HandOverReason::Switchover);
            return;
        case 3: // A successor that falls behind cancels the move.
            m_cluster.data()->setBlocked(host, true);
            return m_cluster.after(
                3 * span, [this, host] { m_cluster.data()->setBlocked(host, false); });
        default: // Ctrl-C
            if (!m_hosts[host].hasSucceeded && m_grown[host].isInMaintenance())
                m_grown[host].setMaintenance(false);
            endAttempt(host);
        }
    }

    void rebootHolders(bool hadFaults)
    {
        if (!hadFaults && std::ranges::none_of(m_hosts, &Host::hasSucceeded))
            m_cluster.judge().report(
                3, m_cluster.now(), "none of the hosts that asked has its turn");
        // A host whose command was cut off keeps its maintenance. Its administrator ends that.
        for (std::size_t host = 0; host < m_hosts.size(); ++host) {
            if (!m_hosts[host].hasSucceeded && m_grown[host].isInMaintenance())
                m_grown[host].setMaintenance(false);
        }
        m_grown.wait(4);
        const bool isMasterAHolder = m_hosts[m_cluster.master().value_or(0)].hasSucceeded;
        for (std::size_t host = 0; host < m_hosts.size(); ++host) {
            if (m_hosts[host].hasSucceeded)
                m_grown.powerOff({host});
        }
        // After a fault, only a holder may have the newest data, and then no master is elected.
        if (!hadFaults || (m_cluster.master() && !isMasterAHolder))
            m_grown.expectCommits("the reboot of all hosts that have their turn");
        for (std::size_t host = 0; host < m_hosts.size(); ++host) {
            m_grown.powerOn({host});
            if (std::exchange(m_hosts[host].hasSucceeded, false))
                m_grown[host].setMaintenance(false);
        }
        m_grown.expectCommits("the end of the turns");
        m_grown.wait(4);
        m_grown.settle("the end of the turns");
        m_grown.wait(4);
    }

    SimCluster &m_cluster;
    const std::string_view m_layout;
    LayoutCluster m_grown;
    std::vector<Host> m_hosts;
};

} // namespace

void runTurnStory(SimCluster &cluster, std::uint64_t number)
{
    TurnStory(cluster, kTurnLayouts.at(number % kTurnLayouts.size())).run();
}

} // namespace clustd::sim
