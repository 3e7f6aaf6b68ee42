// What does a cluster survive, and how many machines can it lose where links are broken?

#include "election/survival.h"
#include "util/random.h"

#include <QTest>

#include <algorithm>
#include <string_view>

namespace clustd::election {

class TestSurvival : public QObject
{
    Q_OBJECT

    static NodeId id(char letter) { return NodeId{std::string(1, letter)}; }

    /// Machines are letters, and the first of @p able is master. A cut is two letters.
    static ClusterFacts cluster(
        std::string_view voters, std::string_view able, std::string_view cuts = {})
    {
        ClusterFacts facts{.master = id(able.front())};
        std::vector<Member> members;
        for (const char letter : voters) {
            members.push_back({id(letter), !able.contains(letter)});
            if (!able.contains(letter))
                facts.machines.push_back({id(letter), {{Impairment::Role, "a witness"}}});
        }
        for (const char letter : able)
            facts.machines.push_back({id(letter)});
        facts.set = VoterSet({}, members);
        for (std::size_t at = 0; at < cuts.size(); at += 3)
            facts.brokenLinks.emplace(id(cuts[at]), id(cuts[at + 1]));
        return facts;
    }

    static ClusterFacts withDatabase(ClusterFacts facts)
    {
        facts.isSynchronous = true;
        for (MachineFacts &machine : facts.machines)
            machine.keepsData = machine.findings.empty();
        return facts;
    }

    static int failures(const ClusterFacts &facts) { return toleranceOf(facts, {}).failures; }

private Q_SLOTS:
    void brokenLinksLowerTheTolerance()
    {
        QCOMPARE(failures(cluster("abc", "abc")), 1);
        QCOMPARE(failures(cluster("abc", "abc", "ab")), 0);
        QCOMPARE(failures(cluster("abc", "abc", "cb")), 0);
        QCOMPARE(failures(cluster("abcde", "abcde", "ab")), 2);
        QCOMPARE(failures(cluster("abcde", "abcde", "ab ac")), 1);
        QCOMPARE(failures(cluster("abcde", "abc", "ab")), 1);
        QCOMPARE(failures(cluster("abc", "abcs", "bc")), 1);
        const std::string_view many = "abcdefghijklmnopqrstuvwxyz01234";
        QCOMPARE(failures(cluster(many, many, "ab")), 15);
    }

    void theToleranceAgreesWithTryingEveryLoss()
    {
        Random random(1);
        const std::string_view all = "abcdefgs";
        for (int round = 0; round < 100; ++round) {
            ClusterFacts facts = cluster("abcdefg", all.substr(random.below(6)));
            if (random.chance(1, 3))
                facts = withDatabase(facts);
            for (auto cuts = random.below(16); cuts > 0; --cuts) {
                if (const char other = all[random.below(8)]; other != all[cuts % 8])
                    facts.brokenLinks.emplace(id(all[cuts % 8]), id(other));
            }
            int expected = 3;
            for (unsigned combination = 1; combination < 256; ++combination) {
                std::set<NodeId> lost;
                for (std::size_t bit = 0; bit < all.size(); ++bit) {
                    if ((combination >> bit) % 2 == 1)
                        lost.insert(id(all[bit]));
                }
                if (!survivalWithout(facts, lost, {}).obstacle().empty())
                    expected = std::min(expected, int(lost.size()) - 1);
            }
            // With a database, the tolerance assumes that the worst connected replica is ahead.
            if (facts.isSynchronous)
                QCOMPARE_LE(failures(facts), expected);
            else
                QCOMPARE(failures(facts), expected);
        }
    }

    void aSuccessorNeedsItsReplicasAsWellAsItsVoters()
    {
        const ClusterFacts facts = withDatabase(cluster("abcdw", "abcd", "bc"));
        QCOMPARE(survivalWithout(facts, {id('a')}, {}).obstacle(),
            "commits would wait for a replica, because c cannot reach b");
        QCOMPARE(survivalWithout(facts, {id('d')}, {}).obstacle(), "");
    }

    void aReplicaWithoutAMajorityMayBlockTheOthers()
    {
        const ClusterFacts facts = cluster("abcw", "abcs", "bc");
        QCOMPARE(survivalWithout(facts, {id('a')}, {}).obstacle(), "");
        QCOMPARE(survivalWithout(withDatabase(facts), {id('a')}, {}).obstacle(),
            "no machine would reach a majority, because b and c cannot reach each other");
    }

    void aSlowLinkCountsOnlyAgainstItsCandidate()
    {
        ClusterFacts facts = cluster("abc", "abc");
        facts.slowLinks.emplace(id('b'), id('c'));
        const Survival survival = survivalWithout(facts, {id('a')}, {});
        QCOMPARE(survival.contenders.size(), std::size_t(1));
        QVERIFY(survival.contenders[0].id == id('c'));
        QCOMPARE(failures(facts), 1);
        facts.slowLinks.emplace(id('c'), id('b'));
        QCOMPARE(failures(facts), 0);
    }

    void theAssumptionsAreTheOnlyDifferences()
    {
        ClusterFacts facts = cluster("abc", "ab");
        const auto withB = [&facts](Impairment impairment, char lost, const Assumptions &assume) {
            facts.machines.back().findings = {{impairment, "b is impaired"}};
            return survivalWithout(facts, {id(lost)}, assume).obstacle();
        };
        QCOMPARE(withB(Impairment::FailedStart, 'a', {}),
            "no other machine can take over, because a witness and b is impaired");
        QCOMPARE(withB(Impairment::FailedStart, 'a', {.ignoresFailedStarts = true}), "");
        QCOMPARE(withB(Impairment::NotStreaming, 'a', {}), "");
        QVERIFY(!withB(Impairment::NotStreaming, 'a', {.isPlanned = true}).empty());
        QCOMPARE(withB(Impairment::Away, 'c', {}), "");
        QVERIFY(!withB(Impairment::Away, 'c', {.isPlanned = true}).empty());
        QCOMPARE(withB(Impairment::Learner, 'c', {.needsElection = false}), "");
        QVERIFY(!withB(Impairment::Learner, 'c', {}).empty());
    }

    void oneOrTwoEndpointsOfEtcdMayBeProxies()
    {
        ClusterFacts facts = cluster({}, "abcd");
        facts.method = ClusterFacts::Method::Etcd;
        QCOMPARE(failures(facts), 0);
        facts.isEtcdReachable = facts.mayBeProxies = true;
        facts.etcdMembers = {{"one", {}}};
        QCOMPARE(failures(facts), 3);
        facts.mayBeProxies = false;
        QCOMPARE(failures(facts), 0);
    }
};

} // namespace clustd::election

QTEST_APPLESS_MAIN(clustd::election::TestSurvival)
#include "tst_survival.moc"
