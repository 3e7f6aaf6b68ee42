// What shows a machine with an unstated risk that its cluster is not new (R17)?

#include "mastership/mastership_policy.h"

#include <QTest>

namespace clustd::mastership {

class TestFirstStart : public QObject
{
    Q_OBJECT

    static bool isBarredAfter(const PolicyEvent &event, Term term = {})
    {
        MastershipPolicy::Options options;
        options.settings.hasUnstatedRisk = true;
        MastershipPolicy policy(options);
        Outlook outlook;
        outlook.situation.term = term;
        static_cast<void>(policy.step(CleanUpEnded{true, {}}, outlook, Instant()));
        static_cast<void>(policy.step(event, outlook, Instant()));
        return !policy.self().barred.empty();
    }

    static DataReported dataOf(Term token)
    {
        DataReported report;
        report.read.position = {token, 4711};
        return report;
    }

private Q_SLOTS:
    void aNewClusterWaitsForTheChoice()
    {
        QVERIFY(isBarredAfter(TimePassed{}));
        QVERIFY(isBarredAfter(dataOf(Term{})));
        QVERIFY(!isBarredAfter(RoleSettings{}));
    }

    void anExistingClusterStarts()
    {
        QVERIFY(!isBarredAfter(TimePassed{}, Term{1}));
        QVERIFY(!isBarredAfter(dataOf(Term{1})));
        QVERIFY(!isBarredAfter(EarlierClusterKnown{}));
    }
};

} // namespace clustd::mastership

QTEST_APPLESS_MAIN(clustd::mastership::TestFirstStart)
#include "tst_first_start.moc"
