// Does a descriptor that is sent over a socket refer to the same open file?

#include "guard/passed_descriptor.h"
#include "guard/plan_file.h"
#include "guard_fixtures.h"

#include <fcntl.h>

using namespace clustd;
using namespace clustd::guard;
using namespace clustd::test;
using namespace std::chrono_literals;

class TestPassedDescriptor : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void theReceiverKeepsTheLockOfTheSender()
    {
        const ScratchDirectory directory;
        const SocketPair sockets(SOCK_STREAM);
        PlanFile plans;
        QVERIFY(plans.open(directory.path(), 0s));
        QVERIFY(passDescriptor(sockets.sender.get(), plans.descriptor()));
        plans.close();
        Descriptor received;
        QVERIFY(receiveWords(sockets.receiver.get(), received) > 0);
        QCOMPARE(fcntl(received.get(), F_GETFD), FD_CLOEXEC);
        QVERIFY(!plans.open(directory.path(), 0s));
        received.reset();
        QVERIFY(plans.open(directory.path(), 0s));
    }

    void plainBytesCarryNoDescriptor()
    {
        const SocketPair sockets(SOCK_STREAM);
        QCOMPARE(send(sockets.sender.get(), "a", 1, 0), 1);
        Descriptor received;
        QCOMPARE(receiveWords(sockets.receiver.get(), received), 1);
        QVERIFY(!received.isOpen());
    }

    void sendingToAClosedSocketFailsWithoutASignal()
    {
        SocketPair sockets(SOCK_STREAM);
        sockets.receiver.reset();
        QVERIFY(!passDescriptor(sockets.sender.get(), sockets.sender.get()));
    }
};

QTEST_GUILESS_MAIN(TestPassedDescriptor)
#include "tst_passed_descriptor.moc"
