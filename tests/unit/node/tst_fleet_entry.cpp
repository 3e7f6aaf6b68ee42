// Does a follower write to etcd only what the other machines need to hear?

#include "node/state/fleet_entry.h"

#include <QCborArray>
#include <QTest>

using namespace clustd;
using namespace Qt::Literals::StringLiterals;
using node::Symptoms;

class TestFleetEntry : public QObject
{
    Q_OBJECT

    struct Follower
    {
        /// Publishes the entry a second later, and returns whether it had to be written.
        bool writes(Symptoms symptoms = Symptoms::Omitted)
        {
            ++detail.uptimeSeconds;
            const QCborMap entry = node::buildFleetEntry(
                detail, journal, symptoms, QDateTime::fromSecsSinceEpoch(detail.uptimeSeconds));
            const bool hasNews = node::hasNewsForFleet(written, entry, journal.node());
            if (hasNews)
                written = entry;
            return hasNews;
        }

        node::PeerDetail detail;
        storage::Journal journal{u"cm-1"_s};
        QCborMap written;
    };

private Q_SLOTS:
    void timeAndAnotherMachinesOutageAreNoNews()
    {
        Follower follower;
        follower.detail.configRevision = node::Revision{u"a"_s, 1, false};
        follower.detail.pause.until = QDateTime::fromSecsSinceEpoch(3600);
        QVERIFY(follower.writes());
        follower.detail.configRevision->ageMs = 1000;
        follower.detail.currentServiceOutage = control::OutageRow{{}, 5, u"cm-2"_s, u"web"_s};
        follower.journal.append(u"master-lost"_s, Term{1});
        QVERIFY(!follower.writes());

        follower.detail.currentServiceOutage->failedOn = u"cm-1"_s;
        QVERIFY(follower.writes());
        follower.detail.configRevision->configFingerprint = u"b"_s;
        QVERIFY(follower.writes());
        follower.detail.isShuttingDown = true;
        QVERIFY(follower.writes());
    }

    void anOverloadCausesNoWriteInALargeFleet()
    {
        Follower follower;
        QVERIFY(follower.writes());
        follower.detail.alarms.push_back({u"etcd-unreachable"_s, u"cm-1"_s, u"no answer"_s});
        follower.journal.append(u"alarm"_s, Term{1}, {{u"code"_s, u"etcd-unreachable"_s}});
        follower.journal.append(u"stalled"_s, Term{1});
        QVERIFY(!follower.writes());
        QVERIFY(follower.writes(Symptoms::Reported));
        QCOMPARE(follower.written[u"events"_s].toArray().size(), 2);
        QVERIFY(follower.writes()); // This withdraws the alarm.
        follower.journal.append(u"verdict-changed"_s, Term{1});
        QVERIFY(!follower.writes());
        QVERIFY(follower.writes(Symptoms::VerdictsOnly));
    }

    void otherEventsAreWrittenOnce()
    {
        Follower follower;
        for (int i = 0; i < 12; ++i) {
            follower.journal.append(u"alarm"_s, Term{1}, {{u"code"_s, u"driver-down"_s}});
            QVERIFY(follower.writes());
            QVERIFY(!follower.writes());
        }
        const QCborArray events = follower.written[u"events"_s].toArray();
        QCOMPARE(events.size(), 10);
        QCOMPARE(events.last()[u"seq"_s].toInteger(), 12);
    }
};

QTEST_GUILESS_MAIN(TestFleetEntry)
#include "tst_fleet_entry.moc"
