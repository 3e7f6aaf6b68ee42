// Do the files that `clustd leave` keeps lose their secrets, and are the user's files only named?

#include "provisioning/secret_removal.h"
#include "unit/provisioning/scripted_host.h"

#include <QTest>

using namespace clustd::provisioning;
using namespace clustd::test;

class TestSecretRemoval : public QObject
{
    Q_OBJECT

    static constexpr const char *kCurrent = "PhYl3mXo0n8Zr1tq7VwK2dBf9sCj5uGe4aHi6yLpNkM";
    static constexpr const char *kPrevious = "Zr1tq7VwK2dBf9sCj5uGe4aHi6yLpNkMPhYl3mXo0n8";

    static QString removeSecrets(const ScriptedHost &host)
    {
        return removeKeptSecrets(host.file(), host.path(u"state"_s)).join(u'\n');
    }

private Q_SLOTS:
    void keepsEverythingButTheSecrets_data()
    {
        QTest::addColumn<QByteArray>("text");
        QTest::addColumn<QByteArray>("kept");
        const QByteArray current(kCurrent);
        QTest::newRow("lines") << "cluster:\n  secret: '" + current
                + "' # mine\n  previous_secrets:\n  - " + kPrevious + "\n# " + current
                + '\n' << QByteArray("' # mine\n");
        QTest::newRow("a flow map") << "cluster: {secret: " + current + ", name: shop}\n"
                                    << QByteArray("name: shop");
        QTest::newRow("an escape") << "cluster: {name: shop, secret: \"\\t" + current + "\"}\n"
                                   << QByteArray("shop");
        QTest::newRow("a block") << "cluster:\n  name: shop\n  secret: |\n    " + current + "\n    "
                + kPrevious
                + '\n' << QByteArray("shop");
    }

    void keepsEverythingButTheSecrets()
    {
        QFETCH(QByteArray, text);
        QFETCH(QByteArray, kept);
        const ScriptedHost host;
        QVERIFY(QFile::remove(host.file()));
        const QStringList copies{u"config.yml.left"_s, u"config.yml.old"_s, u"config.yml.edited"_s};
        for (const QString &name : copies + QStringList{u".config.yml.17.new"_s})
            host.write(name, text);
        for (int repetition = 0; repetition < 2; ++repetition) {
            QCOMPARE(removeSecrets(host), QString());
            for (const QString &name : copies) {
                const QByteArray left = host.read(name);
                QVERIFY2(
                    left.contains(kept) && !left.contains(kCurrent) && !left.contains(kPrevious),
                    left.constData());
            }
        }
        QVERIFY(!QFile::exists(host.path(u".config.yml.17.new"_s)));
    }

    void deletesACopyThatIsNoYaml()
    {
        const ScriptedHost host;
        host.write(u"config.yml.old"_s, "cluster: {secret: " + QByteArray(kPrevious));
        QVERIFY(removeSecrets(host).contains(host.file() + u" still contains"_s));
        QVERIFY(!QFile::exists(host.path(u"config.yml.old"_s)));
    }

    void namesTheFilesOfTheUser()
    {
        const ScriptedHost host;
        QVERIFY(QDir(host.path({})).mkdir(u"repository"_s));
        const QString target = u"repository/clustd.yml"_s;
        QVERIFY(QFile::rename(host.file(), host.path(target)));
        QVERIFY(QFile::link(host.path(target), host.path(u"config.yml.left"_s)));
        host.write(u"config.yml~"_s, ScriptedHost::yaml());
        host.write(u"config.yml.old"_s, "cluster: {secret_file: repository/key}\n");
        host.write(u"repository/key"_s, kPrevious);
        const QString warnings = removeSecrets(host);
        for (const QString &name : {target, u"config.yml~"_s, u"repository/key"_s}) {
            QVERIFY2(warnings.contains(host.path(name)), qPrintable(warnings));
            QVERIFY(host.read(name).contains(kCurrent) || host.read(name) == kPrevious);
        }
        QVERIFY(!host.read(u"config.yml.left"_s).contains(kCurrent));
    }
};

QTEST_GUILESS_MAIN(TestSecretRemoval)
#include "tst_secret_removal.moc"
