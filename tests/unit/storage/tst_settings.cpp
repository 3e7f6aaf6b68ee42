// Do maintenance, pause and failures survive a restart, end in time, and grow as promised?

#include "storage/settings.h"

#include <QTest>

using namespace clustd;
using namespace clustd::storage;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestSettings : public QObject
{
    Q_OBJECT

    const QDateTime m_now = QDateTime::fromString(u"2026-01-01T12:00:00.000Z"_s, Qt::ISODateWithMs);

private Q_SLOTS:
    void comesBackAsItWas()
    {
        Settings settings;
        settings.maintenance = {true, m_now.addSecs(7200), u"new \"disk\"\n"_s, u"admin/alice"_s};
        settings.pause = {
            true, QDateTime(), Term{(std::uint64_t{1} << 60) + 1}, 3, u"admin/bob"_s, u"audit"_s};
        settings.failures.noteFailure(m_now, 10s);
        settings.cleanStop = election::CleanStop{NodeId{"cm-2"}, Term{7}};
        settings.failedStarts = {{u"db"_s, {u"0a1b"_s, true}}, {u"web"_s, {u"2c3d"_s, false}}};
        settings.addresses = {{u"cm-2.example.org"_s, u"10.0.0.2 fd00::2"_s}};
        settings.updateStage = election::UpdateStage::Stopped;
        settings.passedChecks = {u"health"_s, u"copies"_s};
        const auto read = Settings::fromJson(settings.toJson());
        QVERIFY(read);
        QVERIFY(*read == settings);
    }

    void theKindOfAMaintenanceIsStoredOrReadFromAnEarlierReason()
    {
        using Kind = election::MaintenanceKind;
        const std::map<QByteArray, Kind> meanings{{"disk", Kind::Plain},
            {"reporting", Kind::Reporting}, {"leaving", Kind::Leaving},
            {"disk (whole host)", Kind::Host}, {"rolling-update (7)", Kind::Update},
            {"rolling-update (stopped)", Kind::StoppedUpdate}};
        for (const auto &[reason, kind] : meanings) {
            const QByteArray stored
                = R"({"schema": 1, "maintenance": {"on": true, "reason": "?"}})";
            auto read = Settings::fromJson(QByteArray(stored).replace('?', reason));
            QCOMPARE(read->maintenance.kind, kind);
            read->maintenance.kind = Kind::Plain;
            QCOMPARE(Settings::fromJson(read->toJson())->maintenance.kind, Kind::Plain);
        }
    }

    void nothingStoredIsTheDefaults() { QVERIFY(*Settings::fromJson({}) == Settings()); }

    void aDamagedFileIsAnErrorWithARemedy()
    {
        const auto read = Settings::fromJson("{\"schema\": 1");
        QVERIFY(!read);
        QVERIFY(!read.error().remedy.isEmpty());
        QVERIFY(!Settings::fromJson("{\"schema\": 2}"));
    }

    void maintenanceEndsByItself()
    {
        const Maintenance bounded{true, m_now.addSecs(60), {}};
        QVERIFY(bounded.holds(m_now));
        QVERIFY(!bounded.holds(m_now.addSecs(60)));
        const Maintenance open{true, {}, {}};
        QVERIFY(open.holds(m_now.addYears(1)));
    }

    void theNewestPauseWins()
    {
        const Pause old{true, {}, Term{3}, 9};
        QVERIFY((Pause{false, {}, Term{4}, 1}.isNewerThan(old)));
        QVERIFY((Pause{false, {}, Term{3}, 10}.isNewerThan(old)));
        QVERIFY(!old.isNewerThan(old));
        QVERIFY(!(Pause{true, {}, Term{2}, 99}.isNewerThan(old)));
    }

    void theNextWordIsNewerWhoeverSaysIt()
    {
        const Pause known{true, {}, Term{5}, 2};
        // The last: a cluster whose votes were lost began anew, and its settings were kept.
        for (const std::uint64_t token : {6U, 5U, 1U}) {
            const Pause next = known.next(Term{token});
            QVERIFY(next.isNewerThan(known));
            QVERIFY(!next.on && !next.until.isValid());
        }
        QCOMPARE(known.next(Term{6}).n, std::uint64_t(1));
        QCOMPARE(known.next(Term{1}).term, Term{5});
    }

    void eachFailureCountsForLonger()
    {
        FailureRecord record;
        QVERIFY(!record.isLate(m_now));
        QDateTime now = m_now;
        for (const qint64 expected : {60, 300, 1500, 7500, 37500, 86400, 86400, 86400}) {
            record.noteFailure(now, 10s);
            QCOMPARE(now.secsTo(record.until()), expected);
            now = record.until();
            QVERIFY(!record.isLate(now));
            now = now.addDays(30); // Not a word of how it would have fared here
        }
    }

    void aDayOfServiceStartsOver()
    {
        FailureRecord record;
        record.noteFailure(m_now, 10s);
        record.noteFailure(m_now, 23h);
        QCOMPARE(m_now.secsTo(record.until()), 300);
        record.noteFailure(m_now, 24h);
        QCOMPARE(m_now.secsTo(record.until()), 60);
    }

    void oneLossIsForgiven()
    {
        FailureRecord record;
        record.noteLoss(m_now, 10s);
        QVERIFY(!record.isLate(m_now));
        record.noteLoss(m_now, 10s);
        QCOMPARE(m_now.secsTo(record.until()), 60);
        record.noteFailure(m_now, 10s);
        QCOMPARE(m_now.secsTo(record.until()), 1500);
    }

    void theFailureRecordOfAnEarlierBuildIsRead()
    {
        Settings settings;
        settings.failures.noteFailure(m_now, 10s);
        const auto read = Settings::fromJson(settings.toJson().replace("\"failures\"", "\"sick\""));
        QVERIFY(read.has_value());
        QCOMPARE(read->failures, settings.failures);
    }

    void aClockSetBackDoesNotProlongTheFailureRecord()
    {
        FailureRecord record;
        record.noteFailure(m_now, 10s);
        QVERIFY(!record.isLate(m_now.addDays(-1)));
    }
};

QTEST_GUILESS_MAIN(TestSettings)
#include "tst_settings.moc"
