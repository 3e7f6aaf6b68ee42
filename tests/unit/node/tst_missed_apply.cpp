// Does a machine report that it has missed an apply, and only that?

#include "unit/node/parts_by_hand.h"

#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::node {

class TestMissedApply : public QObject
{
    Q_OBJECT

    static Revision applied(const QString &fingerprint, std::chrono::milliseconds age)
    {
        return {fingerprint, age.count(), true};
    }
    static Revision edited(const QString &fingerprint, std::chrono::milliseconds age)
    {
        return {fingerprint, age.count(), false};
    }

private Q_SLOTS:
    void anApplyThatReachedOnlyTheOtherIsMissed()
    {
        QVERIFY(hasMissedApply(edited(u"old"_s, 1h), applied(u"new"_s, 1min)));
        QVERIFY(hasMissedApply(applied(u"old"_s, 1h), applied(u"new"_s, 1min)));
        QVERIFY2(!hasMissedApply(applied(u"new"_s, 1min), applied(u"old"_s, 1h)),
            "the machine that has the new file is not the one to blame");
    }

    void anApplyThatIsUnderWayIsNotMissedYet()
    {
        const Revision other = applied(u"new"_s, kConfigDistributionTimeMax - 1ms);
        QVERIFY(!hasMissedApply(edited(u"old"_s, 1h), other));
        QVERIFY(hasMissedApply(edited(u"old"_s, 1h), other.withAgeIncreasedBy(1ms)));
    }

    void filesMayDifferOnPurpose()
    {
        QVERIFY2(!hasMissedApply(edited(u"a"_s, 1h), edited(u"b"_s, 1min)), "never applied");
        QVERIFY2(!hasMissedApply(edited(u"a"_s, 1min), applied(u"b"_s, 1h)), "edited here since");
        QVERIFY2(!hasMissedApply(applied(u"a"_s, 1h), edited(u"b"_s, 1min)), "edited there since");
    }

    void theSameConfigurationIsNeverMissed()
    {
        QVERIFY(!hasMissedApply(edited(u"a"_s, 1h), applied(u"a"_s, 1min)));
    }

    void theRevisionTravelsInTheDetail()
    {
        PartsByHand f;
        QVERIFY(!f.parts.clusterView.ownDetail().configRevision);
        f.parts.self.revision = applied(u"a"_s, 0ms);
        f.parts.self.revisedAt = f.clock.now() - 1min;
        const QDateTime now = QDateTime::currentDateTimeUtc();
        const QCborMap sent = toCbor(f.parts.clusterView.ownDetail(), now);
        QVERIFY(detailFromCbor(sent, u"cm-1"_s, now).configRevision == applied(u"a"_s, 1min));
    }
};

} // namespace clustd::node

QTEST_GUILESS_MAIN(clustd::node::TestMissedApply)
#include "tst_missed_apply.moc"
