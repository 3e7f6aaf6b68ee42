// Does a machine that is called as its host stay who it was when the host gets another name? In
// namespaces of this process; needs root.

#include "config/config_loader.h"
#include "config/host_record.h"
#include "config/stored_machine_id.h"
#include "unit/config/sample_config.h"

#include <QDir>
#include <QFile>
#include <QProcess>
#include <QTemporaryDir>
#include <QTest>

#include <sched.h>
#include <unistd.h>

using namespace clustd;
using namespace clustd::config;
using namespace Qt::Literals::StringLiterals;

class TestStoredMachineId : public QObject
{
    Q_OBJECT

private:
    static void write(const QString &path, const QByteArray &text)
    {
        QVERIFY(QDir().mkpath(QFileInfo(path).path()));
        QFile file(path);
        QVERIFY(file.open(QIODevice::WriteOnly) && file.write(text) == text.size());
        QVERIFY(file.setPermissions(QFile::ReadOwner | QFile::WriteOwner));
    }
    static void call(const QByteArray &name)
    {
        QCOMPARE(::sethostname(name.constData(), std::size_t(name.size())), 0);
    }
    static QByteArray listing(const char *own, const char *more = "")
    {
        return "cluster:\n  secret: " + kGoodSecret + "\n  machines:\n    - " + own
            + "\n    - ws://10.9.8.2:3001\n    - ws://10.9.8.3:3001\n" + more;
    }
    /// A daemon has run under @p file.
    void runUnder(const QString &file)
    {
        const Loaded loaded = loadConfig(file);
        QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
        write(loaded.config->stateDir + u'/' + QLatin1StringView(kKeptName),
            keptNameText(*loaded.config));
    }

private Q_SLOTS:
    void initTestCase()
    {
        if (::geteuid() != 0 || ::unshare(CLONE_NEWUTS | CLONE_NEWNET) != 0)
            QSKIP("needs root");
        for (const QString &words : {u"link set lo up"_s, u"addr add 10.9.8.1/32 dev lo"_s,
                 u"addr add 10.9.8.4/32 dev lo"_s})
            QCOMPARE(QProcess::execute(u"ip"_s, words.split(u' ')), 0);
    }

    void aRenamedHostBehindNatKeepsItsIdButACloneDoesNot()
    {
        const Uplink here{u"10.9.8.1"_s, u"02:00:00:00:00:01"_s};
        const Uplink elsewhere{u"10.9.8.7"_s, u"02:00:00:00:00:07"_s};
        for (const char *stateDir : {"", "state_dir: var\n"}) {
            const QTemporaryDir dir;
            const QString file = dir.filePath(u"config.yml"_s);
            const QByteArray yaml = listing("{uri: ws://203.0.113.1:3001, id: web3}", stateDir);
            call("web3");
            const Loaded first = parseConfig(yaml, file);
            QVERIFY2(first.config, qPrintable(first.faultText()));
            const auto recordOn = [&](const Uplink &uplink) {
                return hostRecordText(*first.config, first.host, uplink);
            };
            const QString path = first.config->stateDir + u'/' + QLatin1StringView(kHostRecordName);
            call("db3");

            write(path, recordOn(elsewhere));
            QVERIFY(parseConfig(yaml, file).asFarAsRead.cluster.isUnlisted);
            QVERIFY(recordOn(here).isEmpty());

            // The original itself has got this address.
            write(path, recordOn({here.address, elsewhere.mac}));
            const Loaded renamed = parseConfig(yaml, file);
            QVERIFY2(renamed.config, qPrintable(renamed.faultText()));
            QVERIFY(renamed.config->cluster == first.config->cluster);
            QCOMPARE(renamed.config->stateDir, first.config->stateDir);
            QVERIFY(!parseConfig(QByteArray(yaml).replace("web3", "web4"), file).config);
        }
    }

    void staysWhoItWas_data()
    {
        QTest::addColumn<QByteArray>("before");
        QTest::addColumn<QByteArray>("after");
        QTest::addColumn<QString>("id");
        QTest::addColumn<QString>("folder");
        const QByteArray own = "ws://10.9.8.1:3001";
        const QByteArray plain = listing(own);
        const QByteArray fixed = "state_dir: var\n";
        QTest::newRow("a folder of its own") << plain << plain << u"web3"_s << u"state-web3"_s;
        QTest::newRow("a fixed folder") << plain + fixed << plain + fixed << u"web3"_s << u"var"_s;
        QTest::newRow("the file names it")
            << plain + fixed << listing("{uri: ws://10.9.8.1:3001, id: x}") + fixed << u"x"_s
            << u"var"_s;
        // The disk of a machine was copied to a new one.
        QTest::newRow("another address")
            << plain + fixed << listing("ws://10.9.8.4:3001") + fixed << u"db3"_s << u"var"_s;
        QTest::newRow("another machine has that name now")
            << plain << plain + "    - {uri: ws://10.9.8.5:3001, id: web3}\n"
            << u"db3"_s << u"state-db3"_s;
    }

    void staysWhoItWas()
    {
        QFETCH(QByteArray, before);
        QFETCH(QByteArray, after);
        QFETCH(QString, id);
        QFETCH(QString, folder);
        const QTemporaryDir dir;
        const QString file = dir.filePath(u"config.yml"_s);
        call("web3");
        write(file, before);
        runUnder(file);
        call("db3");
        write(file, after);
        for (int i = 0; i < 2; ++i) { // And it does so again.
            const Loaded loaded = loadConfig(file);
            QVERIFY2(loaded.config, qPrintable(loaded.faultText()));
            QCOMPARE(QString::fromStdString(loaded.config->cluster.id.value()), id);
            QCOMPARE(loaded.config->stateDir, dir.filePath(folder));
            const bool isTold
                = std::any_of(loaded.findings.warnings.begin(), loaded.findings.warnings.end(),
                    [](const yaml::Finding &warning) { return warning.key == u"cluster.id"; });
            QCOMPARE(isTold, id == u"web3");
            runUnder(file);
        }
    }
};

QTEST_GUILESS_MAIN(TestStoredMachineId)
#include "tst_stored_machine_id.moc"
