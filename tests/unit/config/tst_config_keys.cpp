// Does the manual explain every key that the file may have?

#include "config/config_keys.h"
#include "config/config_loader.h"

#include <QRegularExpression>
#include <QTest>

using namespace clustd::config;
using namespace Qt::Literals::StringLiterals;

class TestConfigKeys : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void everyKeyIsExplained_data()
    {
        QTest::addColumn<QString>("yaml"); // %1 stands for the keys of that section.
        QTest::newRow("top") << u"%1"_s;
        for (const QString &name :
            {u"server"_s, u"cluster"_s, u"timing"_s, u"access"_s, u"notify"_s, u"http"_s, u"log"_s})
            QTest::newRow(qPrintable(name)) << name + u": {%1}"_s;
        QTest::newRow("machines") << u"cluster: {machines: [{%1}]}"_s;
        QTest::newRow("etcd") << u"cluster: {election: etcd, etcd: {%1}}"_s;
    }

    void everyKeyIsExplained()
    {
        QFETCH(QString, yaml);
        // The reader names those that it knows where it meets another.
        const Loaded loaded = parseConfig(yaml.arg(u"qqqqqqqqqqqq: 1"_s).toUtf8(), u"x.yml"_s);
        QStringList known;
        for (const clustd::yaml::Finding &fault : loaded.findings.faults) {
            if (fault.what == u"unknown key")
                known = fault.remedy.section(u": "_s, 1).split(u", "_s);
        }
        QVERIFY2(!known.isEmpty(), qPrintable(loaded.faultText()));

        QString manual;
        for (const KeyRow &row : keyTable())
            manual += row.key + u' ' + row.meaning + u'\n';
        for (const QString &key : known) {
            const QRegularExpression word(u"\\b%1\\b"_s.arg(QRegularExpression::escape(key)));
            // Those of drivers have a page of their own; the last is of the first clustd.
            if (key != u"drivers")
                QVERIFY2(manual.contains(word), qPrintable(key));
        }
    }
};

QTEST_APPLESS_MAIN(TestConfigKeys)
#include "tst_config_keys.moc"
