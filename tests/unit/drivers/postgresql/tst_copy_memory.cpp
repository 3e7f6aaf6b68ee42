// Does a machine know after a restart what its copy had confirmed?

#include "drivers/postgresql/copy_memory.h"

#include <QTemporaryDir>
#include <QTest>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

class TestCopyMemory : public QObject
{
    Q_OBJECT

    QTemporaryDir m_folder;
    ProcessScope m_scope{u"c"_s, u"cm-1"_s, m_folder.path()};

private Q_SLOTS:
    void theHistoryIsThatOfOneDatabase()
    {
        const auto history = WriteHistory::fromText(u"3@100,5@200"_s);
        CopyMemory(m_scope, u"db"_s).record(CopyMemory::Role::Replica, u"77"_s, history);
        const CopyMemory later(m_scope, u"db"_s);
        QCOMPARE(later.role(), CopyMemory::Role::Replica);
        QCOMPARE(later.historyOf(u"77"_s).toText(), history.toText());
        QCOMPARE(later.historyOf(u"78"_s).last(), Term{});
        QVERIFY(later.hadData());
    }

    void whatItHadBeforeTheFirstTouchCounts()
    {
        CopyMemory memory(m_scope, u"touched"_s);
        memory.recordPositionBeforeRepair({Term{5}, 300});
        memory.recordPositionBeforeRepair({Term{4}, 900}); // It is half-way by now.
        memory.setDivergence(250);
        const CopyMemory later(m_scope, u"touched"_s);
        QCOMPARE(*later.positionBeforeRepair(), (DataCopy{Term{5}, 300, false}));
        QCOMPARE(later.divergence(), std::optional<quint64>(250));
        memory.clearPositionBeforeRepair();
        memory.setDivergence({});
        QVERIFY(!CopyMemory(m_scope, u"touched"_s).positionBeforeRepair());
        QVERIFY(!CopyMemory(m_scope, u"touched"_s).divergence());
    }

    /// A replica may have received the writes of a later master long before it replays them.
    void theEndOfTheDataTellsWhoseTheyAre()
    {
        const auto history = WriteHistory::fromText(u"3@100,5@200,7@300"_s);
        QCOMPARE(history.upTo(250).last(), Term{5});
        QCOMPARE(history.upTo(200).last(), Term{3}); // Nothing of 5 is there yet.
        QVERIFY(history.includes(history.upTo(150)));
        QVERIFY(!history.upTo(250).includes(history));
        QVERIFY(!history.includes(WriteHistory::fromText(u"3@100,4@200"_s)));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestCopyMemory)
#include "tst_copy_memory.moc"
