// Does what clustd keeps in etcd come back as it was, and what becomes of what others put there?

#include "etcd/values.h"

#include <QTest>

using namespace clustd;
using namespace clustd::etcd;
using namespace clustd::election;

class TestEtcdValues : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void aRecordComesBack()
    {
        const NodeIncarnation holder{NodeId{"cm-1"}, Incarnation{0x7fffffffffffffff}};
        const MasterRecord held{holder, Term{8}, (std::uint64_t(1) << 52U) + 1, false, {}};
        QVERIFY(decodeRecord(encode(held)) == held);
        const MasterRecord released{holder, Term{8}, 3, true, NodeId{"cm-2"}};
        QVERIFY(decodeRecord(encode(released)) == released);
    }

    void peopleCanReadIt()
    {
        const MasterRecord held{{NodeId{"cm-1"}, Incarnation{5}}, Term{8}, 3, false, {}};
        QCOMPARE(
            encode(held), QByteArray(R"({"id":"cm-1","incarnation":"5","renewal":3,"term":8})"));
    }

    void whatIsNoRecordIsHeldByNobody()
    {
        for (const char *value : {"", "hello", "[1]", R"({"term":-3,"id":7})"}) {
            const MasterRecord record = decodeRecord(value);
            QCOMPARE(record.holder, NodeIncarnation{});
            QCOMPARE(record.term, Term{});
            QVERIFY(!record.isReleased);
        }
    }

    void whatAMachineSaysComesBack()
    {
        Presence presence;
        presence.node = {NodeId{"cm-1"}, Incarnation{5}};
        presence.status.term = Term{9};
        presence.status.state = "active";
        presence.status.eligible = true;
        presence.status.priority = -7;
        presence.status.paused = true;
        presence.status.service = {LastRun::DidNotStart, Term{4}, Term{3}, true};
        const auto read = decodePresence(presence.node.machine, encode(presence));
        QVERIFY(read);
        QCOMPARE(read->node, presence.node);
        QCOMPARE(read->status.term, Term{9});
        QCOMPARE(read->status.state, std::string("active"));
        QVERIFY(read->status.eligible && read->status.paused);
        QCOMPARE(read->status.priority, std::int64_t(-7));
        QVERIFY(read->status.service == presence.status.service);
        presence.status.service.lastRun = LastRun::CannotStart;
        presence.status.service.isDoubted = true;
        presence.status.service.isUnchecked = true;
        QVERIFY(decodePresence(presence.node.machine, encode(presence))->status.service
            == presence.status.service);
    }

    void whatIsNoStatusIsNothing()
    {
        QVERIFY(!decodePresence(NodeId{"cm-1"}, "hello"));
        QVERIFY(!decodePresence(NodeId{"cm-1"}, R"({"incarnation":"5"})"));
        QVERIFY(!decodePresence(NodeId{"cm-1"}, R"({"eligible":true})"));
    }
};

QTEST_APPLESS_MAIN(TestEtcdValues)
#include "tst_etcd_values.moc"
