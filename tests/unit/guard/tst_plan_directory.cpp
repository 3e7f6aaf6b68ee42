// How does the guard treat missing, stale and untrusted files in its plan directory?

#include "guard/guard_process.h"
#include "guard/plan_file.h"
#include "guard_fixtures.h"

#include <QScopeGuard>

#include <sys/stat.h>

using namespace clustd;
using namespace clustd::guard;
using namespace clustd::test;
using namespace std::chrono_literals;

class TestPlanDirectory : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aMissingDirectoryHasNeitherAGuardNorTrouble()
    {
        const ScratchDirectory directory;
        const auto running = runningGuard(directory.path("missing"));
        QVERIFY(running && !*running);
        QVERIFY(!troubleOn(directory.path("missing")));
        QVERIFY(!directory.contains("missing"));
    }

    void aGuardFileThatOthersCanWriteIsAnError()
    {
        const ScratchDirectory directory;
        directory.write("guard", "");
        const auto running = runningGuard(directory.path());
        QVERIFY(running && !*running);
        QCOMPARE(chmod(directory.path("guard").c_str(), 0666), 0);
        QVERIFY(!runningGuard(directory.path()));
    }

    void aDeletedGuardFileIsRestored()
    {
        const ScratchDirectory directory;
        PlanFile plans;
        QVERIFY(plans.open(directory.path(), 0s));
        QVERIFY(std::filesystem::remove(directory.path("guard")));
        std::string fault;
        QCOMPARE(plans.keepPlace(fault), PlanFile::Place::Same);
        QCOMPARE(runningGuard(directory.path()).value().value().pid, getpid());
    }

    void aLockWithoutALivingGuardTimesOut()
    {
        const ScratchDirectory directory;
        PlanFile holder;
        QVERIFY(holder.open(directory.path(), 0s));
        QVERIFY(std::filesystem::remove(directory.path("guard")));
        PlanFile next;
        QVERIFY(!next.open(directory.path(), 0s));
        QVERIFY(!next.isOpen());
    }

    void theTroubleOfADeadGuardIsReportedOnlyWhileItsPlanRemains()
    {
        const ScratchDirectory directory;
        directory.write("trouble", "The service cannot be stopped.");
        QVERIFY(!troubleOn(directory.path()));
        directory.write("plan", "");
        QCOMPARE(
            troubleOn(directory.path()).value().what.c_str(), "The service cannot be stopped.");
    }

    void aPlanThatCannotBeRenamedIsNotReportedAsStored()
    {
        const ScratchDirectory directory;
        PlanFile plans;
        QVERIFY(plans.open(directory.path(), 0s));
        directory.write("plan/obstacle", "");
        QVERIFY(!plans.store({}, {}));
    }

    void aPlanThatOthersCanWriteIsNotCarriedOut()
    {
        const ScratchDirectory directory;
        PlanFile plans;
        PlanOwner owner;
        FencePlan plan;
        QVERIFY(plans.open(directory.path(), 0s));
        QVERIFY(plans.store(owner, plan));
        QCOMPARE(chmod(directory.path("plan").c_str(), 0666), 0);
        QCOMPARE(plans.load(owner, plan), PlanFile::Left::Refused);
        plans.close();
        QVERIFY(!carryOutLeftOverPlan(directory.path(), 60s));
        QVERIFY(directory.contains("plan"));
    }

    void cleanupRemovesOnlyTheFilesOfTheGuard()
    {
        const ScratchDirectory directory;
        for (const char *name :
            {"old/plan", "old/plan.new", "old/guard", "old/trouble", "mixed/plan", "mixed/notes"})
            directory.write(name, "");
        const auto parent = TrustedFolder::open(directory.path());
        QVERIFY(parent);
        removeOldPlans(*parent, "old");
        removeOldPlans(*parent, "mixed");
        QVERIFY(!directory.contains("old"));
        QVERIFY(!directory.contains("mixed/plan"));
        QVERIFY(directory.contains("mixed/notes"));
    }

    void cleanupDoesNotFollowASymbolicLink()
    {
        const ScratchDirectory directory;
        directory.write("target/plan", "");
        std::filesystem::create_directory_symlink("target", directory.path("old"));
        removeOldPlans(TrustedFolder::open(directory.path()).value(), "old");
        QVERIFY(directory.contains("target/plan"));
    }

    void aReadOnlyDirectoryIsRefused()
    {
        // Root can write everywhere, so the test then acts as an unprivileged user.
        const uid_t user = geteuid();
        if (user == 0 && seteuid(65534) != 0)
            QSKIP("No unprivileged user is available.");
        const auto restoreUser = qScopeGuard([user] { QCOMPARE(seteuid(user), 0); });
        const QTemporaryDir directory;
        if (!directory.isValid())
            QSKIP("The unprivileged user cannot create a temporary directory.");
        const std::string path = directory.path().toStdString();
        PlanFile plans;
        QCOMPARE(chmod(path.c_str(), 0500), 0);
        QVERIFY(!plans.open(path, 0s));
        QCOMPARE(chmod(path.c_str(), 0700), 0);
        QVERIFY(plans.open(path, 0s));
    }
};

QTEST_GUILESS_MAIN(TestPlanDirectory)
#include "tst_plan_directory.moc"
