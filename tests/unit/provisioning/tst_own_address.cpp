// Does a joining machine record only an address that leads to it? The probes of addresses outside
// loopback are scripted, so nothing is sent there.

#include "provisioning/own_address.h"
#include "provisioning/round_trips.h"

#include <QTcpServer>
#include <QTest>

#include <chrono>

using namespace clustd;
using namespace clustd::provisioning;
using namespace Qt::Literals::StringLiterals;

class TestOwnAddress : public QObject
{
    Q_OBJECT

    const QUrl m_local{u"ws://127.0.0.1:3001"_s};
    const QUrl m_public{u"ws://203.0.113.2:3001"_s};
    const QUrl m_other{u"ws://203.0.113.9:3001"_s};

    [[nodiscard]] static AddressProbes scripted(
        const QUrl &seen, ProbeResult fromInviter, ProbeResult fromHere = ProbeResult::NoAnswer)
    {
        return {QHostAddress(seen.host()), [=] { return fromInviter; }, [=] { return fromHere; }};
    }

private Q_SLOTS:
    void nothingIsProbedWithoutNat()
    {
        for (const QHostAddress &seen : {QHostAddress(), QHostAddress(m_local.host())}) {
            QCOMPARE(chooseJoinAddress(m_local, false, {seen, {}, {}}).value(), m_local);
            QCOMPARE(verifyJoinAddress(m_local, false, {seen, {}, {}}).value(), QString());
        }
    }

    void theSeenAddressIsUsedIfItLeadsBack()
    {
        const AddressProbes probes = scripted(m_public, ProbeResult::ThisMachine);
        QCOMPARE(chooseJoinAddress(m_local, false, probes).value(), m_public);
        QVERIFY(verifyJoinAddress(m_public, false, probes).value().contains(u"not a local"));
        QVERIFY(verifyJoinAddress(m_local, false, probes).value().startsWith(u"warning"));
    }

    void onlyAWitnessJoinsWithoutAWayBack()
    {
        for (const ProbeResult result :
            {ProbeResult::NoAnswer, ProbeResult::AnotherMachine, ProbeResult::Accepted}) {
            const AddressProbes probes = scripted(m_public, result);
            QCOMPARE(chooseJoinAddress(m_local, true, probes).value(), m_local);
            const Result<QUrl> voter = chooseJoinAddress(m_local, false, probes);
            QVERIFY(!voter && voter.error().remedy.contains(u"--address 203.0.113.2"));
        }
        QVERIFY(verifyJoinAddress(m_public, true, scripted(m_public, ProbeResult::NoAnswer)));
        QVERIFY(!verifyJoinAddress(m_public, false, scripted(m_public, ProbeResult::NoAnswer)));
        QVERIFY(
            !verifyJoinAddress(m_public, true, scripted(m_public, ProbeResult::AnotherMachine)));
    }

    void theInviterVouchesOnlyForTheAddressThatItSees()
    {
        const ProbeResult here = ProbeResult::ThisMachine;
        for (const QUrl &seen : {m_public, QUrl()}) {
            QVERIFY(!verifyJoinAddress(m_other, false, scripted(seen, here)));
            QVERIFY(verifyJoinAddress(m_other, false, scripted(seen, here, here)));
        }
    }

    void anOpenPortElsewhereIsNotThisMachine()
    {
        QTcpServer other;
        QVERIFY(other.listen(QHostAddress::LocalHost));
        const QUrl uri(u"ws://127.0.0.1:%1"_s.arg(other.serverPort()));
        QCOMPARE(probeFromHere(uri, 0), ProbeResult::AnotherMachine);
        QCOMPARE(probeFromHere(uri, other.serverPort()), ProbeResult::Accepted);
    }

    void onlyMachinesAboveTheLimitAreSlow()
    {
        QTcpServer member;
        QVERIFY(member.listen(QHostAddress::LocalHost));
        const QList<QUrl> uris{QUrl(u"ws://127.0.0.1:%1"_s.arg(member.serverPort()))};
        QCOMPARE(findSlowMachines(uris, Duration::zero()).keys(), uris);
        QVERIFY(findSlowMachines(uris, std::chrono::hours(1)).isEmpty());
    }
};

QTEST_GUILESS_MAIN(TestOwnAddress)
#include "tst_own_address.moc"
