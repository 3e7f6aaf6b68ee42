// Do remedies and reports arrive as fields, and can a release append a field to a row?

#include "control/alarm_problem.h"
#include "control/row_codec.h"
#include "runner/packets.h"

#include <QTest>

namespace clustd::runner {

using namespace Qt::Literals::StringLiterals;

class TestPacketRows : public QObject
{
    Q_OBJECT
    using AlarmMessage = control::AlarmMessage;

    struct EarlierRow
    {
        QString name;
        static constexpr auto fields()
        {
            return fieldList(control::Field("name", &EarlierRow::name));
        }
    };
    struct LaterRow
    {
        QString name;
        qint64 added = -1;
        static constexpr auto fields()
        {
            return fieldList(
                control::Field("name", &LaterRow::name), control::Field("added", &LaterRow::added));
        }
    };
    template <typename Row> struct Report
    {
        std::vector<Row> rows;
        QString trailer;
        auto fields() { return std::tie(rows, trailer); }
    };

    template <typename T> static T roundTrip(const T &sent)
    {
        const std::optional<FromRunner> message = unpack<FromRunner>(pack<FromRunner>(sent));
        const T *found = message
            ? drivers::newsOf<T>(std::get<drivers::News>(std::get<FromServices>(*message)))
            : nullptr;
        return found ? *found : T();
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

private Q_SLOTS:
    void anEarlierReleaseSkipsAnAppendedField()
    {
        const Report<LaterRow> sent{{{u"a"_s, 1}, {u"b"_s, 2}}, u"end"_s};
        const auto read = unpack<Report<EarlierRow>>(pack(sent)).value_or(Report<EarlierRow>());
        QCOMPARE(read.trailer, u"end"_s);
        QCOMPARE(read.rows.at(1).name, u"b"_s);
    }

    void aLaterReleaseKeepsTheDefaultOfAMissingField()
    {
        const Report<EarlierRow> sent{{{u"a"_s}, {u"b"_s}}, u"end"_s};
        const auto read = unpack<Report<LaterRow>>(pack(sent)).value_or(Report<LaterRow>());
        QCOMPARE(read.trailer, u"end"_s);
        QCOMPARE(read.rows.at(1).name, u"b"_s);
        QCOMPARE(read.rows.at(1).added, -1);
    }

    void aRowIsItsLengthAndItsFields()
    {
        QCOMPARE(pack(Report<EarlierRow>{{{u"a"_s}}, u"b"_s}),
            QByteArray::fromHex("00000001 00000006 000000020061 000000020062"));
    }

    void aWrongLengthIsRefused()
    {
        const auto isRead = [](const QByteArray &row) {
            return unpack<Report<LaterRow>>(QByteArray::fromHex("00000001" + row + "00000000"))
                .has_value();
        };
        QVERIFY(isRead("00000006 000000020061"));
        QVERIFY2(!isRead("00000005 0000000200"), "ends inside the first field");
        QVERIFY2(!isRead("00000007 000000020061 00"), "ends inside the appended field");
        QVERIFY2(!isRead("0000000e 000000020061"), "exceeds the packet");
        QVERIFY2(!isRead("ffffffff"), "the length of a null QByteArray");
    }

    void everyTruncationIsRefused()
    {
        const QByteArray packet = pack<FromRunner>(rowsWithFields());
        QVERIFY(unpack<FromRunner>(packet));
        QVERIFY(!unpack<FromRunner>(packet + 'x'));
        for (qsizetype size = 0; size < packet.size(); ++size)
            QVERIFY2(!unpack<FromRunner>(packet.first(size)), qPrintable(QString::number(size)));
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
        QVERIFY(roundTrip(sent).rows == sent.rows);
        QCOMPARE(roundTrip(drivers::AlarmChanged{u"c"_s, message}).what, message);
        const auto examined
            = roundTrip(drivers::MachineExamined{message.fact.toStdString(), remedy.toStdString()});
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
        released[u"drivers"_s] = QCborArray();
        QCOMPARE(control::cborOf(row), released);
    }

    void aMergedAlarmNamesEachDriverOnce()
    {
        const AlarmMessage fault{u"full"_s};
        const auto row = control::AlarmRow::of(u"c"_s, u"n"_s,
            AlarmMessage::join(
                {fault.ofDriver(u"db"_s), fault.ofDriver(u"web"_s), fault.ofDriver(u"db"_s)}));
        QCOMPARE(row.text, u"db: full; web: full; db: full"_s);
        QCOMPARE(control::fromCbor<control::AlarmRow>(control::cborOf(row)).message().drivers,
            (QStringList{u"db"_s, u"web"_s}));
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

QTEST_GUILESS_MAIN(clustd::runner::TestPacketRows)
#include "tst_packet_rows.moc"
