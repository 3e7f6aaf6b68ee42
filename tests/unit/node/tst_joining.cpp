// Do admissions reach the runner once, also after a flood of false ones?

#include "unit/node/parts_by_hand.h"

#include <QCborArray>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::node {

class TestJoining : public QObject
{
    Q_OBJECT

    static QCborMap detailWith(const QStringList &admissions)
    {
        return {{u"admissions"_s, QCborArray::fromStringList(admissions)}};
    }

private Q_SLOTS:
    void falseAdmissionsDelayATrueOneByAMinuteAtMost()
    {
        PartsByHand f;
        QStringList passedOn;
        Setup setup;
        setup.admit = [&passedOn](const QString &line) { passedOn += line; };
        JoinCoordinator joining(
            f.parts.self, f.parts.mesh, f.parts.events, f.parts.membershipChangeApprovals, setup);
        QStringList flood;
        for (int i = 0; i < 2000; ++i)
            flood += u"false %1"_s.arg(i);

        joining.hear(detailWith(flood));
        QCOMPARE(passedOn.size(), 1024);
        joining.hear(detailWith({u"first"_s}));
        joining.hear(detailWith({u"first"_s}));
        QCOMPARE(passedOn.count(u"first"_s), 1);

        // A repeated flood must not keep the runner busy.
        joining.hear(detailWith(flood));
        passedOn.clear();
        joining.hear(detailWith(flood));
        QVERIFY(passedOn.isEmpty());
        f.clock.advance(1min);
        joining.hear(detailWith({u"second"_s}));
        QCOMPARE(passedOn, QStringList{u"second"_s});
    }
};

} // namespace clustd::node

QTEST_GUILESS_MAIN(clustd::node::TestJoining)
#include "tst_joining.moc"
