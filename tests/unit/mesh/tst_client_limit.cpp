// Who gives way when one client more comes?

#include "mesh/client_limit.h"

#include <QTest>

#include <set>

using namespace clustd;
using namespace clustd::mesh;
using crypto::PeerRole;
using namespace std::chrono_literals;

class TestClientLimit : public QObject
{
    Q_OBJECT

    using Client = ClientLimit::Client;
    static Instant at(Duration span) { return Instant{} + 1h + span; }

private Q_SLOTS:
    void eachRoleHasItsPlaces_data()
    {
        QTest::addColumn<PeerRole>("role");
        QTest::addColumn<std::size_t>("most");
        QTest::newRow("observers") << PeerRole::Observer << ClientLimit::kObserversMax;
        QTest::newRow("admins") << PeerRole::Admin << ClientLimit::kAdminsMax;
        QTest::newRow("joiners") << PeerRole::Joiner << ClientLimit::kJoinersMax;
    }

    void eachRoleHasItsPlaces()
    {
        QFETCH(PeerRole, role);
        QFETCH(std::size_t, most);
        ClientLimit places;
        std::vector<ClientLimit::Number> all;
        for (std::size_t i = 0; i < most; ++i) {
            const auto arrival = places.arrive({role, "c" + std::to_string(i)}, at(0s));
            QVERIFY(arrival && !arrival->displaced);
            all.push_back(arrival->number);
        }
        // Nobody is idle yet.
        QVERIFY(!places.arrive({role, "late"}, at(1s)));
        for (std::size_t i = 1; i < most; ++i)
            places.use(all[i], at(3s));
        const auto arrival = places.arrive({role, "late"}, at(4s));
        QVERIFY(arrival);
        QCOMPARE(arrival->displaced, all[0]);
        QVERIFY(!places.arrive({role, "later"}, at(4s)));
        places.leave(all[1]);
        QVERIFY(!places.arrive({role, "later"}, at(4s))->displaced);
    }

    void aNameThatIsFullDisplacesItself()
    {
        ClientLimit places;
        const auto other = places.arrive({PeerRole::Observer, "bob"}, at(0s));
        const auto first = places.arrive({PeerRole::Observer, "eve"}, at(1s));
        for (std::size_t i = 1; i < ClientLimit::kPerNameMax; ++i)
            QVERIFY(places.arrive({PeerRole::Observer, "eve"}, at(2s)));
        QVERIFY(!places.arrive({PeerRole::Observer, "eve"}, at(2s)));
        QCOMPARE(places.arrive({PeerRole::Observer, "eve"}, at(9s))->displaced, first->number);
        QVERIFY(other->number != first->number);
    }

    /// However often the others come, and however busy they are.
    void whoHasMostGivesWayToWhoHasNone()
    {
        ClientLimit places;
        std::set<ClientLimit::Number> eves;
        for (const char *name : {"eve", "mallory"}) {
            for (std::size_t i = 0; i < ClientLimit::kPerNameMax; ++i)
                eves.insert(places.arrive({PeerRole::Admin, name}, at(0s))->number);
        }
        const auto alice = places.arrive({PeerRole::Admin, "alice"}, at(0s));
        QVERIFY(alice && alice->displaced && eves.contains(*alice->displaced));
    }
};

QTEST_APPLESS_MAIN(TestClientLimit)
#include "tst_client_limit.moc"
