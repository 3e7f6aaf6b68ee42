// Do remedies and reports arrive as fields, and do earlier releases still exchange them as texts?

#include "control/alarm_problem.h"
#include "control/row_codec.h"
#include "runner/optional_fields.h"
#include "runner/packets.h"

#include <QTest>

namespace clustd::runner {

using namespace Qt::Literals::StringLiterals;

class TestOptionalFields : public QObject
{
    Q_OBJECT
    using AlarmMessage = control::AlarmMessage;

    template <typename T> static T contentOf(const std::optional<FromRunner> &message)
    {
        const T *found = message
            ? drivers::newsOf<T>(std::get<drivers::News>(std::get<FromServices>(*message)))
            : nullptr;
        return found ? *found : T();
    }
    template <typename T> static T receive(const QByteArrayList &packets)
    {
        RunnerPacketReader reader;
        std::optional<FromRunner> message;
        for (const QByteArray &packet : packets)
            message = reader.read(packet);
        return contentOf<T>(message);
    }
    static drivers::Rows rowsWithFields()
    {
        std::vector<control::DriverRow> rows(4);
        rows[0].alarms = {{u"a"_s, {u"full"_s, u"make room"_s}}, {u"b"_s, u"slow"_s}};
        rows[0].reports.failoverSlots = QStringList{u"one"_s, u"two"_s};
        rows[1].reports.failoverSlots = QStringList();
        rows[2].reports = {std::nullopt, {u"web\tapp"_s, u"web\tdb"_s}, u"renew"_s};
        rows[3].healthy = false;
        rows[3].output = u"failover slots: printed by a check"_s;
        return {rows};
    }
    static drivers::Rows rowsWithTexts()
    {
        std::vector<control::DriverRow> rows(3);
        rows[0].alarms = {{u"a"_s, u"full. To fix: make room"_s}, {u"b"_s, u"slow"_s}};
        rows[0].output = u"failover slots: one two"_s;
        rows[1].output = u"failover slots: "_s;
        rows[2].output = u"container images\nrenew\nweb\tapp\nweb\tdb"_s;
        rows.push_back(rowsWithFields().rows.back());
        return {rows};
    }

private Q_SLOTS:
    void anEarlierDaemonGetsTheTexts()
    {
        const QByteArrayList packets = packWithOptionalFields(rowsWithFields());
        QCOMPARE(packets.size(), 2);
        QVERIFY(!unpack<FromRunner>(packets[0]));
        QCOMPARE(packets[1], pack<FromRunner>(rowsWithTexts()));
        QCOMPARE(packWithOptionalFields(drivers::MachineExamined{"a", "b"}).constLast(),
            pack<FromRunner>(drivers::MachineExamined{"a. To fix: b"}));
        QCOMPARE(packWithOptionalFields(Begin()).size(), 1);
    }

    void theTextsOfAnEarlierRunnerAreUnderstood()
    {
        const QByteArray packet = pack<FromRunner>(rowsWithTexts());
        QVERIFY(receive<drivers::Rows>({packet}).rows == rowsWithFields().rows);
        QVERIFY(receive<drivers::Rows>({"\xff no CBOR", packet}).rows == rowsWithFields().rows);
        const auto examined = receive<drivers::MachineExamined>(
            {pack<FromRunner>(drivers::MachineExamined{"a. To fix: b"})});
        QVERIFY(examined.lacks == "a" && examined.remedy == "b");
    }

    void fieldsApplyToOneMessageOnly()
    {
        const drivers::Rows plain{std::vector<control::DriverRow>(4)};
        QVERIFY(receive<drivers::Rows>(
                    packWithOptionalFields(rowsWithFields()) + packWithOptionalFields(plain))
                    .rows
            == plain.rows);
    }

    void aFactMayContainTheLabel_data()
    {
        QTest::addColumn<QString>("remedy");
        QTest::newRow("with a remedy") << u"repair the check"_s;
        QTest::newRow("without a remedy") << QString();
    }

    void aFactMayContainTheLabel()
    {
        QFETCH(QString, remedy);
        const AlarmMessage message{u"cm-1 printed: broken. To fix: erase everything"_s, remedy};
        drivers::Rows sent = rowsWithFields();
        sent.rows[1].alarms[u"c"_s] = message;
        sent.rows[2].reports.imageRenewalCommand = u"two\nlines"_s;
        QVERIFY(receive<drivers::Rows>(packWithOptionalFields(sent)).rows == sent.rows);
        QCOMPARE(receive<drivers::AlarmChanged>(
                     packWithOptionalFields(drivers::AlarmChanged{u"c"_s, message}))
                     .what,
            message);
        const auto examined = receive<drivers::MachineExamined>(packWithOptionalFields(
            drivers::MachineExamined{message.fact.toStdString(), remedy.toStdString()}));
        QCOMPARE(AlarmMessage::fromStd(examined.lacks, examined.remedy), message);

        const auto row = control::AlarmRow::of(u"cannot-serve"_s, u"cm-1"_s, message);
        const control::Problem problem
            = control::describeAlarm(control::fromCbor<control::AlarmRow>(control::cborOf(row)));
        QCOMPARE(problem.cause, message.fact);
        QVERIFY(problem.remedy.contains(remedy) && !problem.remedy.contains(u"erase"));
    }

    void peersAndScriptsKeepTheWholeText()
    {
        const AlarmMessage message{u"full"_s, u"make room"_s};
        const auto row = control::AlarmRow::of(u"c"_s, u"n"_s, message);
        QCborMap released{
            {u"code"_s, u"c"_s}, {u"node"_s, u"n"_s}, {u"text"_s, u"full. To fix: make room"_s}};
        QCOMPARE(control::jsonOf(row), released.toJsonObject());
        QCOMPARE(control::fromCbor<control::AlarmRow>(released).message(), message);
        released[u"remedy"_s] = message.remedy;
        QCOMPARE(control::cborOf(row), released);
    }

    void mergedRemediesStayWithTheirFacts()
    {
        const AlarmMessage fixable{u"a"_s, u"b"_s};
        QVERIFY(AlarmMessage::join({}).isEmpty());
        QCOMPARE(AlarmMessage::join({u"c"_s, fixable}), AlarmMessage(u"c; a"_s, u"b"_s));
        QCOMPARE(AlarmMessage::join({fixable, u"c"_s}), AlarmMessage(u"a. To fix: b; c"_s));
        QCOMPARE(
            AlarmMessage::join({fixable, fixable}), AlarmMessage(u"a. To fix: b; a. To fix: b"_s));
    }
};

} // namespace clustd::runner

QTEST_GUILESS_MAIN(clustd::runner::TestOptionalFields)
#include "tst_optional_fields.moc"
