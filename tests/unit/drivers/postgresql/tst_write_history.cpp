// Whose data a copy continues, by what was written under which mastership.

#include "drivers/postgresql/files/write_history.h"

#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestWriteHistory : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void recognizesAHistoryFromADump_data()
    {
        QTest::addColumn<QString>("inDatabase");
        QTest::addColumn<bool>("isOverwritten");
        QTest::newRow("unchanged") << "1@100,id-a,3@300,id-c" << false;
        QTest::newRow("later tenure") << "1@100,id-a,3@300,id-c,4@400" << false;
        QTest::newRow("outdated state directory") << "1@100,id-a,4@250" << false;
        QTest::newRow("dropped role") << "" << true;
        QTest::newRow("earlier dump") << "1@100,id-a" << true;
        QTest::newRow("discarded branch") << "1@100,id-a,2@350" << true;
        QTest::newRow("another cluster") << "1@100,id-f,9@200" << true;
        QTest::newRow("clone that is ahead") << "1@100,id-a,3@300,id-c,9@900" << true;
    }

    void recognizesAHistoryFromADump()
    {
        QFETCH(QString, inDatabase);
        QFETCH(bool, isOverwritten);
        const WriteHistory found = WriteHistory::fromText(inDatabase);
        const WriteHistory recorded = WriteHistory::fromText(u"1@100,id-a,3@300,id-c"_s);
        QCOMPARE(found.wasOverwrittenSince(recorded, 500), isOverwritten);
        QVERIFY(!found.wasOverwrittenSince({}, 500));
    }

    void isContinuedWhereNothingWasWrittenApart_data()
    {
        QTest::addColumn<QString>("own");
        QTest::addColumn<quint64>("end");
        QTest::addColumn<QString>("master");
        QTest::addColumn<bool>("isContinued");
        const QString master = u"2@100,5@300,6@400"_s;
        QTest::newRow("the master's own replica") << master << quint64(450) << master << true;
        QTest::newRow("it has all of the former one")
            << u"2@100,5@300"_s << quint64(400) << master << true;
        QTest::newRow("it was away for two") << u"2@100"_s << quint64(250) << master << true;
        QTest::newRow("it wrote on after the others had moved")
            << u"2@100,5@300"_s << quint64(401) << master << false;
        QTest::newRow("it was primary meanwhile, unheard")
            << u"2@100,5@300,7@400"_s << quint64(400) << master << false;
        QTest::newRow("the same token began elsewhere")
            << u"2@100,5@299"_s << quint64(299) << master << false;
        QTest::newRow("another cluster began the same term at the same position")
            << u"2@100,5@300,id-a"_s << quint64(350) << u"2@100,5@300,id-b"_s << false;
        QTest::newRow("an earlier release has dropped the identifier")
            << u"2@100,5@300,id-a,loss-accepted"_s << quint64(350) << master << true;
        QTest::newRow("a copy from before clustd") << u""_s << quint64(100) << master << true;
        QTest::newRow("one that was written to since") << u""_s << quint64(101) << master << false;
    }

    void isContinuedWhereNothingWasWrittenApart()
    {
        QFETCH(QString, own);
        QFETCH(quint64, end);
        QFETCH(QString, master);
        QFETCH(bool, isContinued);
        QCOMPARE(WriteHistory::fromText(own).isPrefixOf(WriteHistory::fromText(master), end),
            isContinued);
    }

    void dataPartWhereEitherWroteAlone_data()
    {
        QTest::addColumn<QString>("own");
        QTest::addColumn<quint64>("end");
        QTest::addColumn<quint64>("parting");
        QTest::newRow("it wrote on after the others had moved")
            << u"2@100,5@300"_s << quint64(450) << quint64(400);
        QTest::newRow("it was primary, unheard, from the same place")
            << u"2@100,5@300,7@400"_s << quint64(500) << quint64(400);
        QTest::newRow("the same from an earlier one")
            << u"2@100,5@300,7@350"_s << quint64(500) << quint64(350);
        QTest::newRow("nothing in common") << u"9@10"_s << quint64(20) << quint64(0);
        QTest::newRow("the oldest was dropped") << u"5@300,8@390"_s << quint64(500) << quint64(390);
    }

    void dataPartWhereEitherWroteAlone()
    {
        QFETCH(QString, own);
        QFETCH(quint64, end);
        QFETCH(quint64, parting);
        const WriteHistory master = WriteHistory::fromText(u"2@100,5@300,6@400"_s);
        QCOMPARE(WriteHistory::fromText(own).findDivergenceLsn(master, end), parting);
    }

    void aLongHistoryKeepsTheNewest()
    {
        WriteHistory history;
        for (quint64 token = 1; token <= 250; ++token)
            history.add({Term{token}, token * 10});
        const WriteHistory read = WriteHistory::fromText(history.toText());
        QCOMPARE(read.lastEntryTerm(), Term{250});
        QCOMPARE(read.toText(), history.toText());
        QVERIFY(WriteHistory::fromText(u"249@2490"_s).isPrefixOf(read, 2500));
        QVERIFY(!WriteHistory::fromText(u"1@10"_s).isPrefixOf(read, 20));
    }

    void whatIsNoEntryIsLeftOut()
    {
        QCOMPARE(WriteHistory::fromText(u"x,3@,@4,5@6@7,8@9"_s).toText(), u"8@9"_s);
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestWriteHistory)
#include "tst_write_history.moc"
