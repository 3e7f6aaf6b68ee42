// Are the listed files compared and copied exactly, and is nothing lost or followed on the way?

#include "config/config_loader.h"
#include "files/file_digests.h"
#include "files/file_installer.h"
#include "node/health/file_comparison.h"
#include "unit/config/sample_config.h"
#include "util/read_file.h"

#include <QRandomGenerator>
#include <QTemporaryDir>
#include <QTest>

#include <filesystem>
#include <fstream>

#include <fcntl.h>
#include <sys/xattr.h>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::files {

namespace fs = std::filesystem;

class TestFileSync : public QObject
{
    Q_OBJECT

    [[nodiscard]] config::Loaded load(const QByteArray &files) const
    {
        return config::parseConfig(
            config::kSample + "drivers: [{name: web, type: exec, run: x, files: " + files + "}]\n",
            m_folder->filePath(u"c.yml"_s));
    }
    [[nodiscard]] std::vector<ScannedTree> trees() const { return FileScanner().scan(m_config); }
    [[nodiscard]] Manifest scan() const { return mergeTrees(trees()).value(); }
    [[nodiscard]] std::vector<FileChange> planTowards(const Manifest &source) const
    {
        return planChanges(config::listedPaths(m_config), source, scan());
    }
    [[nodiscard]] QString digest() const { return digestsOf(trees(), DigestKey()).front().digest; }
    static void write(const fs::path &path, const std::string &text = "text")
    {
        fs::create_directories(path.parent_path());
        std::ofstream(path) << text;
    }

    static void fill(const fs::path &directory, QRandomGenerator &random, int depth)
    {
        fs::create_directory(directory);
        for (const char *name : {"-rf", "it's \"a\"\nname", "caf\xe9"}) {
            const fs::path path = directory / name;
            const int kind = random.bounded(depth > 0 ? 4 : 3);
            if (kind == 1)
                fs::create_symlink(random.bounded(2) == 0 ? "-rf" : "missing", path);
            if (kind == 2)
                write(path, std::to_string(random.bounded(2)));
            if (kind == 3)
                fill(path, random, depth - 1);
            if (kind >= 2)
                fs::permissions(path, fs::perms(random.bounded(2) == 0 ? 0700 : 0755));
        }
    }

    /// Each letter of @p versions is a content of one file, and "-" is its deletion.
    static FileHistory historyOf(const QByteArray &versions)
    {
        FileHistory history;
        for (const char version : versions) {
            const Manifest present{
                {"/f", {FileState::Kind::File, 0644, "root", "root", {1, version}}}};
            history.record({{{u"web"_s, "/f"}, version == '-' ? Manifest() : present}});
        }
        return history;
    }

    std::unique_ptr<QTemporaryDir> m_folder;
    fs::path m_site;
    config::Config m_config;

private Q_SLOTS:
    void sharedStorageIsNotScanned()
    {
        QByteArray table;
        for (const QByteArray &type : QByteArrayList{"ext4", "nfs4", "ocfs2", "virtiofs", "xfs"})
            table += "30 1 8:1 / /srv/" + type + " rw - " + type + " source rw\n";
        QCOMPARE(barredMounts({}, parseMountTable(table)),
            (QByteArrayList{"/srv/nfs4", "/srv/ocfs2", "/srv/virtiofs"}));
    }

    void init()
    {
        m_folder = std::make_unique<QTemporaryDir>();
        m_site = m_folder->filePath(u"app/site"_s).toStdString();
        write(m_site / "index");
        m_config = load("['" + QByteArray(m_site.c_str()) + "', '!*.log']").config.value();
    }

    void refusesDangerousPaths()
    {
        for (const char *path :
            {"/", "/etc/", "//etc/.", "/var", "/etc/nginx/..", "site", "/etc/*.conf", "/etc/shadow",
                "/root/.ssh", "/etc/systemd/system/multi-user.target.wants", "/etc/clustd/token",
                "/var/lib/postgresql/15", "/etc/systemd/system/clustd.service.d",
                "/etc/systemd/system/a.service.d/zz-clustd-start-gate.conf"})
            QVERIFY2(load("['" + QByteArray(path) + "']").faultText().contains(u"files"), path);
        QVERIFY(load("/etc/nginx").config && load("none").config && load("[]").config);
        write(m_site / "data/PG_VERSION");
        QVERIFY(!mergeTrees(trees()));
    }

    void refusesTooMuchData()
    {
        fs::resize_file(m_site / "index", FileScanner::kBytesMax + 1);
        QVERIFY(mergeTrees(trees()).error().what.contains(u"1 GiB"));
        QCOMPARE(digest(), QString());
    }

    void theDigestCoversModesButNoExceptions()
    {
        const QString before = digest();
        write(m_site / "var/logs/today.log");
        write(m_site / "zz-clustd-start-gate.conf");
        QCOMPARE(digest(), before);
        QVERIFY(
            digestsOf(trees(), DigestKey::of(m_config.cluster).value()).front().digest != before);
        fs::permissions(m_site / "index", fs::perms::owner_all);
        QVERIFY(digest() != before);
    }

    void exceptionsAndMissingSourcesDeleteNothing()
    {
        Manifest source = scan();
        write(m_site / "var/logs/today.log");
        QVERIFY(planTowards(source).empty());
        source[QByteArray(m_site.c_str()) + "/../escape"] = source.rbegin()->second;
        QVERIFY(planTowards(source).empty());
        QVERIFY(planTowards({}).empty());
        QVERIFY(planTowards({*source.begin()}).empty());
    }

    void followsNoLinkThatOthersCouldPlant()
    {
        const Manifest source = scan();
        write(m_site / "inner/file");
        const FileChange deletion = planTowards(source).front();
        const fs::path top = m_site.parent_path().parent_path();
        fs::rename(m_site / "inner", top / "elsewhere");
        fs::create_symlink(top / "elsewhere", m_site / "inner");
        QVERIFY(!applyChange(deletion, {}));
        QVERIFY(!openEntry(AT_FDCWD, (m_site / "inner").c_str(), O_RDONLY).isOpen());
        QVERIFY(fs::exists(top / "elsewhere/file"));

        fs::rename(top / "app", top / "release");
        fs::create_symlink("release", top / "app");
        QCOMPARE(scan().size(), 3U);
        fs::permissions(top, fs::perms::all);
        QVERIFY(!mergeTrees(trees()));
    }

    void refusesToCopyAFileWithAnAcl()
    {
        // This is the kernel's encoding of "user::rw-, user:1:r--, group::---, mask::r--,
        // other::---".
        const QByteArray acl
            = QByteArray::fromHex("02000000 01000600ffffffff 0200040001000000 04000000ffffffff "
                                  "10000400ffffffff 20000000ffffffff");
        const QByteArray path((m_site / "index").c_str());
        if (::setxattr(path.constData(), "system.posix_acl_access", acl.constData(),
                std::size_t(acl.size()), 0)
            != 0)
            QSKIP("the temporary directory supports no ACLs");
        const Result<void> copied = copyOut(m_site.c_str(), path, scan().at(path), path + ".copy");
        QVERIFY(!copied && copied.error().what.contains(u"ACL"));
        QVERIFY(hasAcl(path) && !hasAcl(m_site.c_str()));
    }

    void aDirectoryWithAnAclIsNeitherChangedNorFilled()
    {
        const Manifest plain = scan();
        Manifest restricted = plain;
        restricted.at(m_site.c_str()).hasAcl = true;
        restricted = manifestFromJson(manifestToJson(restricted));
        const auto isAllowed = [this](const fs::path &path, const Manifest &source,
                                   const Manifest &target) {
            const FileChange change{m_site.c_str(), path.c_str(), {}, source.at(path.c_str())};
            return checkSideEffects(change, source, target, [](const QByteArray &) {
                return false;
            }).has_value();
        };
        QVERIFY(isAllowed(m_site, plain, {}) && !isAllowed(m_site, restricted, {}));
        QVERIFY(!isAllowed(m_site, plain, restricted));
        QVERIFY(!isAllowed(m_site / "index", restricted, plain));
        QVERIFY(!isAllowed(m_site / "index", plain, restricted));
        QVERIFY(isAllowed(m_site / "index", restricted, restricted));
    }

    void aNamelessOwnerMustBeNamelessHereToo()
    {
        const auto isAllowed = [](const QByteArray &owner, const QByteArray &group) {
            return checkChange({"/a", "/a/b", {}, {FileState::Kind::File, 0600, owner, group}})
                .has_value();
        };
        QVERIFY(isAllowed("root", "root") && isAllowed("987654", "987654"));
        QVERIFY(!isAllowed("0", "root") && !isAllowed("root", "0"));
    }

    void anUnmountedDiskIsNoDeletion()
    {
        const QByteArray disk((m_site / "disk").c_str());
        fs::create_directory(disk.constData());
        const Manifest source = scan();
        write(m_site / "disk/file");
        const FileChange deletion = planTowards(source).front();
        FileHistory history;
        const auto wasMountPoint
            = [&history](const QByteArray &path) { return history.wasMountPoint(path); };
        QVERIFY(checkSideEffects(deletion, source, scan(), wasMountPoint));
        std::vector<ScannedTree> mounted = trees();
        mounted.front().entries->at(disk).isMountPoint = true;
        history.record(mounted);
        history.record(trees());
        history = FileHistory::fromJson(history.toJson());
        QVERIFY(!checkSideEffects(deletion, source, scan(), wasMountPoint));
    }

    void aPathOverTheLimitStopsOnlyThoseThatContainIt()
    {
        const QByteArray top = QFile::encodeName(m_folder->path());
        const fs::path large = m_site.parent_path() / "large";
        fs::create_directory(large);
        for (int i = 0; i < FileScanner::kEntriesMax; ++i)
            fs::create_symlink("target", large / std::to_string(i));
        m_config = load("['" + top + "/app/large', '" + m_site.c_str() + "']").config.value();
        std::vector<ScannedTree> all = trees();
        all.push_back({{u"other"_s, top + "/app"}, Manifest()});
        const std::vector<ScannedTree> readable = readableTrees(all);
        QCOMPARE(readable.size(), 1U);
        QCOMPARE(readable.front().listed.path, m_site.c_str());
    }

    void anEditAfterThePlanIsKept()
    {
        const Manifest source = scan();
        write(m_site / "extra");
        const FileChange deletion = planTowards(source).front();
        write(m_site / "extra", "hotfix");
        QVERIFY(!applyChange(deletion, {}));
        QCOMPARE(readFileOrEmpty(QFile::decodeName(deletion.path)), "hotfix");
    }

    void anInterruptedCopyIsCompletedAndCanBeUndone()
    {
        const Result<SyncStore> store = SyncStore::open(m_folder->path(), {});
        QVERIFY(store && !SyncStore::open(m_folder->path(), {}));
        for (quint32 seed = 0; seed < 12; ++seed) {
            QRandomGenerator random(seed);
            fill(m_site, random, 2);
            const Manifest source = scan();
            const QByteArray sent = QByteArray(m_site.c_str()) + QByteArray::number(seed);
            fs::rename(m_site, sent.constData());
            fill(m_site, random, 2);
            const Manifest original = scan();
            for (const bool isInterrupted : {true, false}) {
                std::vector<FileChange> changes
                    = planTowards(manifestFromJson(manifestToJson(source)));
                QVERIFY(backUp(*store, changes));
                if (isInterrupted)
                    changes.resize(random.bounded(quint32(changes.size())));
                for (const FileChange &change : changes)
                    QVERIFY2(applyChange(change, sent + change.path.mid(change.root.size())),
                        sent.constData());
            }
            QVERIFY2(scan() == source, sent.constData());
            QVERIFY2(restoreUnfinished(*store) && scan() == original, sent.constData());
            fs::remove_all(m_site);
            write(m_site / "index");
        }
    }

    void findsConflicts_data()
    {
        QTest::addColumn<QString>("source");
        QTest::addColumn<QString>("target");
        QTest::addColumn<bool>("isConflict");
        QTest::newRow("one more of many toggles")
            << u"ab"_s.repeated(99) << u"ab"_s.repeated(99).append(u'a') << true;
        QTest::newRow("a new file") << "a"
                                    << "" << false;
        QTest::newRow("two missed updates") << "abc"
                                            << "a" << false;
        QTest::newRow("a deletion") << "a-"
                                    << "a" << false;
        QTest::newRow("a rollback") << "aba"
                                    << "ab" << false;
        QTest::newRow("an undone experiment there") << "ab"
                                                    << "axa" << false;
        QTest::newRow("a stale source") << "a"
                                        << "ab" << true;
        QTest::newRow("edits on both") << "ab"
                                       << "ax" << true;
        QTest::newRow("a new file there") << ""
                                          << "a" << true;
        QTest::newRow("a deletion there") << "ab"
                                          << "a-" << true;
        QTest::newRow("a rollback there") << "ab"
                                          << "aba" << true;
    }
    void findsConflicts()
    {
        QFETCH(QString, source);
        QFETCH(QString, target);
        QFETCH(bool, isConflict);
        QCOMPARE(
            historyOf(target.toLatin1()).isAheadOf(historyOf(source.toLatin1()), "/f"), isConflict);
    }

    void readsTheHistoryOfSchemaOne()
    {
        const Result<SyncStore> store = SyncStore::open(m_folder->path(), {});
        write(store->path(u"history.json"_s).toStdString(),
            R"({"paths": {"/f": "5RZsi/9s/qD2CIU0:1 -:2"}, "schema": 1})");
        QVERIFY(store->history() == historyOf("a-"));
    }

    void aDifferenceIsReportedAfterFiveMinutes()
    {
        const std::vector<MachineDigests> machines{{u"a"_s, {{u"/f"_s, u"key"_s, u"old"_s, 1}}},
            {u"b"_s, {{u"/f"_s, u"key"_s, u"new"_s, 2}}},
            {u"c"_s, {{u"/f"_s, u"rotated"_s, u"new"_s, 2}}}};
        node::FileComparison comparison;
        QVERIFY(comparison.update(machines, Instant(1h)).empty());
        QVERIFY(comparison.update(machines, Instant(1h + 299s)).empty());
        const auto alarms = comparison.update(machines, Instant(1h + 300s));
        QCOMPARE(alarms.size(), 1U);
        QVERIFY(alarms.at(u"b"_s).fact.startsWith(u"b differs from a in /f (changed last on b)"));
        QVERIFY(alarms.at(u"b"_s).remedy.contains(u"'clustd sync --dry-run' on a and on b"));
    }

    void anUnreadablePathIsReportedAfterFiveMinutes()
    {
        const std::vector<MachineDigests> machines{{u"a"_s, {{u"/f"_s, u"key"_s, {}}}},
            {u"b"_s, {{u"/f"_s, u"key"_s, u"new"_s}, {u"/home/app"_s, u"hidden"_s, {}}}}};
        node::FileComparison comparison;
        QVERIFY(comparison.update(machines, Instant(1h)).empty());
        const auto alarms = comparison.update(machines, Instant(1h + 300s));
        QCOMPARE(alarms.size(), 1U);
        QCOMPARE(alarms.at(u"a"_s).fact, u"/f cannot be compared on a");
    }
};

} // namespace clustd::files

QTEST_GUILESS_MAIN(clustd::files::TestFileSync)
#include "tst_file_sync.moc"
