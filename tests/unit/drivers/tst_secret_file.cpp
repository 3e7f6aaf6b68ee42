// Is a secret read only from where nobody else can put one, and hidden wherever it comes back?

#include "drivers/contract/secret_file.h"

#include <QFile>
#include <QTemporaryDir>
#include <QTest>

using namespace Qt::Literals::StringLiterals;

namespace clustd::drivers {

class TestSecretFile : public QObject
{
    Q_OBJECT

private:
    [[nodiscard]] QString write(
        const QByteArray &text, QFile::Permissions rights = QFile::ReadOwner) const
    {
        const QString path = m_folder.filePath(u"secret"_s);
        QFile::remove(path);
        QFile file(path);
        const bool isWritten = file.open(QIODevice::WriteOnly) && file.write(text) == text.size()
            && file.setPermissions(rights);
        return isWritten ? path : QString();
    }

    QTemporaryDir m_folder;

private Q_SLOTS:
    void readsOneWord_data()
    {
        QTest::addColumn<QByteArray>("text");
        QTest::addColumn<QString>("fault");
        QTest::newRow("one line") << QByteArray("a+b/c==\n") << QString();
        QTest::newRow("nothing") << QByteArray(" \n") << u"is empty"_s;
        QTest::newRow("two lines") << QByteArray("a\nheader: b") << u"is more than one word"_s;
        QTest::newRow("in quotes") << QByteArray("\"a\"") << u"is more than one word"_s;
        QTest::newRow("a whole file") << QByteArray(20000, 'a') << u"is too long"_s;
    }
    void readsOneWord()
    {
        QFETCH(QByteArray, text);
        QFETCH(QString, fault);
        SecretFile secret(write(text));
        const Result<QByteArray> token = secret.token();
        QCOMPARE(token.has_value(), fault.isEmpty());
        if (token)
            QCOMPARE(*token, text.trimmed());
        else
            QVERIFY2(token.error().what.startsWith(fault), qPrintable(token.error().text()));
    }

    void skipsAByteOrderMark()
    {
        for (const QByteArray &text :
            {QByteArray::fromHex("efbbbf61620d0a"), QByteArray::fromHex("fffe610062000d000a00")})
            QCOMPARE(SecretFile(write(text)).token().value_or(QByteArray()), "ab");
    }

    void hidesWhatItRead()
    {
        SecretFile secret(write("a+b/c=="));
        QCOMPARE(secret.hide(u"a+b/c=="_s), u"a+b/c=="_s);
        QVERIFY(secret.token());
        QCOMPARE(secret.hide(u"<a+b/c==> in /?t=a%2Bb%2fc%3D%3D"_s), u"<***> in /?t=***"_s);
        // Answers to an older one may still come.
        QVERIFY(!write("another").isEmpty());
        QVERIFY(secret.token());
        QCOMPARE(secret.hide(u"a+b/c== another"_s), u"*** ***"_s);
    }

    void takesNoneThatOthersCanChange()
    {
        SecretFile secret(write("a", QFile::ReadOwner | QFile::WriteOther));
        const Result<QByteArray> token = secret.token();
        QVERIFY(!token);
        QVERIFY2(token.error().remedy.contains(u"chmod go-w"), qPrintable(token.error().text()));
        QCOMPARE(secret.examine(u"hook"_s).health, Health::Fault);
        QVERIFY(!write("a", QFile::ReadOwner | QFile::ReadOther).isEmpty());
        QCOMPARE(secret.examine(u"hook"_s).health, Health::Warning);
        QVERIFY(!write("a").isEmpty());
        QCOMPARE(secret.examine(u"hook"_s).health, Health::Ok);
    }

    void takesCredentialsOfSystemd()
    {
        SecretFile secret(u"credential:secret"_s);
        qunsetenv("CREDENTIALS_DIRECTORY");
        const Result<QByteArray> none = secret.token();
        QVERIFY(!none);
        QVERIFY2(none.error().remedy.contains(u"LoadCredential=secret:"),
            qPrintable(none.error().text()));
        QVERIFY(!write("a").isEmpty());
        qputenv("CREDENTIALS_DIRECTORY", m_folder.path().toUtf8());
        QCOMPARE(secret.token().value_or(QByteArray()), "a");
    }
};

} // namespace clustd::drivers

QTEST_GUILESS_MAIN(clustd::drivers::TestSecretFile)
#include "tst_secret_file.moc"
