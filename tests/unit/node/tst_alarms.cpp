#include "node/state/alarms.h"

#include <QSignalSpy>
#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;

class TestAlarms : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void whatIsRaisedAgainIsNoNewsButHasTheNewText()
    {
        node::Alarms alarms;
        const QSignalSpy raised(&alarms, &node::Alarms::raised);
        alarms.set(true, u"slow-disk"_s, u"cm-1"_s, u"300 ms"_s);
        alarms.set(true, u"slow-disk"_s, u"cm-1"_s, u"500 ms"_s);
        alarms.set(true, u"slow-disk"_s, u"cm-2"_s, u"400 ms"_s);
        QCOMPARE(raised.size(), 2);
        QCOMPARE(*alarms.find(u"slow-disk"_s, u"cm-1"_s), u"500 ms"_s);
        QCOMPARE(alarms.raisedAlarms().size(), 2U);
    }

    void whatIsClearedIsToldOnce()
    {
        node::Alarms alarms;
        const QSignalSpy cleared(&alarms, &node::Alarms::cleared);
        alarms.set(false, u"slow-disk"_s, u"cm-1"_s, {});
        QCOMPARE(cleared.size(), 0);
        alarms.set(true, u"slow-disk"_s, u"cm-1"_s, u"300 ms"_s);
        alarms.set(false, u"slow-disk"_s, u"cm-1"_s, {});
        alarms.set(false, u"slow-disk"_s, u"cm-1"_s, {});
        QCOMPARE(cleared.size(), 1);
        QVERIFY(!alarms.find(u"slow-disk"_s, u"cm-1"_s));
    }

    void alarmsOfMachinesThatAreGoneAreCleared()
    {
        node::Alarms alarms;
        for (const QString &machine : {u"cm-1"_s, u"cm-2"_s}) {
            alarms.set(true, u"access-mismatch"_s, machine, u"lists differ"_s);
            alarms.set(true, u"unknown-machine"_s, machine, u"who is it?"_s);
        }
        alarms.clearWhere(
            u"access-mismatch"_s, [](const QString &machine) { return machine == u"cm-2"; });
        QVERIFY(alarms.find(u"access-mismatch"_s, u"cm-1"_s));
        QVERIFY(!alarms.find(u"access-mismatch"_s, u"cm-2"_s));
        QVERIFY(alarms.find(u"unknown-machine"_s, u"cm-2"_s));
    }
};

QTEST_APPLESS_MAIN(TestAlarms)
#include "tst_alarms.moc"
