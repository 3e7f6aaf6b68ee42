// Does the replica's password file stay private and current, and does it go with the driver?

#include "drivers/postgresql/config/password_file.h"
#include "util/read_file.h"

#include <QDir>
#include <QTest>

namespace clustd::drivers {

class TestPasswordFile : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void keepsItsPathUntilItIsDestroyed()
    {
        QString path;
        {
            PasswordFile file(std::nullopt);
            QVERIFY(file.write("old"));
            path = file.path();
            QVERIFY(file.write("new"));
            QCOMPARE(readFileOrEmpty(path), QByteArray("*:*:*:clustd:new\n"));
            QVERIFY(QFile::remove(path));
            QVERIFY(file.write("new"));
            QVERIFY(QFile::exists(path));
            QVERIFY(!(QFile::permissions(path) & (QFile::ReadGroup | QFile::ReadOther)));
        }
        QVERIFY(!QFile::exists(path));
    }

    void movesIfItsPathIsTaken()
    {
        PasswordFile file(std::nullopt);
        QVERIFY(file.write("secret"));
        const QString taken = file.path();
        QVERIFY(QFile::remove(taken) && QDir().mkdir(taken));
        const Result<void> written = file.write("secret");
        QVERIFY(QDir().rmdir(taken));
        QVERIFY(written);
        QVERIFY(readFileOrEmpty(file.path()).endsWith(":secret\n"));
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestPasswordFile)
#include "tst_password_file.moc"
