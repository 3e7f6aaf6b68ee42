// Does a machine know after a restart what its copy had confirmed?

#include "drivers/postgresql/persistent_replication_state.h"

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
        PersistentReplicationState(m_scope, u"db"_s)
            .recordRoleAndHistory(PersistentReplicationState::Role::Replica, u"77"_s, history);
        const PersistentReplicationState later(m_scope, u"db"_s);
        QCOMPARE(later.recordedRole(), PersistentReplicationState::Role::Replica);
        QCOMPARE(later.writeHistoryForSystemId(u"77"_s).toText(), history.toText());
        QCOMPARE(later.writeHistoryForSystemId(u"78"_s).lastEntryTerm(), Term{});
        QVERIFY(later.hasEverHadData());
    }

    void whatItHadBeforeTheFirstTouchCounts()
    {
        PersistentReplicationState memory(m_scope, u"touched"_s);
        memory.recordPositionBeforeRepair({Term{5}, 300});
        memory.recordPositionBeforeRepair({Term{4}, 900}); // It is half-way by now.
        memory.setDivergenceLsn(250);
        const PersistentReplicationState later(m_scope, u"touched"_s);
        QCOMPARE(*later.positionBeforeRepair(), (DataCopy{Term{5}, 300, false}));
        QCOMPARE(later.divergenceLsn(), std::optional<quint64>(250));
        memory.clearPositionBeforeRepair();
        memory.setDivergenceLsn({});
        QVERIFY(!PersistentReplicationState(m_scope, u"touched"_s).positionBeforeRepair());
        QVERIFY(!PersistentReplicationState(m_scope, u"touched"_s).divergenceLsn());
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
