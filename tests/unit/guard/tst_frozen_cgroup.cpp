// Does a suspended service stay frozen until it is killed (G9, G10)? Ordinary files stand in for
// the cgroup interface.

#include "guard/cgroup_kill.h"
#include "guard_fixtures.h"

using namespace clustd;
using namespace clustd::guard;
using namespace clustd::test;

class TestFrozenCgroup : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void theEventsFileDecidesWhetherACgroupIsFrozen()
    {
        const ScratchDirectory cgroup;
        cgroup.write("cgroup.freeze", "1");
        QVERIFY(!isCgroupFrozen(cgroup.path().c_str()));
        cgroup.write("cgroup.events", "populated 1\nfrozen 0\n");
        QVERIFY(!isCgroupFrozen(cgroup.path().c_str()));
        cgroup.write("cgroup.events", "populated 1\nfrozen 1\n");
        QVERIFY(isCgroupFrozen(cgroup.path().c_str()));
    }

    void onlyAChildThatIsFrozenItselfIsSpared()
    {
        const ScratchDirectory cgroup;
        cgroup.write("clustd-frozen/cgroup.freeze", "0");
        QVERIFY(killUnitOnce(cgroup.path().c_str(), {}, true).isEmpty);
        cgroup.write("cgroup.freeze", "1");
        cgroup.write("clustd-frozen/cgroup.freeze", "1");
        QVERIFY(!killUnitOnce(cgroup.path().c_str(), {}, true).isEmpty);
        QCOMPARE(cgroup.read("cgroup.freeze"), "0");
        QCOMPARE(cgroup.read("clustd-frozen/cgroup.freeze"), "1");
    }

    void aCgroupWithAnUnreadableProcessListStaysFrozen()
    {
        const ScratchDirectory cgroup;
        cgroup.write("cgroup.freeze", "1");
        QVERIFY(std::filesystem::create_directory(cgroup.path("cgroup.procs")));
        QVERIFY(!killCgroupOnce(cgroup.path().c_str()));
        QCOMPARE(cgroup.read("cgroup.freeze"), "1");
    }
};

QTEST_GUILESS_MAIN(TestFrozenCgroup)
#include "tst_frozen_cgroup.moc"
