// Are the scripts named that the sandbox of clustd's unit hides or restricts, and only those?

#include "provisioning/unit_sandbox.h"

#include <QTemporaryDir>
#include <QTest>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

class TestUnitSandbox : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void namesAHiddenScript()
    {
        const QTemporaryDir directory(u"/tmp/clustd-XXXXXX"_s);
        QVERIFY(QFile(directory.filePath(u"hook"_s)).open(QIODevice::WriteOnly));
        const auto examine = [&directory](const QStringList &argv, const QString &isPrivate) {
            return examineCommandInSandbox(
                u"a"_s, {argv}, directory.path(), {{u"PrivateTmp"_s, isPrivate}});
        };
        for (const QStringList &argv : {QStringList{u"./hook"_s}, {u"sh"_s, u"hook"_s}}) {
            const QList<drivers::Finding> findings = examine(argv, u"yes"_s);
            QCOMPARE(findings.size(), 1);
            QVERIFY(findings[0].what.endsWith(u"hides "_s + directory.filePath(u"hook"_s)));
            QVERIFY(examine(argv, u"no"_s).isEmpty());
        }
    }

    void namesAForbiddenWrite_data()
    {
        QTest::addColumn<QByteArray>("script");
        QTest::addColumn<QString>("path");
        QTest::newRow("a redirection") << "echo $1>>/run/state"_ba << u"/run/state"_s;
        QTest::newRow("a variable") << "F=/var/log/a\necho >\"${F}\""_ba << u"/var/log/a"_s;
        QTest::newRow("a program") << "date | tee -a /etc/motd"_ba << u"/etc/motd"_s;
        QTest::newRow("a permitted path") << "touch /srv/data/a 2>/dev/null"_ba << QString();
        QTest::newRow("a comment and a read") << "cat </run/a # >/run/b"_ba << QString();
    }
    void namesAForbiddenWrite()
    {
        QFETCH(QByteArray, script);
        QFETCH(QString, path);
        const QTemporaryDir directory;
        QFile file(directory.filePath(u"hook"_s));
        QVERIFY(file.open(QIODevice::WriteOnly) && file.write(script) > 0 && file.flush());
        const QList<drivers::Finding> findings
            = examineCommandInSandbox(u"a"_s, {{file.fileName()}}, directory.path(),
                {{u"ProtectSystem"_s, u"strict"_s}, {u"ReadWritePaths"_s, u"-/srv/data"_s}});
        QCOMPARE(findings.size(), path.isEmpty() ? 0 : 1);
        QVERIFY(path.isEmpty() || findings[0].what.contains(u"writes to "_s + path + u','));
    }
};

} // namespace clustd::provisioning

QTEST_GUILESS_MAIN(clustd::provisioning::TestUnitSandbox)
#include "tst_unit_sandbox.moc"
