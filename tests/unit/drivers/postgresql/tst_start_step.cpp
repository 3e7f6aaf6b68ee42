// What is a database started as, in every state that its copy and its machine can be in?

#include "drivers/postgresql/server/start_step.h"

#include <QTest>

using namespace clustd::drivers;

class TestStartStep : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    /// A letter for each step: Survey, rest (-), Replica, Primary, recover a Backup. Three groups:
    /// master here, elsewhere, not known. In each: crashed, shut down; and both after it has
    /// served.
    void allStates_data()
    {
        using DataState = StartDecisionInputs::DataState;
        QTest::addColumn<DataState>("copy");
        QTest::addColumn<QByteArray>("steps");
        QTest::newRow("unknown") << DataState::NotInspected << QByteArray("SSSS SSSS SSSS");
        QTest::newRow("empty") << DataState::NeverManagedEmpty << QByteArray("RPRP RRRR R-RR");
        QTest::newRow("used") << DataState::NeverManagedWithUserData
                              << QByteArray("RPRP R-RR R-RR");
        QTest::newRow("restored") << DataState::RestoredBackup << QByteArray("BBBB ---- ----");
        QTest::newRow("replica") << DataState::Replica << QByteArray("RRRR RRRR RRRR");
        QTest::newRow("primary") << DataState::PrimaryInEarlierTenure
                                 << QByteArray("RPRP RRRR R-RR");
        QTest::newRow("resumed") << DataState::PrimaryInCurrentTenure
                                 << QByteArray("PPPP RRRR --RR");
    }

    void allStates()
    {
        QFETCH(StartDecisionInputs::DataState, copy);
        QFETCH(QByteArray, steps);
        using MasterLocation = StartDecisionInputs::MasterLocation;
        QByteArray found;
        for (const MasterLocation master :
            {MasterLocation::ThisMachine, MasterLocation::OtherMachine, MasterLocation::Unknown}) {
            for (const bool hasServerRun : {false, true}) {
                for (const bool isShutDown : {false, true})
                    found
                        += "S-RPB"[int(decideStartStep({copy, master, isShutDown, hasServerRun}))];
            }
            found += ' ';
        }
        QCOMPARE(found.trimmed(), steps);
    }
};

QTEST_GUILESS_MAIN(TestStartStep)
#include "tst_start_step.moc"
