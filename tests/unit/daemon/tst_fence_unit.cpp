// Does `clustd fence` recognise exactly the processes of its own systemd unit? (G12)

#include "commands/fence_unit.h"

#include <QTest>

namespace clustd::daemon {

using namespace Qt::Literals::StringLiterals;

class TestFenceUnit : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void findsTheServiceWithBothCgroupVersions()
    {
        QCOMPARE(serviceCgroupIn("0::/a.slice/clustd@db.service/.control\n"),
            "0::/a.slice/clustd@db.service"_ba);
        QCOMPARE(
            serviceCgroupIn("1:name=systemd:/\n0::/clustd.service\n"), "0::/clustd.service"_ba);
        QCOMPARE(serviceCgroupIn("2:cpu:/other.service\n1:name=systemd:/clustd.service\n0::/\n"),
            "1:name=systemd:/clustd.service"_ba);
    }

    void findsNoServiceForOtherProcesses()
    {
        for (const char *cgroups : {"", "0::/\n", "0::/user.slice/session-1.scope\n",
                 "0::/user.slice/user@0.service\n", "0::/clustd.service/clustd:a:b:web\n"})
            QVERIFY2(serviceCgroupIn(cgroups).isEmpty(), cgroups);
    }

    void includesDriversButNoOtherUnit()
    {
        const QByteArray service = "0::/clustd.service";
        QVERIFY(isInServiceCgroup("1:cpu:/\n0::/clustd.service\n", service));
        QVERIFY(isInServiceCgroup("0::/clustd.service/clustd:a:b:web\n", service));
        for (const char *cgroups : {"", "0::/clustd.service2.service\n", "0::/clustd@db.service\n",
                 "0::/container.scope/clustd.service\n"})
            QVERIFY2(!isInServiceCgroup(cgroups, service), cgroups);
    }
};

} // namespace clustd::daemon

QTEST_GUILESS_MAIN(clustd::daemon::TestFenceUnit)
#include "tst_fence_unit.moc"
