// Does a replica claim only WAL that a master has really written (D14)? Masters change, WAL arrives
// from every source, and replies are delivered in a seeded order.

#include "unit/drivers/postgresql/database_machine.h"

#include <QLoggingCategory>
#include <QTest>

namespace clustd::drivers {

namespace {

/// Disables one of the driver's defences, to show that the model notices.
enum class WithheldFact { None, Timelines, WalReceiver };

/// The WAL of a series of masters and of one replica, whose real driver runs on FakePostgresql.
class WalModel
{
public:
    WalModel(quint32 seed, WithheldFact withheld)
        : m_random(seed)
        , m_withheld(withheld)
        , m_hasArchive(seed % 2 == 0)
    {
        m_machine.overrideReply = [this](const QString &sql) { return answer(sql); };
        m_machine.deferReplies();
        electMaster();
        m_machine.startAsReplica();
    }

    /// Returns the first violation, or an empty string.
    [[nodiscard]] QString run()
    {
        constexpr int kSteps = 150;
        for (int step = 0; step < kSteps && m_violation.isEmpty(); ++step) {
            changeSomething();
            deliverReply();
        }
        const bool hasEnded = DatabaseMachine::eventually([this] {
            m_source = m_machine.followedHost;
            stream();
            m_replayed = m_wal.size();
            checkHealthAndPosition();
            while (m_machine.hasPendingQuery())
                m_machine.deliverRandomReply(m_random);
            return !m_violation.isEmpty()
                || (isFollowing() && m_wal == m_masters.constLast() && m_claimed == m_wal);
        });
        return hasEnded ? m_violation : u"the replica has not caught up"_s;
    }

private:
    /// The term of each record, which is also its timeline. The second record of a term is the
    /// master's entry in the write history.
    using Wal = QList<int>;
    static constexpr qsizetype kRecordBytes = 100;
    static constexpr qsizetype kFirstRecords = 5;

    [[nodiscard]] static bool isPrefix(const Wal &part, const Wal &whole)
    {
        return whole.mid(0, part.size()) == part;
    }
    [[nodiscard]] QString masterHost() const { return u"m%1"_s.arg(m_masters.size()); }
    [[nodiscard]] bool isFollowing() const { return m_machine.followedHost == masterHost(); }
    [[nodiscard]] const Wal &anyMastersWal()
    {
        return m_masters.at(m_random.bounded(m_masters.size()));
    }

    [[nodiscard]] QString historyOf(const Wal &wal) const
    {
        WriteHistory history;
        for (int term = 1; term <= m_masters.size(); ++term) {
            if (wal.count(term) > 1)
                history.add({Term{quint32(term)}, quint64(wal.indexOf(term) * kRecordBytes), 0,
                    false, m_withheld == WithheldFact::Timelines ? 0 : quint32(term)});
        }
        return history.toText();
    }

    /// The new master has about as much as the replica, and abandons the rest.
    void electMaster()
    {
        Wal wal = m_masters.constLast();
        const int term = int(m_masters.size()) + 1;
        wal = wal.mid(0, std::max(kFirstRecords, m_wal.size() + m_random.bounded(-1, 6)));
        if (wal.count(wal.constLast()) == 1)
            wal += int(wal.constLast());
        m_masters += wal + Wal(20, term);
        m_machine.elect(masterHost(), 0);
        m_machine.masterHistory = historyOf(m_masters.constLast());
        m_machine.masterWalEnd = quint64(m_masters.constLast().size() * kRecordBytes);
    }

    [[nodiscard]] bool receiveFrom(const Wal &source)
    {
        if (!isPrefix(m_wal, source))
            return false;
        m_wal = source.mid(0, m_wal.size() + m_random.bounded(1, 3));
        return true;
    }

    void stream()
    {
        if (!m_source.isEmpty() && receiveFrom(m_masters.at(m_source.mid(1).toInt() - 1)))
            m_streamed = m_wal.size();
    }

    void changeSomething()
    {
        const int choice = m_random.bounded(100);
        if (choice < 3 || (!m_hasArchive && choice < 30 && m_source == masterHost())) {
            electMaster();
        } else if (choice < 4 && m_hasArchive) {
            m_machine.driver->take(RebuildCopy{});
        } else if (choice < 12) { // The WAL receiver follows its setting with a delay.
            m_source = m_machine.followedHost;
        } else if (choice < 40) {
            stream();
        } else if (choice < (m_hasArchive ? 55 : 42)) {
            m_replayed = std::min(m_wal.size(), m_replayed + m_random.bounded(1, 6));
        } else if (choice < 75 && m_hasArchive) {
            if (m_replayed == m_wal.size() && receiveFrom(anyMastersWal())) // From the archive.
                m_replayed = m_wal.size();
        } else if (choice >= 75) {
            checkHealthAndPosition();
        }
    }

    void deliverReply()
    {
        if (!DatabaseMachine::eventually(
                [this] { return m_machine.hasPendingQuery() || isFollowing(); }))
            m_violation = u"the driver is stuck"_s;
        for (int count = m_random.bounded(4); count > 0; --count)
            m_machine.deliverRandomReply(m_random);
    }

    void checkHealthAndPosition()
    {
        m_machine.driver->check({}, [](const Outcome &) {});
        m_machine.driver->readData([this, wal = m_wal](const DataCopy &position) {
            if (!position.isWhole)
                return;
            m_claimed = wal;
            // A lower term is harmless: the archive has supplied a master that it has not followed.
            if (position.token.value() > quint64(wal.constLast()))
                m_violation = u"WAL of term %1 is claimed for term %2"_s.arg(wal.constLast())
                                  .arg(position.token.value());
        });
    }

    void applyFinishedRepair()
    {
        // The tools write this file, and clustd installs it.
        if (QFile::remove(m_machine.path(u"data/end"_s))) {
            m_wal = m_repairedWal;
            m_replayed = m_streamed = m_wal.size();
            m_source.clear();
        }
    }

    [[nodiscard]] std::optional<QString> answer(const QString &sql)
    {
        const Wal &master = m_masters.constLast();
        if (sql == queries::sourceFiles().sql)
            m_repairedWal = master.first(master.size() - 15);
        if (sql == queries::tablespaceLayout().sql) // A `copy` command may restore any backup.
            m_repairedWal = anyMastersWal();
        if (sql == queries::hasWalReceiver().sql)
            return m_source.isEmpty() || m_withheld == WithheldFact::WalReceiver ? u"f"_s : u"t"_s;
        if (sql == queries::replayPoint().sql)
            return u"%1|%2"_s.arg(m_wal.at(m_replayed - 1)).arg(m_replayed * kRecordBytes);
        const bool isHealthCheck = sql == queries::replicationProgress().sql;
        if (!isHealthCheck && sql != queries::localWalState().sql)
            return std::nullopt;
        applyFinishedRepair();
        const QString positions
            = u"%1|%2"_s.arg(m_streamed * kRecordBytes).arg(m_replayed * kRecordBytes);
        return isHealthCheck ? u"t|f|%1|0|f|f|f"_s.arg(positions)
                             : u"t|%1|%2|f"_s.arg(positions, historyOf(m_wal.first(m_replayed)));
    }

    QRandomGenerator m_random;
    const WithheldFact m_withheld;
    const bool m_hasArchive; ///< Without one, masters change more often and the replay is slow.
    QList<Wal> m_masters{Wal(20, 1)}; ///< The WAL of each term's master, including what was lost.
    Wal m_wal = Wal(kFirstRecords, 1);
    Wal m_repairedWal = m_wal; ///< The result of the repair that was planned last.
    Wal m_claimed; ///< The WAL with which the replica was last ready to campaign.
    qsizetype m_replayed = kFirstRecords;
    qsizetype m_streamed = kFirstRecords;
    QString m_source; ///< The host to which the WAL receiver is connected.
    QString m_violation;
    DatabaseMachine m_machine;
};

} // namespace

class TestWalAttribution : public QObject
{
    Q_OBJECT

    [[nodiscard]] static QString findViolation(WithheldFact withheld, int seeds)
    {
        for (int seed = 1; seed <= seeds; ++seed) {
            if (const QString violation = WalModel(quint32(seed), withheld).run();
                !violation.isEmpty())
                return u"seed %1: %2"_s.arg(seed).arg(violation);
        }
        return {};
    }

private Q_SLOTS:
    void initTestCase() { QLoggingCategory::setFilterRules(u"clustd.*=false"_s); }

    void replicaClaimsOnlyTheMastersWal()
    {
        const int seeds = std::max(qEnvironmentVariableIntValue("CLUSTD_MODEL_SEEDS"), 6);
        QCOMPARE(findViolation(WithheldFact::None, seeds), QString());
    }

    void modelFindsAnAbandonedTimeline()
    {
        QVERIFY(findViolation(WithheldFact::Timelines, 100).contains(u"is claimed"));
    }

    void modelFindsLateWalOfAFormerMaster()
    {
        QVERIFY(findViolation(WithheldFact::WalReceiver, 100).contains(u"is claimed"));
    }

    void restoredFileMustBeOnTheMastersTimeline()
    {
        const auto history = WriteHistory::fromText(u"1@100,timeline-1,4@500,id-f,timeline-3"_s);
        const auto isForeign = [&history](const WalPoint &file) {
            return judgeWalOrigin(history, history.without(Term{4}), 400, {{}, file})
                == WalOrigin::Foreign;
        };
        QVERIFY(!isForeign({1, 500}));
        QVERIFY(isForeign({1, 501}));
        QVERIFY(!isForeign({3, 450}));
        QVERIFY(!isForeign({3, 600}));
        QVERIFY(isForeign({2, 450}));
        QVERIFY(isForeign({4, 600}));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestWalAttribution)
#include "tst_wal_attribution.moc"
