#include "runner/optional_fields.h"

#include "control/row_codec.h"
#include "runner/packet_socket.h"
#include "runner/packets.h"

#include <QCborValue>

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

namespace clustd::runner {

namespace {

constexpr char kOptionalFieldsKind = '\xff';

drivers::News *driverNewsIn(FromRunner &message)
{
    return std::get_if<drivers::News>(std::get_if<FromServices>(&message));
}

std::span<control::DriverRow> driverRowsIn(FromRunner &message)
{
    if (auto *rows = std::get_if<drivers::Rows>(driverNewsIn(message)))
        return rows->rows;
    return {};
}

template <typename Update> void updateAlarmsIn(FromRunner &message, const Update &update)
{
    for (control::DriverRow &row : driverRowsIn(message)) {
        for (auto &entry : row.alarms)
            update(entry.second);
    }
    drivers::News *news = driverNewsIn(message);
    if (auto *alarm = std::get_if<drivers::AlarmChanged>(news))
        update(alarm->what);
    if (auto *examined
        = std::get_if<drivers::MachineExamined>(std::get_if<drivers::ServiceReport>(news))) {
        auto alarm = control::AlarmMessage::fromStd(examined->lacks, examined->remedy);
        update(alarm);
        *examined = {alarm.fact.toStdString(), alarm.remedy.toStdString()};
    }
}

// Earlier releases carry the reports in the output of a healthy driver. A new kProtocolVersion
// makes that form unnecessary.
constexpr QLatin1StringView kFailoverSlotsTag("failover slots: ");
constexpr QLatin1StringView kImagesTag("container images\n");

void copyReportsToOutput(control::DriverRow &row)
{
    const control::DriverReports &reports = row.reports;
    if (row.healthy && reports.failoverSlots)
        row.output = kFailoverSlotsTag + reports.failoverSlots->join(u' ');
    else if (row.healthy && !reports.images.isEmpty())
        row.output = kImagesTag + reports.imageRenewalCommand + u'\n' + reports.images.join(u'\n');
}

void moveReportsFromOutput(control::DriverRow &row)
{
    const QString output = row.healthy ? row.output.value_or(QString()) : QString();
    if (output.startsWith(kFailoverSlotsTag)) {
        row.reports.failoverSlots
            = output.mid(kFailoverSlotsTag.size()).split(u' ', Qt::SkipEmptyParts);
        row.output = QString();
    } else if (output.startsWith(kImagesTag)) {
        const QStringList lines = output.split(u'\n');
        row.reports.imageRenewalCommand = lines.value(1);
        row.reports.images = lines.mid(2);
        row.output = QString();
    }
}

} // namespace

QByteArrayList packWithOptionalFields(FromRunner message)
{
    OptionalFields fields;
    updateAlarmsIn(message, [&fields](control::AlarmMessage &alarm) {
        fields.alarms.push_back(std::exchange(alarm, alarm.text()));
    });
    const std::span<control::DriverRow> rows = driverRowsIn(message);
    if (std::ranges::any_of(
            rows, [](const auto &row) { return row.reports != control::DriverReports(); }))
        std::ranges::transform(
            rows, std::back_inserter(fields.reports), &control::DriverRow::reports);
    std::ranges::for_each(rows, copyReportsToOutput);

    QByteArrayList packets{pack(std::move(message))};
    if (fields.alarms.empty() && fields.reports.empty())
        return packets;
    const QByteArray extra = kOptionalFieldsKind + QCborValue(control::cborOf(fields)).toCbor();
    // Both packets must fit into the socket's buffer, or else the daemon counts as lost.
    if (extra.size() + packets.constLast().size() <= PacketSocket::kBytesMax)
        packets.prepend(extra);
    return packets;
}

std::optional<FromRunner> RunnerPacketReader::read(const QByteArray &packet)
{
    if (packet.startsWith(kOptionalFieldsKind)) {
        m_pending
            = control::fromCbor<OptionalFields>(QCborValue::fromCbor(packet.sliced(1)).toMap());
        return std::nullopt;
    }
    const OptionalFields fields = std::exchange(m_pending, {});
    std::optional<FromRunner> message = unpack<FromRunner>(packet);
    if (!message)
        return message;
    std::size_t index = 0;
    updateAlarmsIn(*message, [&](control::AlarmMessage &alarm) {
        const QString text = alarm.text();
        const bool hasFields = index < fields.alarms.size() && fields.alarms[index].text() == text;
        alarm = hasFields ? fields.alarms[index] : control::AlarmMessage::guessFromText(text);
        ++index;
    });
    const std::span<control::DriverRow> rows = driverRowsIn(*message);
    for (std::size_t i = 0; i < rows.size(); ++i) {
        moveReportsFromOutput(rows[i]);
        if (fields.reports.size() == rows.size())
            rows[i].reports = fields.reports[i];
    }
    return message;
}

} // namespace clustd::runner
