// Do jobs and name lookups go on after the system has refused a thread?

#include "support/refused_threads.h"
#include "util/host_lookup.h"
#include "util/threads.h"

#include <QTest>
#include <QThread>

#include <atomic>

#include <sys/resource.h>

namespace clustd {

using namespace Qt::Literals::StringLiterals;

class TestThreads : public QObject
{
    Q_OBJECT

    static QList<QHostAddress> addressesOf(const QString &name, LastAddresses fallback)
    {
        QEventLoop loop;
        QList<QHostAddress> addresses;
        lookUpHost(name, fallback, &loop, [&](const QHostInfo &host) {
            addresses = host.addresses();
            loop.quit();
        });
        loop.exec();
        return addresses;
    }

private Q_SLOTS:
    void refusedThreadsStartLater()
    {
        std::atomic<int> digits = 0;
        std::atomic<bool> hasRun = false;
        const std::unique_ptr<QThread> thread(QThread::create([&] { hasRun = true; }));
        ThreadPool pool;
        {
            const test::RefusedThreads refused;
            startThread(*thread);
            for (const int digit : {1, 2, 3})
                pool.start([&digits, digit] { digits = digits * 10 + digit; });
            QVERIFY(pool.waitForDone() && thread->wait());
            QVERIFY(digits == 0 && !hasRun);
        }
        QTRY_VERIFY(digits == 123 && hasRun);
        QVERIFY(thread->wait());
        pool.start([&digits] { digits = 0; });
        QVERIFY(pool.waitForDone() && digits == 0);
    }

    void aJobNeedsNoDescriptor()
    {
        rlimit limit{};
        QCOMPARE(getrlimit(RLIMIT_NOFILE, &limit), 0);
        const rlimit none{0, limit.rlim_max};
        QCOMPARE(setrlimit(RLIMIT_NOFILE, &none), 0);
        std::atomic<bool> hasRun = false;
        ThreadPool().start([&hasRun] { hasRun = true; });
        QCOMPARE(setrlimit(RLIMIT_NOFILE, &limit), 0);
        QVERIFY(hasRun);
    }

    void aLookupWithoutAThreadUsesTheLastAddresses()
    {
        const QString name = u"localhost"_s;
        restoreLastAddresses(name, u"127.0.0.9"_s);
        {
            const test::RefusedThreads refused;
            QCOMPARE(addressesOf(name, LastAddresses::WithoutThread),
                QList{QHostAddress(u"127.0.0.9"_s)});
        }
        QTRY_VERIFY(lastAddressesOf(name).contains(u"127.0.0.1"));
    }

    void onlyAVerifyingCallerGetsOldAddressesAfterAFailure()
    {
        const QString name = u"no..name"_s; // It is refused without a query.
        QVERIFY(addressesOf(name, LastAddresses::WithoutAnswer).isEmpty());
        restoreLastAddresses(name, u"127.0.0.9 ::1 damaged"_s);
        QCOMPARE(addressesOf(name, LastAddresses::WithoutAnswer).size(), 2);
        QVERIFY(addressesOf(name, LastAddresses::WithoutThread).isEmpty());
        QCOMPARE(lastAddressesOf(name), u"127.0.0.9 ::1"_s);
    }
};

} // namespace clustd

QTEST_GUILESS_MAIN(clustd::TestThreads)
#include "tst_threads.moc"
