// How many machines may fail where not all of them hear each other?

#include "node/health/reach.h"

#include <QRandomGenerator>
#include <QTest>

#include <algorithm>

using clustd::node::Reach;
using namespace Qt::Literals::StringLiterals;

class TestReach : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    /// Machines are letters; a cut is two of them.
    void tolerance_data()
    {
        QTest::addColumn<QString>("voters");
        QTest::addColumn<QString>("able");
        QTest::addColumn<QString>("cuts");
        QTest::addColumn<int>("expected");
        QTest::newRow("all hear each other") << u"abc"_s << u"abc"_s << QString() << 1;
        QTest::newRow("master and follower") << u"abc"_s << u"abc"_s << u"ab"_s << 0;
        QTest::newRow("two followers") << u"abc"_s << u"abc"_s << u"cb"_s << 0;
        QTest::newRow("five bear one cut") << u"abcde"_s << u"abcde"_s << u"ab"_s << 2;
        QTest::newRow("five, three of them apart") << u"abcde"_s << u"abcde"_s << u"ab ac"_s << 1;
        QTest::newRow("only witnesses hear both") << u"abcde"_s << u"abc"_s << u"ab"_s << 1;
        QTest::newRow("a standby hears both followers") << u"abc"_s << u"abcs"_s << u"bc"_s << 1;
        const QString many = u"abcdefghijklmnopqrstuvwxyz01234"_s;
        QTest::newRow("one cut among 31") << many << many << u"ab"_s << 15;
    }
    void tolerance()
    {
        QFETCH(QString, voters);
        QFETCH(QString, able);
        QFETCH(QString, cuts);
        QFETCH(int, expected);
        const QStringList voting = voters.split(QString(), Qt::SkipEmptyParts);
        const QStringList serving = able.split(QString(), Qt::SkipEmptyParts);
        Reach reach{
            voting + serving, {voting.begin(), voting.end()}, int(voting.size() / 2 + 1), {}};
        reach.liveMachines.removeDuplicates();
        const QStringList pairs = cuts.split(u' ', Qt::SkipEmptyParts);
        for (const QString &pair : pairs)
            reach.markLinkBroken(pair.first(1), pair.last(1));
        QCOMPARE(reach.toleratedFailureCount(serving, int(voting.size() / 2)), expected);
    }

    void theSearchAgreesWithTryingEveryCombination()
    {
        QRandomGenerator random(1);
        const QStringList all = u"a b c d e f g s"_s.split(u' ');
        for (int round = 0; round < 100; ++round) {
            Reach reach{all, {all.begin(), all.end() - 1}, 4, {}};
            for (int cuts = random.bounded(16); cuts > 0; --cuts)
                reach.markLinkBroken(all[cuts % 8], all[random.bounded(8)]);
            const QStringList eligible = all.mid(random.bounded(6));
            int expected = 3;
            for (int combination = 1; combination < 256; ++combination) {
                QStringList down = all;
                down.removeIf(
                    [&](const QString &one) { return (combination >> all.indexOf(one)) % 2 == 0; });
                if (std::ranges::none_of(
                        eligible, [&](const QString &one) { return reach.hasMajority(one, down); }))
                    expected = std::min(expected, int(down.size()) - 1);
            }
            QCOMPARE(reach.toleratedFailureCount(eligible, 3), expected);
        }
    }

    void aSlowLinkCountsOnlyAgainstItsCandidate()
    {
        const QStringList all{u"a"_s, u"b"_s, u"c"_s};
        Reach reach{all, {all.begin(), all.end()}, 2, {}};
        reach.slow.emplace(u"b"_s, u"c"_s);
        QVERIFY(!reach.hasMajority(u"b"_s, {u"a"_s}));
        QCOMPARE(reach.toleratedFailureCount(all, 1), 1);
        reach.slow.emplace(u"c"_s, u"b"_s);
        QCOMPARE(reach.toleratedFailureCount(all, 1), 0);
    }

    void aMachineThatIsGoneIsNoBrokenLink()
    {
        Reach reach{{u"a"_s, u"b"_s}, {u"a"_s, u"b"_s, u"c"_s}, 2, {}};
        reach.markLinkBroken(u"a"_s, u"c"_s);
        QVERIFY(reach.brokenLinks().empty());
        QVERIFY(reach.hasMajority(u"a"_s, {}));
        QVERIFY(!reach.hasMajority(u"a"_s, {u"b"_s}));
    }
};

QTEST_APPLESS_MAIN(TestReach)
#include "tst_reach.moc"
