// What is read of processes that end at that very moment?

#include "process_tree.h"
#include "util/process_stat.h"

#include <QTest>

#include <atomic>
#include <thread>

#include <sys/wait.h>
#include <unistd.h>

using namespace clustd::daemon;

class TestProcessTree : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void namesAndChildren()
    {
        const pid_t child = ::fork();
        if (child == 0) {
            ::pause();
            ::_exit(0);
        }
        const std::vector<pid_t> children = clustd::childrenOf(::getpid());
        const std::string name = nameOf(child);
        killTree(child);
        ::waitpid(child, nullptr, 0);
        QVERIFY(std::find(children.begin(), children.end(), child) != children.end());
        QCOMPARE(name, std::string("tst_process_tre"));
        QCOMPARE(nameOf(child), std::string());
        QVERIFY(clustd::childrenOf(child).empty());
    }

    /// Between opening and reading: 'clustd upgrade' aborted now and then.
    void whoEndsMeanwhileHasNoName()
    {
        constexpr int kProcesses = 1000;
        std::atomic<pid_t> watched = 0;
        std::atomic<bool> isOver = false;
        std::thread reader([&] {
            while (!isOver) {
                (void)nameOf(watched);
                (void)clustd::childrenOf(watched);
                (void)isStopped(watched);
            }
        });
        for (int i = 0; i < kProcesses; ++i) {
            const pid_t child = ::fork();
            if (child == 0)
                ::_exit(0);
            watched = child;
            ::waitpid(child, nullptr, 0);
        }
        isOver = true;
        reader.join();
    }
};

QTEST_APPLESS_MAIN(TestProcessTree)
#include "tst_process_tree.moc"
