// Does killing a check reach all its processes, even while they fork or lose their parents (G11)?

#include "drivers/processes/check_processes.h"
#include "drivers/processes/child_process.h"
#include "drivers/processes/orphans.h"
#include "drivers/processes/process_table.h"
#include "util/descriptor.h"

#include <QTest>

#include <cerrno>
#include <csignal>

#include <poll.h>

using namespace clustd;
using namespace clustd::drivers;
using namespace Qt::Literals::StringLiterals;

class TestCheckProcesses : public QObject
{
    Q_OBJECT

    /// The races last less than a millisecond, so a single round rarely meets one.
    static constexpr int kRounds = 100;
    static constexpr int kPatienceMs = 10'000;

    OrphanReaper m_reaper;

    static bool waitFor(const Descriptor &pipe, short event)
    {
        pollfd watched{pipe.get(), event, 0};
        int ready = 0;
        do {
            ready = ::poll(&watched, 1, kPatienceMs);
        } while (ready < 0 && errno == EINTR);
        return ready == 1;
    }

    static ChildSpec checkSpec(const QString &script)
    {
        ChildSpec spec{{u"/bin/sh"_s, u"-c"_s, script}, {"PATH=/usr/bin:/bin"}};
        spec.checkTag = checkTagOf(spec);
        return spec;
    }

private Q_SLOTS:
    void initTestCase() { adoptOrphans(); }
    void cleanup() { guard::killDescendantsOnce(); }

    void noProcessOfAKilledCheckSurvives_data()
    {
        QTest::addColumn<QString>("script");
        QTest::newRow("another process group") << "timeout 60 sh -c 'echo; exec sleep 60'; true";
        QTest::newRow("another session that forks")
            << "setsid sh -c 'echo; for i in 1 2 3 4 5 6 7 8; do sleep 60 & done; wait'; true";
    }

    void noProcessOfAKilledCheckSurvives()
    {
        QFETCH(const QString, script);
        for (int round = 0; round < kRounds; ++round) {
            ChildProcess check;
            QVERIFY(check.start(checkSpec(script)));
            const Descriptor output(check.takeOutput());
            QVERIFY(waitFor(output, POLLIN));
            check.signalGroup(SIGKILL);
            // The pipe closes when the last process that inherited it has ended.
            QVERIFY2(waitFor(output, POLLHUP), qPrintable(u"round %1"_s.arg(round)));
            OrphanReaper::reap();
        }
    }

    void aScanFindsAProcessWhoseParentIsDying()
    {
        for (int round = 0; round < kRounds; ++round) {
            ChildProcess parent;
            QVERIFY(parent.start(checkSpec(u"sleep 60 & echo; wait"_s)));
            const Descriptor output(parent.takeOutput());
            QVERIFY(waitFor(output, POLLIN));
            const pid_t orphan = childrenOf(parent.sessionId()).at(0);
            ::kill(parent.sessionId(), SIGKILL);
            QVERIFY2(readDescendants().contains(orphan), qPrintable(u"round %1"_s.arg(round)));
            parent.signalGroup(SIGKILL);
            OrphanReaper::reap();
        }
    }
};

QTEST_GUILESS_MAIN(TestCheckProcesses)
#include "tst_check_processes.moc"
