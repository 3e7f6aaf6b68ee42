// Are the scripts named that the sandbox of clustd's unit hides, and only those?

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
};

} // namespace clustd::provisioning

QTEST_GUILESS_MAIN(clustd::provisioning::TestUnitSandbox)
#include "tst_unit_sandbox.moc"
