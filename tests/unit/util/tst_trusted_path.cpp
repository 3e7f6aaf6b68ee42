// Does the gate let in only what nobody else can change, and is nothing written through a link?

#include "util/trusted_file.h"

#include <QDir>
#include <QFile>
#include <QTemporaryDir>
#include <QTest>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;

namespace {

constexpr uid_t kNobody = 65534;

QByteArray contents(const QString &path)
{
    QFile file(path);
    return file.open(QIODevice::ReadOnly) ? file.readAll() : QByteArray("(none)");
}

} // namespace

class TestTrustedPath : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init()
    {
        m_directory = std::make_unique<QTemporaryDir>();
        QVERIFY(m_directory->isValid());
        QVERIFY(QDir(path()).mkpath(u"a/b"_s));
        write(u"a/b/file"_s, "what it says");
        write(u"victim"_s, "precious");
    }

    void whoCouldChangeAFileMayNot_data()
    {
        QTest::addColumn<QString>("spoilt");
        QTest::addColumn<int>("mode");
        QTest::addColumn<uint>("owner");
        QTest::addColumn<bool>("isLetIn");
        const auto row = [](const char *name, const QString &spoilt, int mode, bool isLetIn) {
            QTest::newRow(name) << spoilt << mode << uint(::geteuid()) << isLetIn;
        };
        row("of this user alone", u"a/b/file"_s, 0600, true);
        row("readable by all", u"a/b/file"_s, 0644, true);
        row("writable by all", u"a/b/file"_s, 0646, false);
        row("in a folder writable by all", u"a/b"_s, 0777, false);
        row("below a folder writable by all", u"a"_s, 0757, false);
        row("below a sticky folder", u"a"_s, 01777, true);
        if (::geteuid() != 0)
            return;
        row("writable by root's group", u"a/b/file"_s, 0664, false);
        QTest::newRow("of another user") << u"a/b/file"_s << 0600 << uint(kNobody) << false;
        QTest::newRow("in a folder of another user") << u"a/b"_s << 0700 << uint(kNobody) << false;
        QTest::newRow("below a folder of another user") << u"a"_s << 0755 << uint(kNobody) << false;
        QTest::newRow("below a sticky folder of another user")
            << u"a"_s << 01777 << uint(kNobody) << false;
    }

    void whoCouldChangeAFileMayNot()
    {
        QFETCH(QString, spoilt);
        QFETCH(int, mode);
        QFETCH(uint, owner);
        QFETCH(bool, isLetIn);
        QCOMPARE(
            ::chown(raw(spoilt).constData(), owner, owner == kNobody ? owner : ::getegid()), 0);
        QCOMPARE(::chmod(raw(spoilt).constData(), static_cast<mode_t>(mode)), 0);
        const auto bytes = readTrustedFile(path(u"a/b/file"_s), 100);
        QCOMPARE(bytes.has_value(), isLetIn);
        if (isLetIn) {
            QCOMPARE(*bytes, QByteArray("what it says"));
            return;
        }
        QVERIFY(bytes.error().isDistrust());
        QCOMPARE(bytes.error().path, raw(spoilt).toStdString());
        const QString text = toError(bytes.error(), path(u"a/b/file"_s), ErrorCode::Config).text();
        QVERIFY2(text.contains(QString::number(owner)), qPrintable(text));
        QVERIFY2(text.contains(QString::number(mode, 8)), qPrintable(text));
        QVERIFY2(text.contains(
                     owner != ::geteuid() ? u"run this as"_s : u"chmod go-w "_s + path(spoilt)),
            qPrintable(text));
    }

    void linksCountAsThoseWhoMadeThem()
    {
        QVERIFY(QFile::link(path(u"a"_s), path(u"absolute"_s)));
        QVERIFY(QFile::link(u"../a/./b/../b"_s, path(u"a/relative"_s)));
        QVERIFY(QFile::link(u"file"_s, path(u"a/b/other"_s)));
        QVERIFY(readTrustedFile(path(u"absolute/relative/other"_s), 100));
        QVERIFY(QFile::link(u"circle"_s, path(u"circle"_s)));
        QCOMPARE(readTrustedFile(path(u"circle"_s), 100).error().error, ELOOP);
        if (::geteuid() != 0)
            QSKIP("only root can give a link to another user");
        QCOMPARE(::lchown(raw(u"a/relative"_s).constData(), kNobody, kNobody), 0);
        const auto refused = readTrustedFile(path(u"absolute/relative/other"_s), 100);
        QVERIFY(!refused);
        QCOMPARE(refused.error().kind, PathFault::Kind::Owner);
    }

    void aFolderToKeepFilesInIsNobodyElses()
    {
        QVERIFY(folder(u"a/b"_s));
        QCOMPARE(::chmod(raw(u"a/b"_s).constData(), 01777), 0);
        QCOMPARE(folder(u"a/b"_s).error().kind, PathFault::Kind::Writable);
        QCOMPARE(folder(u"victim"_s).error().kind, PathFault::Kind::NotAFolder);
        QCOMPARE(folder(u"c"_s).error().error, ENOENT);
        QVERIFY(!folder(u"c/d"_s, TrustedFolder::Missing::Made));
        QVERIFY(folder(u"c/d"_s, TrustedFolder::Missing::MadeWithParents));
        QVERIFY(folder(u"c/e"_s, TrustedFolder::Missing::Made));
    }

    void nothingIsWrittenThroughALink_data()
    {
        QTest::addColumn<bool>("isHard");
        QTest::newRow("symbolic") << false;
        QTest::newRow("hard") << true;
    }

    void nothingIsWrittenThroughALink()
    {
        QFETCH(bool, isHard);
        const QByteArray victim = raw(u"victim"_s);
        const QByteArray link = raw(u"a/b/link"_s);
        const auto lay = [&] {
            return isHard ? ::link(victim.constData(), link.constData())
                          : ::symlink(victim.constData(), link.constData());
        };
        QCOMPARE(lay(), 0);
        const auto there = folder(u"a/b"_s);
        QVERIFY(there);
        const auto opened = there->openFile("link", O_WRONLY | O_CREAT);
        QVERIFY(!opened);
        QCOMPARE(opened.error().kind, PathFault::Kind::Link);
        const Descriptor made = there->createFile("link");
        QVERIFY(made.isOpen());
        QCOMPARE(::write(made.get(), "new", 3), 3);
        QCOMPARE(contents(path(u"victim"_s)), QByteArray("precious"));
        QCOMPARE(contents(path(u"a/b/link"_s)), QByteArray("new"));
    }

    void replacesNothingThroughAnotherUsersLink()
    {
        QVERIFY(QFile::link(path(u"victim"_s), path(u"a/link"_s)));
        if (::geteuid() != 0 || ::lchown(raw(u"a/link"_s).constData(), kNobody, kNobody) != 0)
            QSKIP("only root can give a link away");
        QVERIFY(!replaceTrustedFile(path(u"a/link"_s), "other"));
        QCOMPARE(contents(path(u"victim"_s)), "precious");
    }

private:
    QString path(const QString &name = {}) const { return m_directory->filePath(name); }
    QByteArray raw(const QString &name) const { return QFile::encodeName(path(name)); }
    void write(const QString &name, const QByteArray &bytes) const
    {
        QFile file(path(name));
        QVERIFY(file.open(QIODevice::WriteOnly));
        QCOMPARE(file.write(bytes), bytes.size());
    }
    std::expected<TrustedFolder, PathFault> folder(
        const QString &name, TrustedFolder::Missing missing = TrustedFolder::Missing::Refused) const
    {
        return TrustedFolder::open(raw(name).toStdString(), missing);
    }

    std::unique_ptr<QTemporaryDir> m_directory;
};

QTEST_APPLESS_MAIN(TestTrustedPath)
#include "tst_trusted_path.moc"
