// Does a state folder of every released format open whole? README.md names the commits.

#include "storage/journal.h"
#include "storage/settings.h"
#include "storage/vote_store.h"

#include <QDir>
#include <QFile>
#include <QTemporaryDir>
#include <QTest>

using namespace clustd;
using namespace clustd::storage;
using namespace Qt::Literals::StringLiterals;

namespace {

const QString kReleased = QStringLiteral(CLUSTD_SOURCE_DIR "/tests/unit/storage/released");

} // namespace

class TestReleasedState : public QObject
{
    Q_OBJECT

    static void copyTo(const QTemporaryDir &folder, const QString &release)
    {
        const QDir from(kReleased + u'/' + release);
        for (const QString &name : from.entryList(QDir::Files)) {
            const QString to = folder.filePath(name);
            QVERIFY(QFile::copy(from.filePath(name), to));
            QVERIFY(QFile::setPermissions(to, QFile::ReadOwner | QFile::WriteOwner));
        }
    }

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(u".*"_s)); }

    /// The standby of a cluster that was synchronous until its third machine left.
    void opensFormatTwo()
    {
        const QTemporaryDir folder;
        copyTo(folder, u"5746792c"_s);
        VoteStore store(folder.path(), {"clustd", NodeId{"cm-2"}});
        QVERIFY(store.open());
        const election::SetPolicy expected{
            election::Replication::Asynchronous, {Term{9}, 18'308'480}};
        QVERIFY(store.load().value().value().set->policy() == expected);
    }

    void opensTheFloorOfAnAsynchronousPrimary()
    {
        const QTemporaryDir folder;
        copyTo(folder, u"4e44c478"_s);
        VoteStore store(folder.path(), {"pg-2040", NodeId{"cm-1"}});
        QVERIFY(store.open());
        const election::DurableState state = store.load().value().value();
        const election::DataPosition floor{Term{1}, 55'310'952};
        QVERIFY(state.set->policy().floor == floor && state.commitment.issuedFloor == floor);
    }

    void keepsTheReplicationModeThroughARename()
    {
        const QTemporaryDir folder;
        copyTo(folder, u"0742cd26-synchronous"_s);
        VoteStore store(folder.path(), {"clustd", NodeId{"db-1"}});
        QVERIFY(store.open());
        MachineNames names = parseNames(store.loadFile(QLatin1StringView(kNamesName)));
        names.front().id = NodeId{"db-1"};
        store.setNames(names);
        QVERIFY(store.load().value().value().set->isSynchronous());
        QVERIFY(store.loadFile(u"vote"_s).contains("voter db-1\n"));
    }

    void opensACommitmentThatNamesItsData()
    {
        QFile file(kReleased + u"/2f5ab40b/commitment"_s);
        QVERIFY(file.open(QIODevice::ReadOnly));
        const QByteArray text = file.readAll();
        QCOMPARE(formatCommitment(parseCommitment(text)), text);
    }

    /// Each is that of cm-3, a machine in maintenance that had voted for cm-2 in term 2.
    void opens_data()
    {
        QTest::addColumn<bool>("hasIdentity");
        QTest::newRow("adfbf28") << false;
        QTest::newRow("630c58b") << true;
        QTest::newRow("f3ffb2d") << true;
        QTest::newRow("55baaf5") << true;
        QTest::newRow("d189b20a") << true;
        QTest::newRow("0742cd26") << true;
        QTest::newRow("e89682c4") << true;
        QTest::newRow("67454066") << true;
        QTest::newRow("ddedc171") << true;
        // tst_released_membership opens five more, tst_data_generation one, and the functions above
        // four.
        QCOMPARE(
            QDir(kReleased).entryList(QDir::Dirs | QDir::NoDotAndDotDot).size(), 9 + 5 + 1 + 4);
    }

    void opens()
    {
        QFETCH(bool, hasIdentity);
        const QTemporaryDir folder;
        copyTo(folder, QString::fromLatin1(QTest::currentDataTag()));

        VoteStore store(folder.path(), {"clustd", NodeId{"cm-3"}});
        const Result<void> opened = store.open();
        QVERIFY2(opened, opened ? "" : qPrintable(opened.error().text()));
        const auto vote = store.load();
        QVERIFY2(vote, vote ? "" : qPrintable(vote.error().text()));
        QVERIFY(vote->has_value());
        QCOMPARE((*vote)->term, Term{2});
        QCOMPARE((*vote)->votedFor->machine, NodeId{"cm-2"});
        QCOMPARE((*vote)->set->size(), 3U);
        QCOMPARE((*vote)->set->identity().isSettled, hasIdentity);

        const auto settings = Settings::fromJson(store.loadFile(QLatin1StringView(kSettingsName)));
        QVERIFY2(settings, settings ? "" : qPrintable(settings.error().text()));
        QVERIFY(settings->maintenance.on);
        QCOMPARE(settings->maintenance.reason, u"disk"_s);
        QVERIFY(!settings->pause.on);
        QCOMPARE(settings->pause.term, Term{2});
        QCOMPARE(settings->pause.n, 2U);
        QVERIFY(!settings->cleanStop);

        const QString events = folder.filePath(u"events.jsonl"_s);
        QFile file(events);
        QVERIFY(file.open(QIODevice::ReadOnly));
        const auto lines = std::size_t(file.readAll().count('\n'));
        Journal journal(u"cm-3"_s, events);
        QCOMPARE(journal.entries().size(), lines);
        const quint64 last = journal.lastSeq();
        journal.append(u"started"_s, Term{2});
        QCOMPARE(journal.entries().back().seq, last + 1);
    }

    /// With another name in the file, or on a copied disk: it never votes as who it is not.
    void ofAnotherMachineAllButTheVoteIsKept()
    {
        const QTemporaryDir folder;
        copyTo(folder, u"630c58b"_s);
        VoteStore store(folder.path(), {"clustd", NodeId{"cm-4"}});
        QVERIFY(store.open());
        QTest::ignoreMessage(QtWarningMsg, QRegularExpression(u"machine 'cm-3'.*vote.foreign"_s));
        const auto vote = store.load();
        QVERIFY(vote && !vote->has_value());
        QVERIFY(QFile::exists(folder.filePath(u"vote.foreign"_s)));
        QVERIFY(!QFile::exists(folder.filePath(u"vote"_s)));
        QVERIFY(
            Settings::fromJson(store.loadFile(QLatin1StringView(kSettingsName)))->maintenance.on);
    }
};

QTEST_GUILESS_MAIN(TestReleasedState)
#include "tst_released_state.moc"
