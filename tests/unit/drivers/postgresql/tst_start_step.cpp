// What is a database started as, in every state that its copy and its machine can be in?

#include "drivers/postgresql/start_step.h"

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
        using Copy = StartDecisionInputs::DataState;
        QTest::addColumn<Copy>("copy");
        QTest::addColumn<QByteArray>("steps");
        QTest::newRow("unknown") << Copy::NotInspected << QByteArray("SSSS SSSS SSSS");
        QTest::newRow("empty") << Copy::UnmanagedEmpty << QByteArray("RPRP RRRR R-RR");
        QTest::newRow("used") << Copy::UnmanagedWithUserData << QByteArray("RPRP R-RR R-RR");
        QTest::newRow("restored") << Copy::RestoredBackup << QByteArray("BBBB ---- ----");
        QTest::newRow("replica") << Copy::Replica << QByteArray("RRRR RRRR RRRR");
        QTest::newRow("primary") << Copy::PrimaryInEarlierTenure << QByteArray("RPRP RRRR R-RR");
        QTest::newRow("resumed") << Copy::PrimaryInCurrentTenure << QByteArray("PPPP RRRR --RR");
    }

    void allStates()
    {
        QFETCH(StartDecisionInputs::DataState, copy);
        QFETCH(QByteArray, steps);
        using Master = StartDecisionInputs::MasterLocation;
        QByteArray found;
        for (const Master master : {Master::ThisMachine, Master::OtherMachine, Master::Unknown}) {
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
