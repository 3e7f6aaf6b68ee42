// Does one mistake in a file cause one error, and no others that would go away with it?

#include "config/config_loader.h"
#include "unit/config/sample_config.h"

#include <QDir>
#include <QRegularExpression>
#include <QTest>

using namespace clustd;
using namespace clustd::config;
using namespace Qt::Literals::StringLiterals;

namespace {

Loaded parsed(const QString &yaml)
{
    LoadOptions options;
    options.host = Host{{}, u"web-1"_s, {u"10.0.0.1"_s, u"203.0.113.11"_s}};
    return parseConfig(yaml.toUtf8(), u"/etc/clustd/config.yml"_s, options);
}

/// Keys that say more together than each alone.
const QByteArray kTogether = "cluster:\n"
                             "  secret: "
    + kGoodSecret
    + "\n"
      "  machines:\n"
      "    - {uri: ws://10.0.0.1:3001, id: web-1}\n"
      "    - {uri: ws://10.0.0.2:3001, id: web-2}\n"
      "    - {uri: ws://10.0.0.3:3001, role: witness}\n"
      "  failover_within: 20s\n"
      "timing: {lease: 13s}\n"
      "watchdog: /dev/null\n"
      "http: {bind: 127.0.0.1:3080, agent: 127.0.0.1:3081}\n"
      "drivers:\n"
      "  - {name: front, type: vip, interface: lo, run_on: all, address: 10.0.0.9/32}\n"
      "  - {name: web, type: exec, start: a, stop: b}\n";

} // namespace

class TestOneFault : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(u".*"_s)); }

    void files_data()
    {
        QTest::addColumn<QString>("yaml");
        QTest::newRow("together") << QString::fromUtf8(kTogether);
        const QDir dir(QStringLiteral(CLUSTD_SOURCE_DIR "/resources/examples"));
        for (const QString &name : dir.entryList({u"*.yml"_s})) {
            QFile file(dir.filePath(name));
            QVERIFY(file.open(QIODevice::ReadOnly));
            const QString yaml = QString::fromUtf8(file.readAll());
            QTest::newRow(qPrintable(name))
                << yaml.split(u'\n').filter(QRegularExpression(u"^[^#]"_s)).join(u'\n');
        }
    }

    void aMisspeltKeyIsOne_data() { files_data(); }
    void aMisspeltKeyIsOne()
    {
        QFETCH(QString, yaml);
        static const QRegularExpression key(u"([a-z_])(?=:( |\\n))"_s);
        tryAll(yaml, key, u"\\1\\1"_s);
    }

    void aValueOfTheWrongKindIsOne_data() { files_data(); }
    void aValueOfTheWrongKindIsOne()
    {
        QFETCH(QString, yaml);
        static const QRegularExpression value(u"(?<=[a-z_]: )[^ \\[{'#,][^#,}\\n]*"_s);
        tryAll(yaml, value, u"[[x]]"_s);
    }

    void aMissingKeyIsOne_data() { files_data(); }
    void aMissingKeyIsOne()
    {
        QFETCH(QString, yaml);
        static const QRegularExpression line(u"(?<=\\n)( *- |  )[a-z_]+: [^\\n]*(?=\\n)"_s);
        tryAll(yaml, line, u"\\1"_s, true);
    }

private:
    /// Replaces each match alone.
    static void tryAll(const QString &yaml, const QRegularExpression &what, const QString &by,
        bool isGone = false) ///< What is left may well deserve a warning.
    {
        const Loaded good = parsed(yaml);
        QVERIFY2(good.config, qPrintable(good.faultText()));
        int faulty = 0;
        for (auto all = what.globalMatch(yaml); all.hasNext();) {
            const QRegularExpressionMatch match = all.next();
            QString bad = yaml;
            bad.replace(match.capturedStart(), match.capturedLength(),
                QString(by).replace(u"\\1"_s, match.captured(1)));
            const Loaded loaded = parsed(bad);
            faulty += loaded.config ? 0 : 1;
            const QString place
                = yaml.mid(yaml.lastIndexOf(u'\n', match.capturedStart()) + 1).section(u'\n', 0, 0);
            QVERIFY2(loaded.config || loaded.findings.faults.size() == 1,
                qPrintable(place + u'\n' + loaded.faultText()));
            const auto line = yaml.left(match.capturedStart()).count(u'\n') + 1;
            QVERIFY2(loaded.config || isGone || loaded.findings.faults.first().line == line,
                qPrintable(place + u'\n' + loaded.faultText()));
            for (const yaml::Finding &warning : loaded.findings.warnings)
                QVERIFY2(loaded.config || isGone || good.findings.warnings.contains(warning)
                        || warning.key == u"cluster.secret",
                    qPrintable(place + u'\n' + warning.text(u"warning"_s)));
        }
        QVERIFY(faulty > 0);
    }
};

QTEST_GUILESS_MAIN(TestOneFault)
#include "tst_one_fault.moc"
