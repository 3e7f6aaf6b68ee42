#include "link/disconnection.h"

#include <QTest>

/// Does the end of a link say in words what happened, and who said so?
using namespace clustd::link;
using clustd::crypto::CloseReason;
using namespace Qt::Literals::StringLiterals;

class TestDisconnection : public QObject
{
    Q_OBJECT
private Q_SLOTS:
    void textNamesReasonAuthorAndFact();
    void brokenConnectionIsLost();
    void leavingIsNoRefusal();
    void reasonsAreFoundByTextAndCode();
};

void TestDisconnection::textNamesReasonAuthorAndFact()
{
    const Disconnection byPeer{CloseReason::UnknownKey, true, false, {}};
    QCOMPARE(
        byPeer.text(), u"unknown-key, says the other side: the two sides hold different secrets"_s);
    QCOMPARE(byPeer.label(), u"unknown-key"_s);
    const Disconnection ours{CloseReason::Timeout, false, false, u"nothing received for 3000 ms"_s};
    QCOMPARE(ours.text(), u"timeout: nothing received for 3000 ms"_s);
}

void TestDisconnection::brokenConnectionIsLost()
{
    const Disconnection broken{std::nullopt, false, false, u"Connection refused"_s};
    QCOMPARE(broken.text(), u"lost: Connection refused"_s);
    QVERIFY(!broken.isRefusal());
}

void TestDisconnection::leavingIsNoRefusal()
{
    QVERIFY(!(Disconnection{CloseReason::Bye, true, true, {}}).isRefusal());
    QVERIFY(!(Disconnection{CloseReason::DuplicateLink, true, true, {}}).isRefusal());
    QVERIFY((Disconnection{CloseReason::WrongCluster, true, false, {}}).isRefusal());
}

void TestDisconnection::reasonsAreFoundByTextAndCode()
{
    QCOMPARE(closeReasonFrom(u"unsealed"_s), CloseReason::Unsealed);
    QCOMPARE(closeReasonFrom(4429), CloseReason::Busy);
    QVERIFY(!closeReasonFrom(u"because"_s));
    QVERIFY(!closeReasonFrom(1006));
}

QTEST_APPLESS_MAIN(TestDisconnection)
#include "tst_disconnection.moc"
