#include "model/event_export.h"

#include <QDateTime>
#include <QJsonDocument>
#include <QSaveFile>
#include <QTimeZone>

namespace clustd::monitor {

using namespace Qt::Literals::StringLiterals;

namespace {

QString timeOf(const Event &event)
{
    return QDateTime::fromMSecsSinceEpoch(event.timeMs, Qt::UTC).toString(Qt::ISODateWithMs);
}

QByteArray jsonLine(const EventStore &store, const Event &event, std::size_t number)
{
    // The number at the machine that was asked would mean nothing to who reads the file.
    const control::EventEntry entry{number, timeOf(event), event.bootUs, store.nodeOf(event),
        event.term, event.name, event.detail()};
    return QJsonDocument(control::toJson(entry)).toJson(QJsonDocument::Compact) + '\n';
}

QByteArray csvLine(const QStringList &cells)
{
    QStringList quoted;
    for (QString cell : cells) {
        // A spreadsheet takes such a cell for a formula, quoted or not.
        if (const QString bare = cell.trimmed();
            !bare.isEmpty() && u"=+-@"_s.contains(bare.front()))
            cell.prepend(u'\'');
        quoted << u'"' + cell.replace(u'"', u"\"\""_s) + u'"';
    }
    return quoted.join(u',').toUtf8() + "\r\n";
}

} // namespace

Result<void> writeEvents(
    const QString &path, const EventStore &store, const std::vector<quint32> &events)
{
    QSaveFile file(path);
    const auto refuse = [&] {
        return fail(ErrorCode::System, path, file.errorString(),
            u"choose another directory, or check its permissions and free space"_s);
    };
    if (!file.open(QIODevice::WriteOnly))
        return refuse();
    const bool isCsv = path.endsWith(u".csv"_s, Qt::CaseInsensitive);
    if (isCsv)
        file.write(csvLine({u"time"_s, u"machine"_s, u"term"_s, u"event"_s, u"text"_s}));
    std::size_t number = 0;
    for (const quint32 index : events) {
        const Event &event = store.events()[index];
        file.write(isCsv ? csvLine({timeOf(event), store.nodeOf(event), QString::number(event.term),
                       event.name, event.text()})
                         : jsonLine(store, event, ++number));
    }
    // It remembers what went wrong on the way.
    if (!file.commit())
        return refuse();
    return {};
}

} // namespace clustd::monitor
