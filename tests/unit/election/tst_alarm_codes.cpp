// Do the released alarm codes stay the same, and can an operator look each one up?

#include "support/election_by_hand.h"

#include <QFile>

using namespace clustd;
using namespace clustd::test;

class TestAlarmCodes : public QObject
{
    Q_OBJECT

private Q_SLOTS:
    void eachCodeIsStableAndDocumented()
    {
        QFile file(QStringLiteral(CLUSTD_SOURCE_DIR "/docs/ALARMS.md"));
        QVERIFY(file.open(QIODevice::ReadOnly));
        const QByteArray reference = file.readAll();
        const std::vector<std::pair<ElectionAlarm, const char *>> codes{
            {ElectionAlarm::Recovering, "recovering"},
            {ElectionAlarm::RegisterChanged, "etcd-changed"},
            {ElectionAlarm::VoterSetMismatch, "voter-set-mismatch"},
            {ElectionAlarm::TimingMismatch, "timing-mismatch"},
            {ElectionAlarm::TwoMasters, "two-masters"},
            {ElectionAlarm::StopFailed, "stop-failed"},
            {ElectionAlarm::InvalidTerm, "invalid-term"},
            {ElectionAlarm::ForeignState, "foreign-state"},
            {ElectionAlarm::NaiveElection, "naive-election"},
            {ElectionAlarm::NaiveMachines, "naive-machines"},
            {ElectionAlarm::BothActive, "both-active"},
        };
        for (const auto &[alarm, code] : codes) {
            QCOMPARE(toText(alarm), code);
            QVERIFY2(reference.contains(QByteArray("### ") + code + '\n'), code);
        }
    }
};

QTEST_GUILESS_MAIN(TestAlarmCodes)
#include "tst_alarm_codes.moc"
