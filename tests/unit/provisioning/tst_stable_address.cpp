// Do init and join record a stable IPv6 address on a host that prefers temporary ones? The test
// uses a network namespace of its own, and needs root.

#include "provisioning/neighbours.h"

#include <QProcess>
#include <QTest>
#include <QUdpSocket>

#include <sched.h>

using namespace clustd::provisioning;
using namespace Qt::Literals::StringLiterals;

class TestStableAddress : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aTemporarySourceIsReplaced()
    {
        if (::unshare(CLONE_NEWNET) != 0)
            QSKIP("needs root");
        const QString setUp
            = u"ip link add x type veth peer name y\n"
              u"cd /proc/sys/net/ipv6/conf/x; echo 2 >use_tempaddr; echo 0 >accept_dad\n"
              u"ip link set x up; ip link set y up\n"
              u"ip address add 2001:db8::1/64 dev x mngtmpaddr valid_lft 900 preferred_lft 900\n"
              u"ip address add 2001:db8::100/64 dev x"_s;
        QCOMPARE(QProcess::execute(u"sh"_s, {u"-ec"_s, setUp}), 0);
        const QUrl other(u"ws://[2001:db8::2]:3001"_s);
        const auto isSourceTemporary = [&other] {
            QUdpSocket socket;
            socket.connectToHost(other.host(), 3001);
            return socket.waitForConnected() && socket.localAddress().isGlobal()
                && !socket.localAddress().isInSubnet(QHostAddress(other.host()), 112);
        };
        QTRY_VERIFY(isSourceTemporary());
        QCOMPARE(addressTowards(other).value(), u"2001:db8::1"_s);
        for (const QString &address : {u"2001:db8::100"_s, other.host()})
            QCOMPARE(stableAddressFor(QHostAddress(address)).toString(), address);
    }
};

QTEST_GUILESS_MAIN(TestStableAddress)
#include "tst_stable_address.moc"
