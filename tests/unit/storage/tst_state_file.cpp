// Does the durable state survive writing and reading, and is every damaged file refused?

#include "storage/state_file.h"
#include "storage/vote_store.h"

#include <QDir>
#include <QTemporaryDir>
#include <QTest>

#include <memory>

#include <errno.h>
#include <sys/syscall.h>
#include <unistd.h>

using namespace clustd;
using namespace clustd::storage;
using namespace Qt::Literals::StringLiterals;

namespace {

const StateOwner kOwner{"web", NodeId{"cm-1"}};

election::DurableState sample()
{
    election::DurableState state;
    state.term = Term{7};
    state.votedFor = election::NodeIncarnation{NodeId{"cm-2"}, Incarnation{4711}};
    state.set = std::make_shared<const election::VoterSet>(election::Epoch{Term{6}, 2},
        std::vector<election::Member>{{NodeId{"cm-1"}}, {NodeId{"cm-2"}}, {NodeId{"cm-3"}, true}});
    return state;
}

/// What the store says in its own thread, heard in this one: a QSignalSpy is not made for that.
class Heard : public QObject
{
public:
    explicit Heard(const VoteStore &store)
    {
        connect(&store, &VoteStore::written, this,
            [this](std::uint64_t number) { written.push_back(number); });
        connect(&store, &VoteStore::failed, this, [this] { ++failures; });
        connect(&store, &VoteStore::deleted, this, [this] { ++deletions; });
        connect(&store, &VoteStore::probed, this, [this](const QString &why) { probes << why; });
    }
    std::vector<std::uint64_t> written;
    int failures = 0;
    int deletions = 0;
    QStringList probes;
};

} // namespace

static int s_lockError = 0; ///< As of a file system that has no locks

extern "C" int flock(int file, int operation) noexcept
{
    errno = s_lockError;
    return s_lockError != 0 ? -1 : static_cast<int>(syscall(SYS_flock, file, operation));
}

class TestStateFile : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void readsTheCommitmentOfARenamedCluster()
    {
        const QByteArray text = "promise_us 0\nelector etcd 21 /clustd/web\nlearner\n"
                                "endpoints 10.0.0.1:2379,10.0.0.2:2379\nformer_term 3\n";
        QCOMPARE(parseCommitment(text).formerTerm, Term{3});
        QCOMPARE(formatCommitment(parseCommitment(text)), text);
    }

    void formatTwoIsWrittenOnlyForASetWithAPolicy()
    {
        election::DurableState state = sample();
        QVERIFY(formatState(kOwner, state).startsWith("clustd-state 1\n"));
        const election::SetPolicy policy{
            election::Replication::Asynchronous, {Term{5}, 4096}, true};
        state.set = std::make_shared<const election::VoterSet>(
            state.set->epoch(), state.set->members(), election::Identity{}, policy);
        const QByteArray text = formatState(kOwner, state);
        QVERIFY(text.startsWith("clustd-state 2\n"));
        QVERIFY(text.contains("\nreplication asynchronous\nfloor 5 4096\ntransitional yes\n"));
        QVERIFY(parseState(kOwner, text).value().set->policy() == policy);
    }

    void theCommitmentRemembersLearnersAndDepartures()
    {
        for (const auto flag : {&election::Commitment::isLearner, &election::Commitment::hasLeft}) {
            election::Commitment commitment;
            commitment.*flag = true;
            QVERIFY(parseCommitment(formatCommitment(commitment)) == commitment);
        }
    }

    void comesBackAsItWas()
    {
        const auto read = parseState(kOwner, formatState(kOwner, sample()));
        QVERIFY2(read, qPrintable(read ? QString() : read.error().text()));
        QCOMPARE(read->term, Term{7});
        QVERIFY(read->votedFor == sample().votedFor);
        QVERIFY(*read->set == *sample().set);
    }

    void theNumberOfTheClusterIsKept_data()
    {
        QTest::addColumn<election::Identity>("identity");
        QTest::newRow("none, as earlier releases wrote it") << election::Identity{};
        QTest::newRow("proposed") << election::Identity{4711, false};
        QTest::newRow("settled") << election::Identity{4711, true};
    }

    void theNumberOfTheClusterIsKept()
    {
        QFETCH(election::Identity, identity);
        election::DurableState state = sample();
        state.set = std::make_shared<const election::VoterSet>(
            state.set->epoch(), state.set->members(), identity);
        const auto read = parseState(kOwner, formatState(kOwner, state));
        QVERIFY2(read, qPrintable(read ? QString() : read.error().text()));
        QVERIFY(*read->set == *state.set);
    }

    void everyCutAndEveryFlippedBitIsRefused()
    {
        const QByteArray good = formatState(kOwner, sample());
        for (qsizetype n = 0; n < good.size(); ++n)
            QVERIFY2(!parseState(kOwner, good.first(n)), qPrintable(u"cut at %1"_s.arg(n)));
        for (qsizetype n = 0; n < good.size(); ++n) {
            for (int bit = 0; bit < 8; ++bit) {
                QByteArray bad = good;
                bad[n] = char(bad.at(n) ^ (1 << bit));
                QVERIFY2(
                    !parseState(kOwner, bad), qPrintable(u"bit %1 of byte %2"_s.arg(bit).arg(n)));
            }
        }
        QVERIFY(!parseState(kOwner, good + "x"));
    }

    void aFileOfAnotherMachineOrClusterIsRefused()
    {
        const QByteArray file = formatState(kOwner, sample());
        const auto machine = parseState({"web", NodeId{"cm-2"}}, file);
        QVERIFY(!machine);
        QVERIFY(machine.error().what.contains(u"cm-1"_s));
        QVERIFY(!machine.error().remedy.isEmpty());
        QVERIFY(!parseState({"db", NodeId{"cm-1"}}, file));
    }

    void aNameThatNoMachineCanHaveIsRefused()
    {
        election::DurableState state = sample();
        state.votedFor->machine = NodeId{"cm-2\x1b[31m"};
        QVERIFY(!parseState(kOwner, formatState(kOwner, state)));
        state = sample();
        state.set = std::make_shared<const election::VoterSet>(election::Epoch{Term{6}, 2},
            std::vector<election::Member>{{NodeId{"cm-1"}}, {NodeId{}}});
        QVERIFY(!parseState(kOwner, formatState(kOwner, state)));
    }

    void theStoreWritesLoadsAndLocks()
    {
        const QTemporaryDir folder;
        VoteStore store(folder.path() + u"/state"_s, kOwner);
        QVERIFY(store.open());
        QVERIFY(!store.load()->has_value());

        const Heard heard(store);
        store.write({1, sample()});
        QTRY_COMPARE(heard.written.size(), 1U);
        QCOMPARE(store.load()->value().term, Term{7});

        VoteStore second(folder.path() + u"/state"_s, kOwner);
        const auto refused = second.open();
        QVERIFY(!refused);
        QVERIFY(refused.error().what.contains(u"another clustd"_s));
    }

    void whereNothingCanBeLockedNobodyIsBlamed()
    {
        const QTemporaryDir folder;
        const auto store = std::make_unique<VoteStore>(folder.path(), kOwner);
        s_lockError = EOPNOTSUPP;
        const auto refused = store->open();
        s_lockError = 0;
        QVERIFY(!refused);
        QVERIFY2(refused.error().what.startsWith(
                     u"the state directory cannot be locked: Operation not supported"_s),
            qPrintable(refused.error().what));
        QVERIFY(store->open());
    }

    void theNewestOfSeveralWaitingWritesIsWhatTheDiskHolds()
    {
        const QTemporaryDir folder;
        VoteStore store(folder.path(), kOwner);
        QVERIFY(store.open());
        const Heard heard(store);
        for (std::uint64_t n = 1; n <= 50; ++n) {
            election::DurableState state = sample();
            state.term = Term{n};
            store.write({n, state});
        }
        QTRY_VERIFY(!heard.written.empty() && heard.written.back() == 50);
        QCOMPARE(store.load()->value().term, Term{50});
    }

    void whatWasDeletedIsSaid_data()
    {
        QTest::addColumn<QStringList>("deleted"); // Nothing: the whole folder
        QTest::newRow("the folder") << QStringList();
        QTest::newRow("all files") << QStringList{u"vote"_s, u"lock"_s, u"settings.json"_s};
        QTest::newRow("the vote") << QStringList{u"vote"_s};
        QTest::newRow("the lock") << QStringList{u"lock"_s};
    }
    void whatWasDeletedIsSaid()
    {
        QFETCH(QStringList, deleted);
        const QTemporaryDir folder;
        const QString path = folder.path() + u"/state"_s;
        auto store = std::make_unique<VoteStore>(path, kOwner);
        QVERIFY(store->open());
        const Heard heard(*store);
        store->write({1, sample()});
        store->writeFile(u"settings.json"_s, "{}");
        QTRY_COMPARE(heard.written.size(), 1U);
        store->probe();
        QTRY_COMPARE(heard.probes, QStringList{QString()});
        QCOMPARE(heard.deletions, 0);

        if (deleted.isEmpty())
            QVERIFY(QDir(path).removeRecursively());
        for (const QString &name : deleted)
            QVERIFY(QFile::remove(path + u'/' + name));
        store->probe();
        QTRY_COMPARE(heard.deletions, 1);
        QVERIFY(heard.probes.constLast().contains(u"deleted while clustd was running"));

        // The next start finds no vote, and never half of one.
        store = std::make_unique<VoteStore>(path, kOwner);
        QVERIFY(store->open());
        const auto state = store->load();
        QVERIFY(state);
        QCOMPARE(state->has_value(), deleted == QStringList{u"lock"_s});
    }

    void aRepeatedProbeOnlyTouchesItsFile()
    {
        const QTemporaryDir folder;
        const QString path = folder.path() + u"/state"_s;
        const auto store = std::make_unique<VoteStore>(path, kOwner);
        QVERIFY(store->open());
        const Heard heard(*store);
        store->probe();
        QTRY_COMPARE(heard.probes.size(), 1);
        QFile probe(path + u"/probe"_s);
        const QDateTime old = QDateTime::fromSecsSinceEpoch(1);
        QVERIFY(
            probe.open(QIODevice::Append) && probe.setFileTime(old, QFile::FileModificationTime));
        store->probe();
        QTRY_COMPARE(heard.probes.size(), 2);
        QVERIFY(probe.fileTime(QFile::FileModificationTime) > old);

        QVERIFY(probe.remove());
        store->probe();
        QTRY_COMPARE(heard.probes, QStringList(3));
        QVERIFY(probe.exists());
    }

    void aFolderThatWasMovedIsSaidUntilItIsBack()
    {
        const QTemporaryDir folder;
        const QString path = folder.path() + u"/state"_s;
        const auto store = std::make_unique<VoteStore>(path, kOwner);
        QVERIFY(store->open());
        const Heard heard(*store);
        QVERIFY(QDir().rename(path, path + u".old"_s));
        QVERIFY(QDir().mkdir(path));
        store->probe();
        QTRY_COMPARE(heard.probes.size(), 1);
        QVERIFY(heard.probes.constLast().contains(u"restore the original one"));
        QVERIFY(QDir().rmdir(path));
        QVERIFY(QDir().rename(path + u".old"_s, path));
        store->probe();
        QTRY_COMPARE(heard.probes.size(), 2);
        QCOMPARE(heard.probes.constLast(), QString());
        QCOMPARE(heard.deletions, 0);
    }
};

QTEST_GUILESS_MAIN(TestStateFile)
#include "tst_state_file.moc"
