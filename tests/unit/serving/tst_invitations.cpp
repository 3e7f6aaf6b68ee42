// Does an invitation hold for one machine, and for no longer than its time?

#include "serving/invitations.h"

#include <QTest>

using namespace clustd;
using clustd::serving::Invitations;
using namespace std::chrono_literals;

class TestInvitations : public QObject
{
    Q_OBJECT

    static constexpr Instant kNow{1h};

private Q_SLOTS:
    void holdsForOneMachine()
    {
        Invitations invitations;
        QVERIFY(!invitations.find("a", kNow));
        QVERIFY(invitations.add({"a", "b"}, {kNow + 1min}, kNow));
        invitations.bind("a", "first");
        QVERIFY(invitations.add({"a"}, {kNow + 1min}, kNow)); // That does not revive it.
        QCOMPARE(invitations.find("a", kNow)->user, "first");
        QCOMPARE(invitations.find("b", kNow)->user, "");
        // Without a nonce, a repeated request could come from another machine.
        invitations.bind("b", {});
        QVERIFY(!invitations.find("b", kNow));
    }

    void endsWithItsTime()
    {
        Invitations invitations;
        QVERIFY(invitations.add({"a"}, {kNow + 1min}, kNow));
        QVERIFY(invitations.find("a", kNow + 1min - 1ns));
        QVERIFY(!invitations.find("a", kNow + 1min));
    }

    void onlySoManyAreOpen()
    {
        Invitations invitations;
        std::vector<std::string> names;
        for (std::size_t i = 0; i < Invitations::kOpenMax; ++i)
            names.push_back(std::to_string(i));
        QVERIFY(invitations.add(names, {kNow + 1min}, kNow));
        QVERIFY(!invitations.add({"one more"}, {kNow + 1min}, kNow));
        QVERIFY(!invitations.find("one more", kNow));
        // Those whose time is over leave their places.
        QVERIFY(invitations.add({"one more"}, {kNow + 2min}, kNow + 1min));
    }
};

QTEST_GUILESS_MAIN(TestInvitations)
#include "tst_invitations.moc"
