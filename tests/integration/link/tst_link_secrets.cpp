#include "control/control_client.h"
#include "crypto/cluster_secret.h"
#include "support/hand_client.h"
#include "support/mesh_machine.h"
#include "support/raw_socket.h"

#include <QTest>

/// Can who records a link try secrets that a person has chosen, and do clusters that have one go on
/// working, also with keys that were not stretched and while it is changed?
using namespace clustd;
using namespace clustd::test;
using namespace Qt::Literals::StringLiterals;

namespace {

const QByteArray kChosen = "correct horse battery staple 2018";

/// A server's ticket, as a WebSocket frame.
QByteArray ticketFrame()
{
    const QByteArray ticket = QByteArray::fromHex("840101015820") + QByteArray(32, 't');
    return QByteArray::fromHex("82") + static_cast<char>(ticket.size()) + ticket;
}

/// Takes the mask of the one client's frame in @p frame off (RFC 6455, 5.3).
QByteArray unmasked(const QByteArray &frame)
{
    const bool isLong = (frame.at(1) & 0x7f) == 126;
    const qsizetype maskAt = isLong ? 4 : 2;
    QByteArray payload = frame.mid(maskAt + 4);
    for (qsizetype i = 0; i < payload.size(); ++i)
        payload[i] = static_cast<char>(payload.at(i) ^ frame.at(maskAt + i % 4));
    return payload;
}

} // namespace

class TestLinkSecrets : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void aRecordedHelloIsUnderTheStretchedSecret();
    void machinesWithAChosenSecretAreLinked();
    void unstretchedKeysAreAcceptedWithAnAlarm();
    void aChosenSecretIsTakenOverByAReload();
};

void TestLinkSecrets::aRecordedHelloIsUnderTheStretchedSecret()
{
    const ReplayServer recorder({ticketFrame()});
    MeshMachine a("n1");
    a.config.secrets = {kChosen};
    QCOMPARE(a.listen(), QString());
    a.knows(recorder.port());
    a.mesh->start();
    QTRY_VERIFY(recorder.answers().size() > 150);
    const QByteArray hello = unmasked(recorder.answers());
    QVERIFY(hello.contains(crypto::keysOf(kChosen, "test")->keyId()));
    QVERIFY(!hello.contains(crypto::ClusterKeys::derive(kChosen, "test")->keyId()));
}

void TestLinkSecrets::machinesWithAChosenSecretAreLinked()
{
    MeshMachine a("n1"), b("n2");
    a.config.secrets = b.config.secrets = {kChosen};
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    a.knows(b.port());
    a.mesh->start();
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));
    QVERIFY(a.everAlarmed.isEmpty() && b.everAlarmed.isEmpty());
}

void TestLinkSecrets::unstretchedKeysAreAcceptedWithAnAlarm()
{
    MeshMachine a("n1");
    a.config.secrets = {kChosen};
    QCOMPARE(a.listen(), QString());
    // credentialsOf() does not stretch the secret.
    HandClient old(MeshMachine::uriOf(a.port()), crypto::PeerRole::Node, "n2",
        credentialsOf(kChosen, crypto::PeerRole::Node, "n2"));
    QTRY_VERIFY(old.hasSession());
    old.sendReady();
    QTRY_COMPARE(a.ups.size(), std::size_t(1));
    QVERIFY(a.alarms.contains(u"old-secret n2"_s));
}

void TestLinkSecrets::aChosenSecretIsTakenOverByAReload()
{
    MeshMachine a("n1"), b("n2");
    QCOMPARE(a.listen(), QString());
    QCOMPARE(b.listen(), QString());
    a.knows(b.port());
    b.knows(a.port());
    a.mesh->start();
    b.mesh->start();
    QTRY_VERIFY(a.isUp(b) && b.isUp(a));
    for (MeshMachine *machine : {&a, &b}) {
        machine->config.secrets = {kChosen, kSecret};
        machine->mesh->reconfigure(machine->config);
    }
    QTRY_VERIFY(a.hasAlarm("old-secret") && b.hasAlarm("old-secret"));
    QTRY_VERIFY(!a.alarms.contains(u"old-secret n2"_s) && !b.alarms.contains(u"old-secret n1"_s));
    QVERIFY(a.isUp(b) && b.isUp(a));
    QVERIFY(a.downs.empty() && b.downs.empty());
}

QTEST_GUILESS_MAIN(TestLinkSecrets)
#include "tst_link_secrets.moc"
