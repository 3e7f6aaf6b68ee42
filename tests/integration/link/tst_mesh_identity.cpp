#include "support/mesh_machine.h"
#include "support/tcp_proxy.h"

#include <QTest>

/// Is a machine ever taken for another: itself, a twin, a copy, a stranger behind a wrong address?
using namespace clustd;
using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;

class TestMeshIdentity : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void connectionToItselfIsRefused();
    void twinWithOurIdIsAnAlarmOnBothSides();
    void secondIncarnationWhileTheFirstAnswersIsRefused();
    void sameIncarnationFromAnotherAddressIsAnAlarm_data();
    void sameIncarnationFromAnotherAddressIsAnAlarm();
    void changedAddressIsNoAlarm();
    void oneMachineAtTwoAddressesLeavesTheRosterIncomplete();
    void otherIdThanConfiguredLeavesTheRosterIncomplete();
    void renamedMachineThatConnectsFirstEndsTheMismatch();
    void otherRoleThanConfiguredLeavesTheRosterIncomplete();
    void machineOutsideTheFileIsLinkedButNotOnTheRoster();
    void strangersFindRoomUpToALimitAndMembersAlways();
    void addressOfAnotherMachineIsNotClaimedFromElsewhere();
    void contradictionThatEndsClearsItsAlarm();
};

void TestMeshIdentity::connectionToItselfIsRefused()
{
    MeshMachine a("n1");
    QCOMPARE(a.listen(), QString());
    a.knows(a.port());
    a.mesh->start();
    QTRY_VERIFY(a.refusedFor("self"));
    QTRY_VERIFY(a.wasRefusedFor("self"));
    QVERIFY(a.hasAlarm("own-id"));
    QVERIFY(!a.hasAlarm("duplicate-id"));
    QVERIFY(!a.mesh->roster().complete);
    QVERIFY(a.ups.empty());
}

void TestMeshIdentity::twinWithOurIdIsAnAlarmOnBothSides()
{
    MeshMachine a("n1", 1), twin("n1", 2);
    QCOMPARE(a.listen(), QString());
    QCOMPARE(twin.listen(), QString());
    twin.knows(a.port());
    twin.mesh->start();
    QTRY_VERIFY(a.refusedFor("self"));
    QTRY_VERIFY(a.hasAlarm("duplicate-id"));
    QTRY_VERIFY(twin.hasAlarm("own-id"));
    QVERIFY(a.ups.empty() && twin.ups.empty());
    QVERIFY(!twin.mesh->roster().complete);
}

void TestMeshIdentity::secondIncarnationWhileTheFirstAnswersIsRefused()
{
    MeshMachine a("n1"), first("n2", 1), second("n2", 2);
    // The first incarnation has about one heartbeat interval to answer, even on a busy host.
    a.config.heartbeat = std::chrono::seconds(1);
    QCOMPARE(a.listen(), QString());
    QCOMPARE(first.listen(), QString());
    QCOMPARE(second.listen(), QString());
    first.knows(a.port());
    first.mesh->start();
    QTRY_VERIFY(a.isUp(first) && first.isUp(a));
    second.knows(a.port());
    second.mesh->start();
    QTRY_VERIFY(a.refusedFor("duplicate-id"));
    QTRY_VERIFY(second.wasRefusedFor("duplicate-id"));
    QVERIFY(a.hasAlarm("duplicate-id"));
    QCOMPARE(a.ups.size(), 1U);
    QVERIFY(a.downs.empty());
    QVERIFY(second.ups.empty());
    QCOMPARE(second.mesh->peers().at(0).state, mesh::LinkState::Refused);
}

void TestMeshIdentity::sameIncarnationFromAnotherAddressIsAnAlarm_data()
{
    QTest::addColumn<QByteArray>("id");
    QTest::addColumn<int>("idleMs");
    QTest::newRow("the new link is closed") << QByteArray("n1") << 0;
    QTest::newRow("the idle link is closed") << QByteArray("n1") << 2100;
    QTest::newRow("both links stay") << QByteArray("n3") << 0;
}

void TestMeshIdentity::sameIncarnationFromAnotherAddressIsAnAlarm()
{
    QFETCH(QByteArray, id);
    QFETCH(int, idleMs);
    MeshMachine a(id.constData()), original("n2", 9), copy("n2", 9);
    a.config.heartbeat = original.config.heartbeat = std::chrono::seconds(1);
    a.config.bindAddress = QHostAddress::Any;
    QCOMPARE(a.listen(), QString());
    QCOMPARE(original.listen(), QString());
    QCOMPARE(copy.listen(), QString());
    original.knows(a.port());
    original.mesh->start();
    QTRY_VERIFY(a.isUp(original));
    TcpProxy elsewhere(a.port());
    elsewhere.setSource(QHostAddress(u"127.0.0.9"_s));
    a.clock.ahead = std::chrono::milliseconds(idleMs);
    copy.knows(elsewhere.port());
    copy.mesh->start();
    QTRY_VERIFY(a.hasAlarm("cloned-machine"));
}

void TestMeshIdentity::changedAddressIsNoAlarm()
{
    MeshMachine a("n1"), home("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(home.listen(), QString());
    TcpProxy router(a.port());
    home.knows(router.port());
    home.mesh->start();
    QTRY_VERIFY(a.isUp(home) && home.isUp(a));
    for (const QString &address : {u"127.0.0.9"_s, u"127.0.0.1"_s}) {
        const std::size_t upCount = home.ups.size();
        router.setSource(QHostAddress(address));
        router.cut();
        QTRY_VERIFY(home.ups.size() > upCount && a.isUp(home));
    }
    QVERIFY(!a.hasAlarm("cloned-machine"));
}

void TestMeshIdentity::oneMachineAtTwoAddressesLeavesTheRosterIncomplete()
{
    MeshMachine a("n1"), b("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    TcpProxy misdirected(b.port());
    a.knows(b.port());
    a.knows(misdirected.port());
    a.mesh->start();
    QTRY_VERIFY(a.alarms.contains(u"duplicate-entry n2"_s));
    QVERIFY(!a.mesh->roster().complete);
    QVERIFY(a.isUp(b));
}

void TestMeshIdentity::otherIdThanConfiguredLeavesTheRosterIncomplete()
{
    MeshMachine a("n1"), b("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    a.knows(b.port(), "n3");
    QVERIFY(a.mesh->roster().complete);
    a.mesh->start();
    QTRY_VERIFY(a.alarms.contains(u"id-mismatch n3"_s));
    QVERIFY(!a.mesh->roster().complete);
}

void TestMeshIdentity::renamedMachineThatConnectsFirstEndsTheMismatch()
{
    MeshMachine a("n1"), renamed("n3");
    auto before = std::make_unique<MeshMachine>("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(before->listen(), QString());
    QCOMPARE(renamed.listen(), QString());
    TcpProxy address(before->port());
    a.knows(address.port(), "n3");
    a.mesh->start();
    QTRY_VERIFY(a.alarms.contains(u"id-mismatch n3"_s));
    before.reset();
    renamed.knows(a.port());
    renamed.mesh->start();
    QTRY_VERIFY(a.isUp(renamed));
    address.setTarget(renamed.port());
    QTRY_VERIFY_WITH_TIMEOUT(a.mesh->roster().complete, 20000);
    QVERIFY(!a.alarms.contains(u"id-mismatch n3"_s));
}

void TestMeshIdentity::otherRoleThanConfiguredLeavesTheRosterIncomplete()
{
    MeshMachine a("n1"), b("n2");
    b.config.role = election::MachineRole::Witness;
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    a.knows(b.port());
    a.mesh->start();
    QTRY_VERIFY(a.alarms.contains(u"role-mismatch n2"_s));
    QVERIFY(!a.mesh->roster().complete);
}

void TestMeshIdentity::machineOutsideTheFileIsLinkedButNotOnTheRoster()
{
    MeshMachine a("n1"), newcomer("n9");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(newcomer.listen(), QString());
    newcomer.knows(a.port());
    newcomer.mesh->start();
    QTRY_VERIFY(a.isUp(newcomer));
    QVERIFY(a.mesh->roster().complete);
    QVERIFY(a.mesh->roster().machines.empty());
    QCOMPARE(a.viewOf(newcomer).state, mesh::LinkState::Up);
}

void TestMeshIdentity::strangersFindRoomUpToALimitAndMembersAlways()
{
    MeshMachine a("n1"), member("n2");
    QCOMPARE(a.listen(), QString());
    a.mesh->setMembership([](const NodeId &id) { return id == NodeId{"n2"}; });
    std::vector<std::unique_ptr<MeshMachine>> strangers;
    for (int i = 0; i < 20; ++i) {
        strangers.push_back(std::make_unique<MeshMachine>(("x" + std::to_string(i)).c_str(), 1));
        QCOMPARE(strangers.back()->listen(), QString());
        strangers.back()->knows(a.port());
        strangers.back()->mesh->start();
    }
    QTRY_COMPARE(a.ups.size(), 16U);
    QTRY_VERIFY(a.refusedFor("busy"));
    QCOMPARE(member.listen(), QString());
    member.knows(a.port());
    member.mesh->start();
    QTRY_VERIFY(a.isUp(member));
    QCOMPARE(a.ups.size(), 17U);
}

/// Else a stranger could take the place of a machine of the file that is down.
void TestMeshIdentity::addressOfAnotherMachineIsNotClaimedFromElsewhere()
{
    MeshMachine a("n1"), stranger("x1");
    const QUrl absent(u"ws://127.0.0.7:9"_s);
    QCOMPARE(a.listen(), QString());
    QCOMPARE(stranger.listen(), QString());
    a.config.machines.push_back({absent, std::nullopt, election::MachineRole::Voter});
    a.mesh->reconfigure(a.config);
    stranger.config.remoteAddress = absent;
    stranger.knows(a.port());
    stranger.mesh->start();
    QTRY_VERIFY(a.isUp(stranger));
    QVERIFY(!a.mesh->roster().machines.at(0).id);
    QVERIFY(!a.mesh->roster().complete);
}

void TestMeshIdentity::contradictionThatEndsClearsItsAlarm()
{
    MeshMachine a("n1"), b("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    a.knows(b.port(), nullptr, election::MachineRole::Witness);
    a.mesh->start();
    QTRY_VERIFY(a.alarms.contains(u"role-mismatch n2"_s));
    // The file is put right and reloaded.
    const int changes = a.rosterChanges;
    a.config.machines[0].role = election::MachineRole::Voter;
    a.mesh->reconfigure(a.config);
    QVERIFY(a.alarms.isEmpty());
    QVERIFY(a.mesh->roster().complete);
    QVERIFY(a.rosterChanges > changes);
    QVERIFY(a.isUp(b));
}

QTEST_GUILESS_MAIN(TestMeshIdentity)
#include "tst_mesh_identity.moc"
