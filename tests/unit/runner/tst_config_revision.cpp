// Which changes of the configuration make a new revision, and is an apply remembered?

#include "runner/config_revision.h"
#include "unit/config/sample_config.h"
#include "util/clock.h"

#include <QFile>
#include <QTemporaryDir>
#include <QTest>

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace clustd::runner {

class TestConfigRevision : public QObject
{
    Q_OBJECT

    std::unique_ptr<QTemporaryDir> m_folder;

    /// A configuration in which @p before is replaced by @p after.
    [[nodiscard]] config::Loaded file(
        const QByteArray &before = "\n", const QByteArray &after = "\n") const
    {
        QByteArray yaml = "server: {remote_address: 'ws://10.0.0.1:3001'}\n"
                          "state_dir: .\n"
                          "cluster:\n  id: cm-1\n  secret_file: secret\n  machines: []\n"
                          "drivers:\n  - {name: job, type: exec, run: job, check: probe}\n"
                          "notify: {command: page}\n";
        config::Loaded loaded
            = config::parseConfig(yaml.replace(before, after), m_folder->filePath(u"config.yml"_s));
        if (!loaded.config)
            qFatal("%s", qPrintable(loaded.faultText()));
        return loaded;
    }

    void write(const QString &name, const QByteArray &bytes) const
    {
        QFile out(m_folder->filePath(name));
        QVERIFY(out.open(QIODevice::WriteOnly, QFile::ReadOwner | QFile::WriteOwner));
        QCOMPARE(out.write(bytes), bytes.size());
    }

private Q_SLOTS:
    void init()
    {
        m_folder = std::make_unique<QTemporaryDir>();
        write(u"secret"_s, config::kGoodSecret);
    }

    void anApplyCountsUntilTheNextEdit_data()
    {
        QTest::addColumn<QByteArray>("before");
        QTest::addColumn<QByteArray>("after");
        QTest::addColumn<bool>("isSame");
        const auto row = [](const char *name, const char *before, const char *after, bool isSame) {
            QTest::newRow(name) << QByteArray(before) << QByteArray(after) << isSame;
        };
        row("a machine joins", "machines: []", "machines: ['ws://10.0.0.2:3001']", true);
        row("a comment", "notify:", "# Ask Kim.\nnotify:", true);
        row("another check", "probe", "probe2", false);
        row("another notify", "page", "mail", false);
    }

    void anApplyCountsUntilTheNextEdit()
    {
        QFETCH(QByteArray, before);
        QFETCH(QByteArray, after);
        QFETCH(bool, isSame);
        QVERIFY(!updateRevision(file()).isApplied);
        recordAppliedRevision(file());
        const ConfigRevision first = updateRevision(file());
        QVERIFY(first.isApplied);
        const ConfigRevision second = updateRevision(file(before, after));
        QCOMPARE(second.fingerprint == first.fingerprint, isSame);
        QCOMPARE(second.isApplied, isSame);
    }

    void anApplyThatWasUndoneLeavesTheEarlierRecord()
    {
        recordAppliedRevision(file());
        const config::Loaded refused = file("page", "mail");
        restoreRevisionFile(refused, recordAppliedRevision(refused));
        QVERIFY(updateRevision(file()).isApplied);
    }

    void theTimeOfTheChangeSurvivesARestart()
    {
        const QByteArray fingerprint = updateRevision(file()).fingerprint.toLatin1();
        write(u"revision"_s, fingerprint + " 2020-01-01T00:00:00.000Z edited\n");
        QVERIFY(updateRevision(file()).changedAt < clusterNow() - 24h);
        write(u"revision"_s, fingerprint + " damaged");
        QVERIFY(updateRevision(file()).changedAt > clusterNow() - 24h);
    }

    /// Otherwise a password in the file could be guessed from the fingerprint.
    void theFingerprintDependsOnTheSecret()
    {
        const QString first = updateRevision(file()).fingerprint;
        write(u"secret"_s, "AUVTIrIDVqx0sI+B/FOsmAAWw2EZCqyqSC7ON3h75ohDfwdIce6FhW6QR4+K1jjA");
        QVERIFY(updateRevision(file()).fingerprint != first);
    }
};

} // namespace clustd::runner

QTEST_GUILESS_MAIN(clustd::runner::TestConfigRevision)
#include "tst_config_revision.moc"
