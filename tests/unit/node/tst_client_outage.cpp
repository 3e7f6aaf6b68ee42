// Do blocked commits and a dead virtual IP count as an outage, and does nothing else?

#include "control/client_outage.h"
#include "control/diagnosis.h"
#include "drivers/postgresql/primary/commit_progress.h"
#include "node/state/address_health.h"
#include "node/status/verdict_recorder.h"
#include "unit/control/sample_status.h"

#include <QTest>

using namespace clustd;
using namespace clustd::node;
using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

class TestClientOutage : public QObject
{
    Q_OBJECT

    const QString m_address = u"10.0.0.100"_s;
    AddressHealth m_health;
    Instant m_now{1000s};

    void failProbesFor(Duration span)
    {
        for (const Instant end = m_now + span; m_now < end; m_now += 1s) {
            m_health.recordAttempt(m_address, m_now);
            if (m_health.needsSweep(m_address, m_now))
                m_health.recordSweep(m_address);
        }
    }

    [[nodiscard]] bool isOutage(const AddressReport &otherProber = {}) const
    {
        const AddressReport report = m_health.report(m_now);
        return findDeadAddress(report.proven, {report, otherProber}, {}) == m_address;
    }

private Q_SLOTS:
    void init()
    {
        m_health = {};
        m_health.setProbed(1, {m_address});
    }

    void anAddressIsDownAfterThirtySecondsUnlessOneProberGetsThrough()
    {
        m_health.recordAnswer(m_address);
        failProbesFor(29s);
        QVERIFY(!isOutage());
        failProbesFor(1s);
        QVERIFY(isOutage());
        QVERIFY(!isOutage({.reached = {m_address}}));
        m_health.recordAnswer(m_address);
        QVERIFY(!isOutage());
    }

    void anAddressMustHaveAnsweredSomeMachineBefore()
    {
        m_health.setProbed(0, {m_address});
        m_health.recordAnswer(m_address); // This machine may have the address itself.
        m_health.setProbed(1, {m_address});
        failProbesFor(300s);
        QVERIFY(!isOutage());
        m_health.updateProven({m_address}, {m_address});
        QVERIFY(isOutage());
        m_health.updateProven({m_address}, {});
        QVERIFY(!isOutage());
    }

    void aMoveRestartsTheDelay()
    {
        m_health.recordAnswer(m_address);
        failProbesFor(29s);
        m_health.setProbed(2, {m_address});
        failProbesFor(29s);
        QVERIFY(!isOutage());
        failProbesFor(1s);
        QVERIFY(isOutage());
    }

    void aStalledProberProvesNothing()
    {
        m_health.recordAnswer(m_address);
        failProbesFor(1s);
        m_now += 60s;
        failProbesFor(1s);
        QVERIFY(!isOutage());
    }

    void aRestartedProberNeitherBeginsNorEndsAnOutage()
    {
        const std::vector reports{m_health.report(m_now)};
        QCOMPARE(findDeadAddress({m_address}, reports, {}), QString());
        QCOMPARE(findDeadAddress({m_address}, reports, m_address), m_address);
    }

    void commitsNeedProgressOnAllRequiredReplicas()
    {
        const drivers::CommitRule rule{{u"b"_s, u"c"_s, u"d"_s}, 2};
        drivers::CommitProgress progress;
        const auto doComplete = [&](quint64 primary, quint64 second, const QString &name) {
            m_now += 1s;
            return progress.update({primary, {}, {{primary, u"b"_s}, {second, name}}}, rule, m_now);
        };
        QVERIFY(doComplete(100, 100, u"c"_s));
        QVERIFY(doComplete(100, 100, u"c"_s)); // The database is idle.
        QVERIFY(!doComplete(100, 100, u"non-member"_s));
        QVERIFY(!doComplete(101, 100, u"c"_s)); // The replica is connected, but stuck.
        // A large lag is harmless while each commit completes soon.
        constexpr quint64 kStep = 100'000'000;
        for (quint64 i = 1; i < 60; ++i)
            QVERIFY(doComplete((i + 2) * kStep, i * kStep, u"c"_s));
        m_now += 30s;
        QVERIFY(!doComplete(61 * kStep, 59 * kStep + 1, u"c"_s));
    }

    void theVerdictIsCriticalWhileTheMasterStaysActive()
    {
        for (const auto code : {control::kCommitsBlockedCode, control::kAddressDownCode}) {
            control::ClusterStatus status = control::sampleStatus();
            status.self = u"cm-1"_s;
            status.outage = {{}, 30'000, {}, {}, code, m_address};
            const control::Diagnosis diagnosis = control::diagnose(status);
            QCOMPARE(diagnosis.word, u"NOT SERVED"_s);
            QCOMPARE(diagnosis.problems.size(), 1U);
            QCOMPARE(diagnosis.problems.front().code, code);
            QCOMPARE(diagnosis.problems.front().level, control::Problem::Level::Critical);
            QVERIFY(control::isActiveMaster(status));

            VerdictRecorder recorder;
            const QCborMap event = recorder.update(status, m_now).value_or(QCborMap());
            QCOMPARE(event[u"unserved_ms"_s].toInteger(), 30'000);
            status.outage->forMs += 1000;
            QVERIFY(!recorder.update(status, m_now + 1s));
        }
    }
};

QTEST_GUILESS_MAIN(TestClientOutage)
#include "tst_client_outage.moc"
