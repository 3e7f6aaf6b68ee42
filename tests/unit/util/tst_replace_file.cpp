// Is a file replaced completely or not at all, with the right owner and mode?

#include "util/read_file.h"
#include "util/replace_file.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QTemporaryDir>
#include <QTest>

#include <csignal>
#include <future>
#include <optional>

#include <sys/fsuid.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

namespace clustd {

using namespace Qt::Literals::StringLiterals;

class TestReplaceFile : public QObject
{
    Q_OBJECT

    std::optional<QTemporaryDir> m_directory;
    QString m_file;

    [[nodiscard]] QStringList entries() const
    {
        return QDir(m_directory->path()).entryList(QDir::Files | QDir::Hidden | QDir::System);
    }
    [[nodiscard]] QString ownerAndMode() const
    {
        struct stat status = {};
        ::lstat(qPrintable(m_file), &status);
        return u"%1 %2"_s.arg(status.st_uid).arg(status.st_mode & 0777U, 0, 8);
    }

private Q_SLOTS:
    void init()
    {
        m_file = m_directory.emplace().filePath(u"file"_s);
        QVERIFY(replaceFile(m_file, "old"));
    }

    void inheritsAttributes_data()
    {
        QTest::addColumn<Inherit>("inherit");
        QTest::addColumn<int>("writer");
        QTest::addColumn<QString>("expected");
        QTest::addColumn<bool>("succeeds");
        QTest::newRow("nothing") << Inherit::Nothing << 0 << "0 600" << true;
        QTest::newRow("mode") << Inherit::Mode << 0 << "0 640" << true;
        QTest::newRow("root, if permitted")
            << Inherit::ModeAndOwnerIfPermitted << 0 << "1 640" << true;
        QTest::newRow("root, or nothing") << Inherit::ModeAndOwnerOrNothing << 0 << "1 640" << true;
        QTest::newRow("root, or fail") << Inherit::ModeAndOwnerOrFail << 0 << "1 640" << true;
        QTest::newRow("user, if permitted")
            << Inherit::ModeAndOwnerIfPermitted << 2 << "2 640" << true;
        QTest::newRow("user, or nothing") << Inherit::ModeAndOwnerOrNothing << 2 << "2 600" << true;
        QTest::newRow("user, or fail") << Inherit::ModeAndOwnerOrFail << 2 << "1 640" << false;
    }
    void inheritsAttributes()
    {
        QFETCH(Inherit, inherit);
        QFETCH(int, writer);
        if (::chown(qPrintable(m_file), 1, 1) != 0)
            QSKIP("only root can give a file to another user");
        QCOMPARE(::chmod(qPrintable(m_file), 0640), 0);
        QCOMPARE(::chown(qPrintable(m_directory->path()), uid_t(writer), 0), 0);
        ::setfsuid(uid_t(writer));
        const Result<void> written = replaceFile(m_file, "new", {.inherit = inherit});
        ::setfsuid(0);
        QTEST(written.has_value(), "succeeds");
        QTEST(ownerAndMode(), "expected");
        QCOMPARE(readFileOrEmpty(m_file), written ? "new"_ba : "old"_ba);
        QCOMPARE(entries(), QStringList{u"file"_s});
    }

    void aPartialWriteChangesNothing()
    {
        rlimit before = {};
        QCOMPARE(::getrlimit(RLIMIT_FSIZE, &before), 0);
        const rlimit small{4, before.rlim_max};
        std::signal(SIGXFSZ, SIG_IGN);
        QCOMPARE(::setrlimit(RLIMIT_FSIZE, &small), 0);
        const Result<void> written
            = replaceFile(m_file, "too long", {.ifExists = IfFileExists::KeepWithSuffixOld});
        ::setrlimit(RLIMIT_FSIZE, &before);
        QVERIFY(!written);
        QCOMPARE(written.error().where, m_file);
        QCOMPARE(readFileOrEmpty(m_file), "old"_ba);
        QCOMPARE(entries(), QStringList{u"file"_s});
    }

    void followsLinksOnlyOnRequest()
    {
        const QString link = m_directory->filePath(u"link"_s);
        QVERIFY(QFile::link(m_file, link) && QFile::remove(m_file));
        QVERIFY(replaceFile(followSymlink(link), "created"));
        QVERIFY(replaceFile(followSymlink(link), "target"));
        QVERIFY(QFile::link(m_file, m_directory->filePath(u".link.%1.new"_s.arg(::gettid()))));
        QVERIFY(replaceFile(link, "link", {.inherit = Inherit::Mode}));
        QCOMPARE(readFileOrEmpty(m_file), "target"_ba);
        QCOMPARE(readFileOrEmpty(link), "link"_ba);
        QVERIFY(!QFileInfo(link).permission(QFile::WriteOther));
    }

    void preservesAnExistingFileOnRequest()
    {
        QVERIFY(!replaceFile(m_file, "refused", {.ifExists = IfFileExists::Fail}));
        QVERIFY(replaceFile(m_file + u".old"_s, "older", {.ifExists = IfFileExists::Fail}));
        QVERIFY(replaceFile(m_file, "new", {.ifExists = IfFileExists::KeepWithSuffixOld}));
        QCOMPARE(readFileOrEmpty(m_file), "new"_ba);
        QCOMPARE(readFileOrEmpty(m_file + u".old"_s), "old"_ba);
        QCOMPARE(entries(), (QStringList{u"file"_s, u"file.old"_s}));
    }

    void concurrentWritersNeverMixTheirContent()
    {
        const QByteArray first(100'000, 'a');
        const QByteArray second(50'000, 'b');
        const auto writeAndRead = [&](const QByteArray &bytes) {
            for (int i = 0; i < 10; ++i) {
                if (!replaceFile(m_file, bytes)
                    || !QByteArrayList{first, second}.contains(readFileOrEmpty(m_file)))
                    return false;
            }
            return true;
        };
        auto other = std::async(std::launch::async, writeAndRead, first);
        QVERIFY(writeAndRead(second));
        QVERIFY(other.get());
    }
};

} // namespace clustd

QTEST_GUILESS_MAIN(clustd::TestReplaceFile)
#include "tst_replace_file.moc"
