// Does a report hold what a bug report needs, and no secret that the configuration or its files
// hold?

#include "report/redaction.h"
#include "support/command_folder.h"
#include "unit/config/sample_config.h"

#include <QDir>
#include <QDirIterator>
#include <QJsonArray>
#include <QTest>

using namespace clustd::test;
using clustd::config::kGoodSecret;
using clustd::config::kSample;
using namespace Qt::Literals::StringLiterals;

namespace {

/// Each at another place of kSecretive or the files that it names.
const QByteArrayList kSecrets{kGoodSecret, "previous-Secret-0123456789", "hunter-env",
    "hunter-header", "hunter-url-user", "services/T0/B0/x9", "hunter-command", "hunter-option",
    "hunter-file", "hunter-chat", "aHVudGVyLXRzaWcta2V5LTEyMzQ=", "hunter-body", "hunter-query"};

const QByteArray kSecretive = QByteArray(kSample).replace("  machines:",
                                  "  previous_secrets: ['previous-Secret-0123456789']\n  machines:")
    + "drivers:\n"
      "  - name: web  # was: hunter-env\n"
      "    type: exec\n"
      "    start: PGPASSWORD=hunter-command start-web --password hunter-option\n"
      "    stop: curl https://bob:hunter-url-user@example.com/\n"
      "    check: http://127.0.0.1:8080/health?key=hunter-query\n"
      "    env: {DB_PASSWORD: hunter-env, LANG: C.UTF-8}\n"
      "  - name: hook\n"
      "    type: webhook\n"
      "    url: https://api.example.com/hook\n"
      "    headers: {X-Auth: 'Bearer hunter-header', X-Key: '{secret}'}\n"
      "    body: 'hunter-body'\n"
      "    secret_file: hook.secret\n"
      "  - {name: name, type: dns, provider: rfc2136, server: 192.0.2.1, "
      "record: www.example.com, target: 192.0.2.7, key_file: tsig.key}\n"
      "notify:\n"
      "  webhook: {url: 'https://chat.example.com/services/T0/B0/x9?k={secret}', secret_file: "
      "chat.secret}\n";

class Report
{
public:
    explicit Report(const QByteArray &config, const QStringList &options = {})
    {
        m_folder.write(u"cm-1.yml"_s, config);
        m_folder.write(u"hook.secret"_s, "hunter-file\n");
        m_folder.write(u"chat.secret"_s, "hunter-chat\n");
        m_folder.write(u"tsig.key"_s,
            "key \"k\" { algorithm hmac-sha256; secret \"aHVudGVyLXRzaWcta2V5LTEyMzQ=\"; };\n");
        QDir(m_folder.path()).mkpath(u"state-cm-1"_s);
        // Each secret has found its way into texts, and a driver has printed one that is nowhere
        // else.
        QByteArray events;
        QByteArray log;
        for (const QByteArray &secret : kSecrets) {
            events += R"({"seq":1,"event":"driver-failed","detail":{"why":")" + secret
                + R"(","output":"printed-secret"}})"
                  "\n";
            log += "echo 'Nov 25 host clustd[7]: clustd.drivers: web: " + secret + "'\n";
        }
        m_folder.write(u"state-cm-1/events.jsonl"_s, events + "root:x:0:0\n");
        const QString journalctl = m_folder.write(u"journalctl"_s,
            "#!/bin/sh\n" + log
                + "echo 'Nov 25 host clustd[7]: clustd.output: web: printed-secret'\n"
                  "echo 'Nov 25 host clustd[7]: clustd.drivers: web: start succeeded in 32 ms'\n");
        QFile::setPermissions(journalctl, QFile::ReadOwner | QFile::ExeOwner);
        qputenv("PATH", m_folder.path().toLocal8Bit() + ":/usr/bin:/bin");
        outcome = m_folder.clustd(QStringList{u"report"_s, u"--json"_s, u"--config"_s,
                                      m_folder.path(u"cm-1.yml"_s), u"--output"_s, u"out.tar.gz"_s}
            + options);
        QProcess tar;
        tar.setWorkingDirectory(m_folder.path());
        tar.start(u"tar"_s,
            {u"-xzf"_s, u"out.tar.gz"_s, u"--one-top-level=unpacked"_s, u"--strip-components=1"_s});
        tar.waitForFinished();
        QDirIterator it(m_folder.path(u"unpacked"_s), QDir::Files, QDirIterator::Subdirectories);
        while (it.hasNext()) {
            QFile file(it.next());
            if (file.open(QIODevice::ReadOnly))
                files.insert(it.fileName(), file.readAll());
        }
    }
    [[nodiscard]] QFile::Permissions permissions() const
    {
        return QFile::permissions(m_folder.path(u"out.tar.gz"_s));
    }
    /// The name of a file that has @p text, or nothing.
    [[nodiscard]] QString find(const QByteArray &text) const
    {
        for (auto it = files.begin(); it != files.end(); ++it) {
            if (it->contains(text))
                return it.key() + u": "_s + QString::fromUtf8(*it);
        }
        return {};
    }

    Outcome outcome;
    QMap<QString, QByteArray> files;

private:
    Folder m_folder;
};

} // namespace

class TestReport : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void hidesASecretThatTheLogHasCut()
    {
        clustd::daemon::Redaction redaction;
        redaction.add(u"0123456789abcdefghij"_s);
        QCOMPARE(redaction.apply(u"got 0123456789ab… and waits..."_s),
            u"got ************… and waits..."_s);
    }

    void hidesPasswordsAfterShortOptions()
    {
        for (const char *command : {"mysqladmin -uroot -phunter ping", "mariadb -p'my hunter'",
                 "redis-cli -h db -a /hunter ping", "[redis-cli, -a, my hunter]",
                 "[mysql, -phunter]", "probe -a hunter", "probe -phunter",
                 "sshpass -p hunter ssh db"}) {
            const QString text
                = clustd::daemon::Redaction().configText(QByteArray("check: ") + command, {});
            QVERIFY2(text.contains(u"***") && !text.contains(u"hunter"), qPrintable(text));
        }
        const QString harmless = u"mkdir -p /run/a; cp -a /srv/a /srv/b; psql -p5432"_s;
        QCOMPARE(clustd::daemon::Redaction().apply(harmless), harmless);
    }

    void noSecretIsInIt_data()
    {
        QTest::addColumn<QByteArray>("config");
        QTest::addColumn<QByteArray>("fault");
        QTest::newRow("a valid file") << kSecretive << QByteArray();
        QTest::newRow("faults") << kSecretive + "wathcdog: none\nhttp: 3\n"
                                << QByteArray("did you mean 'watchdog'?");
        QTest::newRow("a secret at a key that was misspelt")
            << QByteArray(kSecretive).replace("  secret: ", "  secrte: ")
            << QByteArray("did you mean 'secret'?");
        QTest::newRow("no YAML") << kSecretive + "x: [\n" << QByteArray("YAML");
    }
    void noSecretIsInIt()
    {
        QFETCH(QByteArray, config);
        QFETCH(QByteArray, fault);
        const Report report(config);
        QVERIFY2(report.outcome.exitCode == 0, report.outcome.err.constData());
        for (const QByteArray &secret : kSecrets + QByteArrayList{"printed-secret", "root:x:0:0"})
            QVERIFY2(report.find(secret).isEmpty(),
                qPrintable(QString::fromUtf8(secret) + u" is in "_s + report.find(secret)));

        QVERIFY(report.files[u"check.txt"_s].contains(fault));
        QVERIFY(report.files[u"config.txt"_s].contains("    5    id:"));
        QVERIFY(report.files[u"log.txt"_s].contains("start succeeded in 32 ms"));
        QVERIFY(report.files[u"status.txt"_s].contains("ws://127.0.0.1:3001")
            || !fault.isEmpty()); // Nobody is there, and it says so.
        QCOMPARE(json(report.outcome)[u"contents"_s].toArray().size(), report.files.size());
        QCOMPARE(
            report.permissions() & (QFile::ReadOther | QFile::ReadGroup), QFile::Permissions());
    }

    void aValidFileIsShownWithItsLines()
    {
        const QByteArray config = Report(kSecretive).files[u"config.txt"_s];
        for (const char *line : {"    3    remote_address: ws://10.0.0.1:3001",
                 "    6    secret: ***", "      DB_PASSWORD: ***",
                 "    url: https://api.example.com/***", "    url: https://chat.example.com/***",
                 "    secret_file: hook.secret", "--password ***", "PGPASSWORD=***"})
            QVERIFY2(config.contains(line), config + "\nhas no " + line);
    }

    void whatDriversPrintedIsInItIfAskedFor()
    {
        const Report report(kSecretive, {u"--with-output"_s});
        QVERIFY(report.files[u"log.txt"_s].contains("clustd.output: web: printed-secret"));
        QVERIFY(report.files[u"events.jsonl"_s].contains("printed-secret"));
        QVERIFY(report.find("hunter-env").isEmpty());
    }

    void nothingIsOverwritten()
    {
        const Folder folder;
        const QStringList words{u"report"_s, u"--output"_s, u"a.tar.gz"_s};
        QFile file(folder.path(u"a.tar.gz"_s));
        QVERIFY(file.open(QIODevice::WriteOnly) && file.write("mine") == 4);
        file.close();
        const Outcome outcome = folder.clustd(words);
        QCOMPARE(outcome.exitCode, 1);
        QVERIFY2(outcome.err.contains("--output FILE"), outcome.err.constData());
        QCOMPARE(file.size(), 4);
    }
};

QTEST_GUILESS_MAIN(TestReport)
#include "tst_report.moc"
