// Does a machine know after a restart what its copy had confirmed?

#include "drivers/postgresql/files/persistent_replication_state.h"

#include <QDir>
#include <QTemporaryDir>
#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestPersistentReplicationState : public QObject
{
    Q_OBJECT

    QTemporaryDir m_folder;
    ProcessScope m_scope{u"c"_s, u"cm-1"_s, m_folder.path()};

private Q_SLOTS:
    void theHistoryIsThatOfOneDatabase()
    {
        const auto history = WriteHistory::fromText(u"3@100,5@200"_s);
        QVERIFY(
            PersistentReplicationState(m_scope, u"db"_s)
                .recordRoleAndHistory(PersistentReplicationState::Role::Replica, u"77"_s, history));
        const PersistentReplicationState later(m_scope, u"db"_s);
        QCOMPARE(later.recordedRole(), PersistentReplicationState::Role::Replica);
        QCOMPARE(later.writeHistoryForSystemId(u"77"_s).toText(), history.toText());
        QCOMPARE(later.writeHistoryForSystemId(u"78"_s).lastEntryTerm(), Term{});
        QVERIFY(later.hasEverHadData());
    }

    void whatItHadBeforeTheFirstTouchCounts()
    {
        PersistentReplicationState memory(m_scope, u"touched"_s);
        QVERIFY(memory.recordPositionBeforeRepair({Term{5}, 300}));
        QVERIFY(memory.recordPositionBeforeRepair({Term{4}, 900})); // It is half-way by now.
        QVERIFY(memory.recordDivergenceLsn(250));
        const PersistentReplicationState later(m_scope, u"touched"_s);
        QCOMPARE(*later.positionBeforeRepair(), (DataCopy{Term{5}, 300, false}));
        QCOMPARE(later.divergenceLsn(), std::optional<quint64>(250));
        memory.clearPositionBeforeRepair();
        memory.clearDivergenceLsn();
        QVERIFY(!PersistentReplicationState(m_scope, u"touched"_s).positionBeforeRepair());
        QVERIFY(!PersistentReplicationState(m_scope, u"touched"_s).divergenceLsn());
    }

    void aFailedWriteIsReportedAndCanBeRepeated()
    {
        using Role = PersistentReplicationState::Role;
        const ProcessScope scope{u"c"_s, u"cm-1"_s, m_folder.filePath(u"missing"_s)};
        const auto history = WriteHistory::fromText(u"3@100"_s);
        PersistentReplicationState state(scope, u"db"_s);
        QVERIFY(!state.recordRoleAndHistory(Role::Primary, u"77"_s, history));
        QVERIFY(!state.recordPositionBeforeRepair({Term{3}, 300}));
        QVERIFY(!state.recordDivergenceLsn(250));
        QVERIFY(!state.setDataReplacementRequested(true));
        state.recordFinishedRepair(u"77"_s, history);
        QVERIFY(!state.storeFinishedRepair());
        QCOMPARE(state.recordedRole(), Role::Unknown);

        QVERIFY(QDir().mkdir(scope.place));
        QVERIFY(state.recordPositionBeforeRepair({Term{3}, 300}));
        QVERIFY(state.storeFinishedRepair());
        const PersistentReplicationState later(scope, u"db"_s);
        QCOMPARE(later.recordedRole(), Role::RepairedReplica);
        QVERIFY(later.positionBeforeRepair());
    }

    /// A replica may have received the writes of a later master long before it replays them.
    void theEndOfTheDataTellsWhoseTheyAre()
    {
        const auto history = WriteHistory::fromText(u"3@100,5@200,7@300"_s);
        QCOMPARE(history.truncatedAt(250).lastEntryTerm(), Term{5});
        QCOMPARE(history.truncatedAt(200).lastEntryTerm(), Term{3}); // Nothing of 5 is there yet.
        QVERIFY(history.extendsOrEquals(history.truncatedAt(150)));
        QVERIFY(!history.truncatedAt(250).extendsOrEquals(history));
        QVERIFY(!history.extendsOrEquals(WriteHistory::fromText(u"3@100,4@200"_s)));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestPersistentReplicationState)
#include "tst_persistent_replication_state.moc"
