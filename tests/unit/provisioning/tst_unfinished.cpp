// Do commands exclude each other, outlast a signal, and leave a record while they are unfinished?

#include "provisioning/deferred_signals.h"
#include "provisioning/programs.h"
#include "provisioning/unfinished.h"
#include "unit/provisioning/scripted_host.h"

#include <unistd.h>

using namespace clustd;
using namespace clustd::provisioning;
using namespace clustd::test;
using namespace std::chrono_literals;

class TestUnfinished : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aRecordNamesTheLineToType()
    {
        const ScriptedHost host;
        const auto before = host.files();
        Unfinished record(host.file(), Unfinished::Kind::LeaveAll);
        record.setLine(u"clustd leave --all --sudo"_s);
        QVERIFY(Unfinished::allOf(host.file()).isEmpty());
        QVERIFY(record.saveProgress());
        QCOMPARE(Unfinished::allOf(host.file()).size(), 1);
        QCOMPARE(Unfinished::allOf(host.file()).constFirst().text(),
            u"'clustd leave --all' is unfinished on this machine; run 'clustd leave --all --sudo' "
            u"again to finish it"_s);
        Unfinished::removeProgressFilesForConfig(host.file());
        QCOMPARE(host.files(), before);
    }

    void oneCommandAtATime()
    {
        const ScriptedHost host;
        const auto before = host.files();
        {
            const Result<CommandLock> first = CommandLock::acquire(host.file());
            QVERIFY(first);
            QVERIFY(CommandLock::isHeld(host.file()));
            const Result<CommandLock> second = CommandLock::acquire(host.file());
            QVERIFY(!second && second.error().code == ErrorCode::Refused);
            QVERIFY(CommandLock::acquire(host.path(u"db.yml"_s)));
        }
        QCOMPARE(host.files(), before);
        // A command that was killed leaves the file, but not the lock.
        host.write(u".config.yml.lock"_s, {});
        QVERIFY(!CommandLock::isHeld(host.file()));
        QVERIFY(CommandLock::acquire(host.file()));
    }

    void aSignalOnlyEndsLongWaits()
    {
        {
            const DeferredSignals deferred;
            QVERIFY(!DeferredSignals::isInterrupted());
            QCOMPARE(std::raise(SIGTERM), 0);
            int polls = 0;
            QVERIFY(!waitUnlessInterrupted([&polls] { return ++polls > 1; }, 1h));
            QVERIFY(waitUntil([&polls] { return ++polls > 2; }, 1h));
        }
        QVERIFY(!DeferredSignals::isInterrupted());
    }

    void aChildIsOutOfReachOfTheTerminal()
    {
        const Result<QString> stat = runProgram({u"cat"_s, u"/proc/self/stat"_s});
        QVERIFY(stat);
        // proc(5): the first field is the process, and the sixth its session.
        QCOMPARE(stat->section(u' ', 5, 5), stat->section(u' ', 0, 0));
    }
};

QTEST_GUILESS_MAIN(TestUnfinished)
#include "tst_unfinished.moc"
