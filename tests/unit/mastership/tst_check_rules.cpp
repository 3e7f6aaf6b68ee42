// Are the results of the `type: check` drivers judged as rules R8 and R9 say?

#include "election/peer_table.h"
#include "mastership/check_rules.h"

#include <QTest>

using namespace clustd;
using namespace clustd::mastership;
using namespace std::chrono_literals;

class TestCheckRules : public QObject
{
    Q_OBJECT

private:
    /// Lets a second pass. Each machine's check then passes (+), fails (-) or does not run (.).
    void run(std::string_view results, int times = 1)
    {
        for (int round = 0; round < times; ++round) {
            m_now += 1s;
            for (std::size_t i = 0; i < results.size(); ++i) {
                if (results[i] != '.')
                    m_machines[i].checks.front().state.recordRun(
                        results[i] == '+', 2, m_now - 1ms, m_now);
            }
            m_gap = m_watch.update(m_machines.front().checks, m_machines, m_now);
        }
    }
    [[nodiscard]] ChecksJudged judged() const
    {
        return judgeChecks(m_machines.front(), m_machines, m_now);
    }
    [[nodiscard]] bool hasGap(RedundancyGap::Kind kind, const char *machine) const
    {
        return m_gap && m_gap->kind == kind && m_gap->machine == NodeId{machine};
    }

    Instant m_now{};
    std::vector<MachineChecks> m_machines;
    RedundancyWatch m_watch;
    std::optional<RedundancyGap> m_gap;

private Q_SLOTS:
    void init()
    {
        m_watch = {};
        m_machines.clear();
        for (const char *id : {"a", "b", "c"})
            m_machines.push_back({NodeId{id}, false, {{"copies", true, true}}});
    }

    void retriesDoNotReplaceTheFirstPass()
    {
        run("-++", 2);
        QVERIFY(!judged().arePassing && !judged().hasFailed);
        QVERIFY(hasGap(RedundancyGap::Kind::Missing, "a"));
        run("+++", 2);
        run("-++", 2);
        QVERIFY(judged().arePassing && !m_gap);
        run("-++");
        QVERIFY(judged().hasFailed && hasGap(RedundancyGap::Kind::Failed, "a"));
    }

    void aSuccessorMustPassAfterTheFailure()
    {
        run("+++", 9);
        run("-.+", 3);
        QVERIFY(judged().betterMachines == std::vector{NodeId{"c"}});
    }

    void aToleratedFailureDisqualifiesASuccessor()
    {
        run("+++", 9);
        run("---");
        run("-++", 5);
        QVERIFY(judged().betterMachines.empty());
        run("-++");
        QCOMPARE(judged().betterMachines.size(), 2U);
    }

    void anIgnoredCheckDecidesNoMaster()
    {
        m_machines.front().checks.front().decidesMaster = false;
        run("-++", 9);
        QVERIFY(judged() == ChecksJudged() && m_gap);
    }

    void newerDataComeBeforeAFailedCheck()
    {
        election::PeerTable peers(1);
        election::Peer &failing = *peers.add(NodeId{"a"});
        failing.isEligible = true;
        failing.incarnation = Incarnation{1};
        failing.heardAt = m_now;
        failing.service.data = {Term{1}, 5};
        const election::ServiceRecord passing = failing.service;
        failing.service.lastRun = election::LastRun::CannotStart;
        QCOMPARE(peers.rankOf({NodeId{"b"}, 100, passing}, 1s, m_now), 0U);
        failing.service.data->offset += 1;
        QCOMPARE(peers.rankOf({NodeId{"b"}, 100, passing}, 1s, m_now), 1U);
    }

    void allMustPassAgainAfterARepair()
    {
        run("++-", 3);
        run(".++", 3);
        QVERIFY(hasGap(RedundancyGap::Kind::Outdated, "a"));
        run("-++");
        QVERIFY(m_gap);
        run("+..");
        QVERIFY(!m_gap);
    }

    void aWitnessCountsOnlyOnRequest()
    {
        m_machines.back() = {NodeId{"c"}, true};
        run("++.", 2);
        QVERIFY(!m_gap);
        m_machines.front().checks.front().runsOnWitness = true;
        run("++.");
        QVERIFY(hasGap(RedundancyGap::Kind::Missing, "c"));
    }
};

QTEST_GUILESS_MAIN(TestCheckRules)
#include "tst_check_rules.moc"
