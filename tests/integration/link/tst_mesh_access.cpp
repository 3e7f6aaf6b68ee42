#include "support/hand_client.h"
#include "support/mesh_machine.h"

#include <QDateTime>
#include <QTest>

/// Who gets in, who is told why not, and does either side learn the reason?
using namespace clustd;
using namespace clustd::test;
using crypto::PeerRole;
using namespace Qt::Literals::StringLiterals;

class TestMeshAccess : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void otherSecretIsAnUnknownKeyOnBothSides();
    void otherClusterIsRefusedOnBothSides();
    void revokedNameIsRefused();
    void eachTokenIsRevokedByItself();
    void aTokenEndsByItself();
    void aWrongTokenIsNoAlarm_data();
    void aWrongTokenIsNoAlarm();
    void revokedMachineIsRefused();
    void previousSecretIsAcceptedWithAnAlarm();
    void previousSecretIsTriedOnceAfterTheCurrent();
    void aNewSecretIsBroughtRoundWithoutLosingALink();
    void aTokenOfAPreviousSecretIsNamed();
    void aJoinerWithAPreviousSecretIsRefused();
    void reloadClosesLinksOfADroppedKey();
    void reloadClosesARevokedClient();
    void observerIsAdmittedAndAnswered();
    void wrongRolesKeyIsNotAuthentic();
    void fifthClientOfOneNameReplacesAnIdleOne();
    void clientMayNotSpeakInTheElection();
    void clientMessageOverItsLimitIsTooBig();

private:
    static std::unique_ptr<HandClient> client(const MeshMachine &machine, PeerRole role,
        const std::string &name, HandClient::StopAfter stop = HandClient::StopAfter::Nothing)
    {
        return std::make_unique<HandClient>(MeshMachine::uriOf(machine.port()), role, name,
            credentialsOf(kSecret, role, name), stop);
    }
};

void TestMeshAccess::otherSecretIsAnUnknownKeyOnBothSides()
{
    MeshMachine a("n1"), b("n2");
    b.config.secrets = {kOtherSecret};
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    a.knows(b.port());
    b.knows(a.port());
    a.mesh->start();
    b.mesh->start();
    QTRY_VERIFY(a.refusedFor("unknown-key") && b.refusedFor("unknown-key"));
    QTRY_VERIFY(a.wasRefusedFor("unknown-key") && b.wasRefusedFor("unknown-key"));
    QVERIFY(a.hasAlarm("unknown-key") && b.hasAlarm("unknown-key"));
    QCOMPARE(a.mesh->peers().at(0).state, mesh::LinkState::Refused);
    QCOMPARE(a.mesh->peers().at(0).detail,
        u"unknown-key, says the other side: the two sides hold different secrets"_s);
    QVERIFY(a.ups.empty() && b.ups.empty());
}

void TestMeshAccess::otherClusterIsRefusedOnBothSides()
{
    MeshMachine a("n1"), b("n2");
    b.config.clusterName = "other";
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    a.knows(b.port());
    b.knows(a.port());
    a.mesh->start();
    b.mesh->start();
    QTRY_VERIFY(a.refusedFor("wrong-cluster") && b.refusedFor("wrong-cluster"));
    QTRY_VERIFY(a.hasAlarm("wrong-cluster") && b.hasAlarm("wrong-cluster"));
    QVERIFY(a.ups.empty() && b.ups.empty());
}

void TestMeshAccess::revokedNameIsRefused()
{
    MeshMachine a("n1");
    a.config.revoked = {"observer/alice"};
    QCOMPARE(a.listen(), QString());
    const auto alice = client(a, PeerRole::Observer, "alice");
    QTRY_VERIFY(alice->isClosed());
    QCOMPARE(alice->closedWith(), u"revoked"_s);
    QTRY_VERIFY(a.refusedFor("revoked"));
    // The name alone is revoked, in that role alone.
    const auto admin = client(a, PeerRole::Admin, "alice");
    QTRY_VERIFY(admin->hasSession());
}

void TestMeshAccess::eachTokenIsRevokedByItself()
{
    MeshMachine a("n1");
    QCOMPARE(a.listen(), QString());
    const auto isLetIn = [&](const std::string &name) {
        const auto alice = client(a, PeerRole::Observer, name);
        return QTest::qWaitFor([&] { return alice->hasSession() || alice->isClosed(); })
            && alice->hasSession();
    };
    a.config.revoked = {"observer/alice+aaaaaaaa"};
    a.mesh->reconfigure(a.config);
    QVERIFY(!isLetIn("alice+aaaaaaaa"));
    QVERIFY(isLetIn("alice+bbbbbbbb"));
    QVERIFY(isLetIn("alice"));
    a.config.revoked.push_back("observer/alice");
    a.mesh->reconfigure(a.config);
    QVERIFY(!isLetIn("alice+bbbbbbbb"));
    QVERIFY(!isLetIn("alice"));
    // Made while that entry stood there.
    QVERIFY(isLetIn("alice+cccccccc+r"));
    a.config.revoked.push_back("observer/alice+cccccccc");
    a.mesh->reconfigure(a.config);
    QVERIFY(!isLetIn("alice+cccccccc+r"));
    a.config.revoked = {"observer/alice+*"};
    a.mesh->reconfigure(a.config);
    QVERIFY(isLetIn("alice-2+dddddddd"));
    QVERIFY(!isLetIn("alice+dddddddd+r"));
    QVERIFY(!isLetIn("alice+dddddddd"));
}

void TestMeshAccess::aTokenEndsByItself()
{
    MeshMachine a("n1");
    QCOMPARE(a.listen(), QString());
    const auto nameUntil = [](qint64 seconds) {
        return "alice+aaaaaaaa+u" + std::to_string(QDateTime::currentSecsSinceEpoch() + seconds);
    };
    const auto past = client(a, PeerRole::Observer, nameUntil(-1));
    QTRY_VERIFY(past->isClosed());
    QCOMPARE(past->closedWith(), u"expired"_s);
    const auto day = client(a, PeerRole::Observer, nameUntil(24 * 3600));
    QTRY_VERIFY(day->hasSession());
    day->sendReady();
    QTRY_COMPARE(a.clientUps.size(), 1U);
    QCOMPARE(a.clientUps[0].name, u"alice"_s);
    // One that stands ends with its token.
    const auto moment = client(a, PeerRole::Observer, nameUntil(3));
    QTRY_VERIFY(moment->hasSession());
    moment->sendReady();
    QTRY_VERIFY_WITH_TIMEOUT(moment->isClosed(), 20000);
    QCOMPARE(moment->closedWith(), u"expired"_s);
    QVERIFY(!day->isClosed());
}

void TestMeshAccess::aWrongTokenIsNoAlarm_data()
{
    QTest::addColumn<std::string>("name");
    QTest::addColumn<QByteArray>("secret");
    QTest::addColumn<QString>("reason");
    QTest::newRow("of another secret") << std::string("alice") << kOtherSecret << u"unknown-key"_s;
    QTest::newRow("revoked") << std::string("eve") << kSecret << u"revoked"_s;
    QTest::newRow("ended") << std::string("alice+aaaaaaaa+u1") << kSecret << u"expired"_s;
}

/// Even from the address of a machine: whoever sits there may have a wrong token.
void TestMeshAccess::aWrongTokenIsNoAlarm()
{
    QFETCH(std::string, name);
    QFETCH(QByteArray, secret);
    QFETCH(QString, reason);
    MeshMachine a("n1"), b("n2");
    a.config.revoked = {"observer/eve"};
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    a.knows(b.port());
    HandClient wrong(MeshMachine::uriOf(a.port()), PeerRole::Observer, name,
        credentialsOf(secret, PeerRole::Observer, name));
    QTRY_VERIFY(wrong.isClosed());
    QCOMPARE(wrong.closedWith(), reason);
    QTRY_VERIFY(a.refusals.contains(reason));
    QVERIFY(a.everAlarmed.isEmpty());
}

void TestMeshAccess::revokedMachineIsRefused()
{
    MeshMachine a("n1"), b("n2"), c("n3");
    a.config.revoked = {"node/n2"};
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    QCOMPARE(c.listen(), QString());
    b.knows(a.port());
    c.knows(a.port());
    b.mesh->start();
    c.mesh->start();
    QTRY_VERIFY(a.refusedFor("revoked"));
    QTRY_VERIFY(b.wasRefusedFor("revoked"));
    QTRY_VERIFY(a.isUp(c) && c.isUp(a));
    QVERIFY(!a.isUp(b) && !b.isUp(a));
    QVERIFY(b.hasAlarm("revoked"));
}

void TestMeshAccess::previousSecretIsAcceptedWithAnAlarm()
{
    MeshMachine a("n1"), b("n2");
    a.config.secrets = {kOtherSecret, kSecret};
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    b.knows(a.port());
    b.mesh->start();
    QTRY_VERIFY(a.isUp(b));
    QVERIFY(a.alarms.contains(u"old-secret n2"_s));
    QVERIFY(a.viewOf(b).usesPreviousSecret);
    b.mesh->shutdown({});
    QTRY_VERIFY(a.alarms.isEmpty());
}

void TestMeshAccess::previousSecretIsTriedOnceAfterTheCurrent()
{
    MeshMachine a("n1"), b("n2");
    a.config.secrets = {kOtherSecret, kSecret};
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    a.knows(b.port());
    a.mesh->start();
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));
    QVERIFY(b.refusedFor("unknown-key"));
    QVERIFY(a.viewOf(b).usesPreviousSecret);
    QVERIFY(!b.viewOf(a).usesPreviousSecret);
}

void TestMeshAccess::aNewSecretIsBroughtRoundWithoutLosingALink()
{
    MeshMachine a("n1"), b("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    a.knows(b.port());
    b.knows(a.port());
    a.mesh->start();
    b.mesh->start();
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));

    a.config.secrets = {kOtherSecret, kSecret};
    a.mesh->reconfigure(a.config);
    QVERIFY(a.alarms.contains(u"old-secret n2"_s));
    QVERIFY(a.viewOf(b).usesPreviousSecret);
    QTRY_VERIFY(b.refusedFor("unknown-key"));
    QVERIFY(!b.alarms.contains(u"old-secret n1"_s));

    b.config.secrets = {kOtherSecret, kSecret};
    b.mesh->reconfigure(b.config);
    QVERIFY(b.alarms.contains(u"old-secret n1"_s));
    QTRY_VERIFY(!a.alarms.contains(u"old-secret n2"_s) && !b.alarms.contains(u"old-secret n1"_s));

    a.config.secrets = {kOtherSecret};
    a.mesh->reconfigure(a.config);
    b.config.secrets = {kOtherSecret};
    b.mesh->reconfigure(b.config);
    QVERIFY(a.isUp(b) && b.isUp(a));
    QVERIFY(a.mesh->send({NodeId{"n2"}, {}}, heartbeat(1)));
    QTRY_COMPARE(b.heartbeatsInOrder(), 1U);
    QVERIFY(a.downs.empty() && b.downs.empty());
    QVERIFY(isSeen([&] { return a.viewOf(b).state == mesh::LinkState::Up; }));
}

void TestMeshAccess::aTokenOfAPreviousSecretIsNamed()
{
    MeshMachine a("n1");
    QCOMPARE(a.listen(), QString());
    const auto alice = client(a, PeerRole::Observer, "alice");
    QTRY_VERIFY(alice->hasSession());
    alice->sendReady();
    QTRY_COMPARE(a.clientUps.size(), 1U);
    QVERIFY(a.alarms.isEmpty());
    a.config.secrets = {kOtherSecret, kSecret};
    a.mesh->reconfigure(a.config);
    QCOMPARE(a.alarms, QStringList{u"old-secret observer/alice"_s});
    alice->sendContent(wire::Bye{u"bye"_s});
    QTRY_VERIFY(a.alarms.isEmpty());
}

/// It would get the configuration, which contains the current secret.
void TestMeshAccess::aJoinerWithAPreviousSecretIsRefused()
{
    MeshMachine a("n1");
    a.config.secrets = {kSecret, kOtherSecret};
    QCOMPARE(a.listen(), QString());
    a.mesh->setInvitations([](const std::string &name) { return name == "invited"; });
    HandClient previous(MeshMachine::uriOf(a.port()), PeerRole::Joiner, "invited",
        credentialsOf(kOtherSecret, PeerRole::Joiner, "invited"));
    QTRY_VERIFY(previous.isClosed());
    QCOMPARE(previous.closedWith(), u"expired"_s);
    const auto current = client(a, PeerRole::Joiner, "invited");
    QTRY_VERIFY(current->hasSession());
    current->sendReady();
    QTRY_COMPARE(a.clientUps.size(), 1U);

    // An open connection ends when its secret becomes a previous one.
    a.config.secrets = {kOtherSecret, kSecret};
    a.mesh->reconfigure(a.config);
    QTRY_VERIFY(current->isClosed());
}

void TestMeshAccess::reloadClosesLinksOfADroppedKey()
{
    MeshMachine a("n1"), b("n2");
    a.config.secrets = {kOtherSecret, kSecret};
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    b.knows(a.port());
    b.mesh->start();
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));
    a.config.secrets = {kOtherSecret};
    a.mesh->reconfigure(a.config);
    QTRY_COMPARE(b.downs.size(), 1U);
    QVERIFY2(b.downReasons[0].startsWith(u"revoked, says the other side"_s),
        qPrintable(b.downReasons[0]));
    QTRY_VERIFY(b.wasRefusedFor("unknown-key"));
    QTRY_VERIFY(!a.isUp(b));
}

void TestMeshAccess::reloadClosesARevokedClient()
{
    MeshMachine a("n1");
    QCOMPARE(a.listen(), QString());
    const auto alice = client(a, PeerRole::Admin, "alice");
    QTRY_VERIFY(alice->hasSession());
    alice->sendReady();
    QTRY_COMPARE(a.clientUps.size(), 1U);
    a.config.revoked = {"admin/alice"};
    a.mesh->reconfigure(a.config);
    QTRY_VERIFY(alice->isClosed());
    QTRY_COMPARE(a.clientDowns, 1);
    QVERIFY(a.mesh->clients().empty());
}

void TestMeshAccess::observerIsAdmittedAndAnswered()
{
    MeshMachine a("n1");
    QCOMPARE(a.listen(), QString());
    const auto alice = client(a, PeerRole::Observer, "alice");
    QTRY_VERIFY(alice->hasSession());
    alice->sendReady();
    QTRY_COMPARE(a.clientUps.size(), 1U);
    QCOMPARE(a.clientUps[0].role, PeerRole::Observer);
    QCOMPARE(a.clientUps[0].name, u"alice"_s);
    alice->sendContent(wire::Request{1, u"get_master"_s, {}, {}});
    QTRY_COMPARE(a.clientContents.size(), 1U);
    QCOMPARE(std::get<wire::Request>(a.clientContents[0]).method, u"get_master"_s);
    wire::Response response;
    response.id = 1;
    response.data = {{u"term"_s, 7}};
    QVERIFY(a.mesh->sendToClient(a.clientUps[0].id, response));
    alice->sendContent(wire::Ping{5, 9});
    QTRY_COMPARE(alice->received().size(), 3U);
    QCOMPARE(std::get<wire::Response>(alice->received()[1]).data.value(u"term"_s).toInteger(), 7);
    QCOMPARE(std::get<wire::Pong>(alice->received()[2]).t1, 9U);
    alice->sendContent(wire::Bye{u"bye"_s});
    QTRY_VERIFY(alice->isClosed());
    QTRY_COMPARE(a.clientDowns, 1);
}

void TestMeshAccess::wrongRolesKeyIsNotAuthentic()
{
    MeshMachine a("n1");
    QCOMPARE(a.listen(), QString());
    // An observer's token that says it is an admin's, and a client's that says it is a machine's.
    auto asAdmin = credentialsOf(kSecret, PeerRole::Observer, "alice");
    asAdmin.role = PeerRole::Admin;
    HandClient admin(MeshMachine::uriOf(a.port()), PeerRole::Admin, "alice", std::move(asAdmin));
    QTRY_VERIFY(admin.isClosed());
    QCOMPARE(admin.closedWith(), u"not-authentic"_s);
    auto asNode = credentialsOf(kSecret, PeerRole::Admin, "n2");
    asNode.role = PeerRole::Node;
    HandClient node(MeshMachine::uriOf(a.port()), PeerRole::Node, "n2", std::move(asNode));
    QTRY_VERIFY(node.isClosed());
    QCOMPARE(node.closedWith(), u"not-authentic"_s);
    QTRY_VERIFY(a.refusedFor("not-authentic"));
    QVERIFY(a.ups.empty() && a.clientUps.empty());
}

void TestMeshAccess::fifthClientOfOneNameReplacesAnIdleOne()
{
    MeshMachine a("n1");
    QCOMPARE(a.listen(), QString());
    std::vector<std::unique_ptr<HandClient>> four;
    for (int i = 0; i < 4; ++i) {
        four.push_back(client(a, PeerRole::Observer, "alice"));
        QTRY_VERIFY(four.back()->hasSession());
        four.back()->sendReady();
    }
    QTRY_COMPARE(a.clientUps.size(), 4U);
    const auto bob = client(a, PeerRole::Observer, "bob");
    QTRY_VERIFY(bob->hasSession());
    // For a moment each counts as one in use, so it may have to come again.
    std::unique_ptr<HandClient> fifth;
    const auto isIn = [&] {
        if (!fifth || fifth->isClosed())
            fifth = client(a, PeerRole::Observer, "alice");
        return fifth->hasSession();
    };
    QTRY_VERIFY_WITH_TIMEOUT(isIn(), 10000);
    QTRY_VERIFY(four[0]->isClosed());
    QCOMPARE(four[0]->closedWith(), u"busy"_s);
    QVERIFY(!four[1]->isClosed() && !bob->isClosed());
}

void TestMeshAccess::clientMayNotSpeakInTheElection()
{
    MeshMachine a("n1");
    QCOMPARE(a.listen(), QString());
    const auto alice = client(a, PeerRole::Admin, "alice");
    QTRY_VERIFY(alice->hasSession());
    alice->sendReady();
    QTRY_COMPARE(a.clientUps.size(), 1U);
    election::Heartbeat heartbeat;
    heartbeat.term = Term{99};
    alice->sendContent(heartbeat);
    QTRY_VERIFY(alice->isClosed());
    QCOMPARE(alice->closedWith(), u"malformed"_s);
    QVERIFY(a.clientContents.empty() && a.heard.empty());
}

void TestMeshAccess::clientMessageOverItsLimitIsTooBig()
{
    MeshMachine a("n1");
    QCOMPARE(a.listen(), QString());
    const auto alice = client(a, PeerRole::Admin, "alice");
    QTRY_VERIFY(alice->hasSession());
    alice->sendReady();
    QTRY_COMPARE(a.clientUps.size(), 1U);
    alice->sendRaw(alice->sealed(QByteArray(64 * 1024, 'x')));
    QTRY_VERIFY(alice->isClosed());
    QTRY_COMPARE(a.clientDowns, 1);
}

QTEST_GUILESS_MAIN(TestMeshAccess)
#include "tst_mesh_access.moc"
