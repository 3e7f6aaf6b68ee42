// After a reload, does the next process of a daemon go by what the present one goes by?

#include "config/config_differences.h"
#include "config/resolved_values.h"
#include "runner/kept_config.h"
#include "unit/config/sample_config.h"
#include "util/replace_file.h"

#include <QTemporaryDir>
#include <QTest>

using namespace clustd;
using namespace clustd::config;
using namespace Qt::Literals::StringLiterals;

namespace {

Loaded parsed(const QByteArray &more)
{
    LoadOptions options;
    options.host = Host{{}, u"web-7"_s, {u"127.0.0.1"_s}};
    return parseConfig("cluster:\n  id: cm-1\n  secret: " + kGoodSecret + "\n" + more,
        u"/etc/clustd/config.yml"_s, options);
}

} // namespace

class TestKeptConfig : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void theDaemonGetsWhatTheRunnerHasReadFromTheServicesFiles()
    {
        const QTemporaryDir data;
        const QString file = data.filePath(u"postgresql.conf"_s);
        const auto readWith = [&](const QByteArray &text) {
            const auto everybody = QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner
                | QFile::ReadOther | QFile::ExeOther;
            if (!replaceFile(file, text) || !QFile::setPermissions(file, everybody)
                || !QFile::setPermissions(data.path(), everybody))
                return Loaded();
            return parsed("  machines: []\nserver: {remote_address: 'ws://10.0.0.1:3001'}\n"
                          "drivers: [{name: db, type: postgresql, data_dir: "
                + data.path().toUtf8() + "}]\n");
        };
        const Loaded first = readWith("port = 5433");
        const Loaded second = readWith("port = 5434");
        QVERIFY2(first.config && second.config, qPrintable(first.faultText()));
        QVERIFY(first.config->drivers != second.config->drivers);
        QVERIFY(QFile::remove(file));

        const daemon::KeptConfig kept;
        kept.begin(first);
        kept.reread(second, *first.config);
        QVERIFY(daemon::KeptConfig::inForce(kept.content())->drivers == first.config->drivers);
        kept.noteDriversTaken();
        QVERIFY(daemon::KeptConfig::inForce(kept.content())->drivers == second.config->drivers);

        Loaded withoutFile = kept.latest();
        keepUnreadableValues(withoutFile, second.config->drivers);
        QVERIFY(withoutFile.config->drivers == second.config->drivers);
    }

    void whatNeedsARestartStaysAndTheRestIsNew()
    {
        const Loaded first = parsed("  machines: []\n  failover_within: 2s\n  priority: "
                                    "100\nserver: {remote_address: 'ws://10.0.0.1:3001'}\n"
                                    "state_dir: /a\n");
        const Loaded second
            = parsed("  failover_within: 10s\n  priority: 200\n  name: other\n"
                     "  election: etcd\n  etcd: {endpoints: ['http://127.0.0.1:2379']}\n"
                     "server: {bind_port: 3007, remote_address: 'ws://10.0.0.1:3007'}\nstate_dir: "
                     "/b\nlast_resort: alarm\n"
                     "watchdog: /dev/watchdog1\nlog: {journal: /b/journal, level: warning}\n");
        QVERIFY2(first.config, qPrintable(first.faultText()));
        QVERIFY2(second.config, qPrintable(second.faultText()));
        const daemon::KeptConfig kept;
        kept.begin(first);
        kept.reread(second, *first.config);
        const std::optional<Config> inForce = daemon::KeptConfig::inForce(kept.content());
        QVERIFY(inForce);
        QVERIFY(inForce->timing.lease == first.config->timing.lease);
        int changed = 0;
        for (const Difference &difference : configDifferences(*first.config, *inForce)) {
            QVERIFY2(!difference.needsRestart, qPrintable(difference.key));
            ++changed;
        }
        QVERIFY(changed >= 2); // priority, log.level
        for (const Difference &difference : configDifferences(*inForce, *second.config))
            QVERIFY2(difference.needsRestart, qPrintable(difference.key));
    }
};

QTEST_APPLESS_MAIN(TestKeptConfig)
#include "tst_kept_config.moc"
