// Does each alarm keep its rank and its other traits?

#include "control/alarm_table.h"
#include "control/diagnosis.h"
#include "unit/control/sample_status.h"

#include <QTest>

using namespace clustd::control;
using namespace Qt::Literals::StringLiterals;

class TestAlarmTable : public QObject
{
    Q_OBJECT

    static QStringList codesWhere(const auto &matches)
    {
        QStringList codes;
        for (const AlarmText &alarm : alarmTable()) {
            if (matches(alarmTraitsOf(alarm.code)))
                codes << alarm.code;
        }
        codes.sort();
        return codes;
    }

    static QStringList codesRanked(AlarmRank rank)
    {
        return codesWhere([rank](const AlarmTraits &traits) { return traits.rank == rank; });
    }

private Q_SLOTS:
    void theRanksAreStable()
    {
        QCOMPARE(codesRanked(AlarmRank::Critical).join(u' '), u"stop-failed two-masters"_s);
        QCOMPARE(codesRanked(AlarmRank::Urgent).join(u' '),
            u"address-conflict address-unreachable both-active commits-missing "
            u"connections-failing container-down data-damaged disk-hangs fence-late "
            u"no-synchronous-standby port-not-listening second-copy second-primary"_s);
        QCOMPARE(codesRanked(AlarmRank::Network).join(u' '), u"link-slow"_s);
        QCOMPARE(codesRanked(AlarmRank::Advice).join(u' '),
            u"clients-not-covered files-differ job-skipped near-miss"_s);
    }

    void theOtherTraitsAreStable()
    {
        QCOMPARE(codesWhere([](const AlarmTraits &traits) {
            return traits.notificationDelay.has_value();
        }).join(u' '),
            u"fence-late slot-not-ready"_s);
        QCOMPARE(codesWhere([](const AlarmTraits &traits) { return traits.isMismatch; }).join(u' '),
            u"access-mismatch config-invalid drivers-mismatch duplicate-entry duplicate-id "
            u"id-mismatch old-secret own-id reload-waits restart-required role-mismatch "
            u"timing-mismatch unknown-key version voter-set-mismatch wrong-cluster"_s);
    }

    void problemsFollowTheRanksAndAnUnknownAlarmIsOrdinary()
    {
        const QStringList ranked{u"two-masters"_s, u"second-copy"_s, u"link-slow"_s,
            u"a-later-alarm"_s, u"slow-disk"_s, u"files-differ"_s};
        ClusterStatus status = sampleStatus();
        status.alarms.clear();
        for (const QString &code : ranked)
            status.alarms.insert(status.alarms.begin(), {code, u"cm-2"_s, u"fact"_s});
        QStringList found;
        for (const Problem &problem : diagnose(status).problems) {
            if (problem.isAlarm)
                found << problem.code;
        }
        QCOMPARE(found, ranked);
    }
};

QTEST_GUILESS_MAIN(TestAlarmTable)
#include "tst_alarm_table.moc"
