// Does a replica claim only WAL that a master has really written (D14)? Masters change, WAL arrives
// from every source, and replies are delivered in a seeded order. Does the replica also catch up if
// it has chosen the timeline of a master that has died?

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
        return catchUp();
    }

    /// A master dies after the replica has read its history file, but before any of its WAL has
    /// arrived. The next master has never seen that timeline.
    [[nodiscard]] QString runWithDeadTimeline()
    {
        if (QString violation = catchUp(); !violation.isEmpty())
            return violation;
        electMaster(m_wal);
        chooseMastersTimeline();
        electMaster(m_wal);
        return catchUp();
    }

    [[nodiscard]] qsizetype launchCount() const
    {
        return m_machine.operations().count(u"launch"_s);
    }

private:
    [[nodiscard]] QString catchUp()
    {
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
        electMaster(m_masters.constLast().mid(
            0, std::max(kFirstRecords, m_wal.size() + m_random.bounded(-1, 6))));
    }

    void electMaster(Wal wal)
    {
        const int term = int(m_masters.size()) + 1;
        if (wal.count(wal.constLast()) == 1)
            wal += int(wal.constLast());
        m_masters += wal + Wal(20, term);
        m_machine.elect(masterHost(), 0);
        m_machine.masterHistory = historyOf(m_masters.constLast());
        m_machine.masterWalEnd = quint64(m_masters.constLast().size() * kRecordBytes);
    }

    void fetchHistoryFile(const Wal &source)
    {
        const int timeline = source.constLast();
        const qsizetype start = source.indexOf(timeline);
        const QString name = u"data/pg_wal/%1.history"_s.arg(
            QString::number(timeline, 16).toUpper().rightJustified(8, u'0'));
        if (start > 0 && !QFile::exists(m_machine.path(name)))
            m_machine.write(name,
                u"%1\t0/%2\tno recovery target specified\n"_s.arg(source.at(start - 1))
                    .arg(QString::number(start * kRecordBytes, 16).toUpper())
                    .toLatin1());
    }

    /// Until its next start, the server accepts only WAL that leads through the chosen timeline.
    [[nodiscard]] bool isOnChosenTimeline(const Wal &source) const
    {
        return source.contains(m_chosenTimeline) || launchCount() != m_launchCountAtChoice;
    }

    void chooseMastersTimeline()
    {
        const Wal &master = m_masters.constLast();
        fetchHistoryFile(master);
        if (isPrefix(m_wal, master) && isOnChosenTimeline(master)) {
            m_chosenTimeline = master.constLast();
            m_launchCountAtChoice = launchCount();
        }
    }

    [[nodiscard]] bool receiveFrom(const Wal &source)
    {
        if (!isPrefix(m_wal, source) || !isOnChosenTimeline(source))
            return false;
        m_wal = source.mid(0, m_wal.size() + m_random.bounded(1, 3));
        return true;
    }

    void stream()
    {
        if (m_source.isEmpty())
            return;
        const Wal &source = m_masters.at(m_source.mid(1).toInt() - 1);
        fetchHistoryFile(source);
        if (receiveFrom(source))
            m_streamed = m_wal.size();
    }

    void changeSomething()
    {
        const int choice = m_random.bounded(100);
        if (choice < 3 || (!m_hasArchive && choice < 30 && m_source == masterHost())) {
            electMaster();
        } else if (choice < 4 && m_hasArchive) {
            m_machine.driver->take(RebuildCopy{});
        } else if (choice < 6 && m_hasArchive && m_withheld == WithheldFact::None) {
            chooseMastersTimeline();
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
    int m_chosenTimeline = 1;
    qsizetype m_launchCountAtChoice = 0;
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

    void replicaLeavesADeadTimelineWithOneRestart()
    {
        WalModel model(2, WithheldFact::None);
        QCOMPARE(model.runWithDeadTimeline(), QString());
        QCOMPARE(model.launchCount(), 2);
    }

    void onlyAnAbandonedTimelineAheadOfTheReplicaNeedsARestart()
    {
        const auto promoted = WriteHistory::fromText(u"1@100,timeline-1,4@500,timeline-3"_s);
        QVERIFY(mayAwaitAbandonedTimeline(promoted, 400, {{2, 401}, {3, 501}}));
        QVERIFY(mayAwaitAbandonedTimeline(promoted, 500, {{2, 501}, {3, 501}}));
        QVERIFY(mayAwaitAbandonedTimeline(promoted, 400, {{3, 401}})); // The number was reused.
        QVERIFY(mayAwaitAbandonedTimeline(promoted, 500, {{3, 601}})); // Also from a later point.
        QVERIFY(mayAwaitAbandonedTimeline(promoted, 600, {{3, 501}, {4, 601}}));
        QVERIFY(!mayAwaitAbandonedTimeline(promoted, 400, {}));
        QVERIFY(!mayAwaitAbandonedTimeline(promoted, 400, {{3, 501}}));
        QVERIFY(!mayAwaitAbandonedTimeline(promoted, 400, {{2, 401}})); // It would choose 2 again.
        QVERIFY(!mayAwaitAbandonedTimeline(promoted, 600, {{2, 401}, {3, 501}}));
        const auto earlierRelease = WriteHistory::fromText(u"1@100,4@500"_s);
        QVERIFY(!mayAwaitAbandonedTimeline(earlierRelease, 400, {{2, 401}, {3, 501}}));
    }

    void aStartKeepsOnlyTheMastersOwnHistoryFile_data()
    {
        QTest::addColumn<QByteArray>("divergencePoint");
        QTest::addColumn<bool>("isKept");
        QTest::newRow("the master's file") << QByteArray("0/258") << true;
        QTest::newRow("a dead master's file with the same number") << QByteArray("0/2BC") << false;
    }

    void aStartKeepsOnlyTheMastersOwnHistoryFile()
    {
        QFETCH(const QByteArray, divergencePoint);
        QFETCH(const bool, isKept);
        DatabaseMachine machine;
        machine.write(u"data/postgresql.conf"_s, "restore_command = 'false'\n");
        machine.elect(u"n2"_s, 500);
        machine.masterHistory += u",timeline-1"_s;
        machine.elect(u"n3"_s, 600);
        machine.masterHistory += u",timeline-2"_s;
        machine.startAsReplica();
        QVERIFY(machine.follows(u"n3"_s));
        const QString file = u"data/pg_wal/00000002.history"_s;
        machine.write(file, "1\t" + divergencePoint + "\t\n");
        machine.stop();
        QCOMPARE(machine.outcome(), u"ok"_s);
        machine.startAsReplica();
        QCOMPARE(machine.outcome(), u"ok"_s);
        QCOMPARE(QFile::exists(machine.path(file)), isKept);
    }

    /// A primary that was shut down cleanly resumes its timeline, so the dead one is the newest.
    void replicaStaysOnTheMastersTimelineWhileADeadOneIsNewer()
    {
        DatabaseMachine machine;
        machine.write(u"data/postgresql.conf"_s, "restore_command = 'false'\n");
        const auto elect = [&machine](const QString &master, int timeline) {
            machine.elect(master, 500);
            machine.masterHistory += u",timeline-%1"_s.arg(timeline);
        };
        const auto target = [&machine] {
            return machine.serverArguments()
                .section(u"recovery_target_timeline="_s, -1)
                .section(u' ', 0, 0);
        };
        elect(u"n2"_s, 1);
        machine.startAsReplica();
        QVERIFY(machine.follows(u"n2"_s));
        QCOMPARE(target(), u"latest"_s);

        machine.write(u"data/pg_wal/00000002.history"_s, "1\t0/1F4\t\n");
        QVERIFY(DatabaseMachine::eventually([&] { return target() == u"current"; }));
        QVERIFY(machine.follows(u"n2"_s));
        machine.stop();
        QCOMPARE(machine.outcome(), u"ok"_s);
        machine.startAsReplica();
        QVERIFY(machine.follows(u"n2"_s));
        QCOMPARE(target(), u"current"_s);

        // The archive may lack the next master's history file, so the replica needs its own copy.
        const QByteArray history = "1\t0/1F4\t\n";
        machine.overrideReply = [&history](const QString &sql) -> std::optional<QString> {
            if (sql != queries::timelineHistoryFiles(2, 3).sql)
                return std::nullopt;
            return u"00000003.history|"_s + QString::fromLatin1(history.toHex());
        };
        elect(u"n3"_s, 3);
        QVERIFY(machine.follows(u"n3"_s));
        QCOMPARE(target(), u"latest"_s);
        QCOMPARE(DataDirectory(machine.path(u"data"_s), {}).readFile(u"pg_wal/00000003.history"_s),
            history);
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
