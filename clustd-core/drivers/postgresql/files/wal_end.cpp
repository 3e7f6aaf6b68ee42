#include "drivers/postgresql/files/wal_end.h"

#include "drivers/postgresql/config/untrusted_files.h"
#include "drivers/postgresql/files/control_data.h"
#include "drivers/processes/scoped_file_system_user.h"

#include <QDir>
#include <QMap>
#include <QRegularExpression>
#include <QStringList>
#include <QtEndian>

#include <algorithm>
#include <cstring>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

// The page size, header sizes and record alignment of WAL, from PostgreSQL's
// access/xlog_internal.h.
constexpr quint64 kDefaultWalPageBytes = 8192;
constexpr quint64 kPageHeaderBytes = 24;
constexpr quint64 kLongPageHeaderBytes = 40;
constexpr quint64 kWalRecordAlignment = 8;
/// The offset of the page's WAL position in its header.
constexpr qsizetype kPageHeaderLsnOffset = 8;

quint64 roundUpToRecordAlignment(quint64 position)
{
    return (position + kWalRecordAlignment - 1) / kWalRecordAlignment * kWalRecordAlignment;
}

/// Returns true if the WAL file's first page header holds the position @p begin. This check rejects
/// recycled files: PostgreSQL only renames them, so they hold an older position until they are
/// overwritten.
/// @param begin the start position that the file's name implies
bool isWalFileInUse(const QString &path, const std::optional<Account> &owner, quint64 begin)
{
    const QByteArray header
        = readUntrustedFileEnd(path, owner, FileEnd::Head, qsizetype(kPageHeaderBytes))
              .value_or(QByteArray());
    quint64 position = 0;
    if (header.size() < kPageHeaderLsnOffset + qsizetype(sizeof position))
        return false;
    std::memcpy(&position, header.constData() + kPageHeaderLsnOffset, sizeof position);
    return position == begin;
}

/// Returns the position at which each timeline ends, according to the history file @p name.
QMap<quint32, quint64> readTimelineEnds(const DataDirectory &data, const QString &name)
{
    QMap<quint32, quint64> ends;
    const QStringList lines = QString::fromUtf8(data.readFile(u"pg_wal/"_s + name)).split(u'\n');
    for (const QString &line : lines) {
        // Each line has the form "1\t0/1500790\tno recovery target specified".
        if (const auto end = parseWalPosition(line.section(u'\t', 1, 1).trimmed()))
            ends[line.section(u'\t', 0, 0).toUInt()] = *end;
    }
    return ends;
}

/// The position at which the WAL file @p name begins; nothing if it is not a WAL file name.
/// @param size the segment size in bytes
std::optional<quint64> startLsnFromName(const QString &name, quint64 size)
{
    static const QRegularExpression form(u"^[0-9A-F]{8}([0-9A-F]{8})([0-9A-F]{8})$"_s);
    const QRegularExpressionMatch match = form.match(name);
    if (!match.hasMatch() || size == 0)
        return std::nullopt;
    const quint64 segmentsPer4GiB = (1ULL << 32U) / size;
    return (match.captured(1).toULongLong(nullptr, 16) * segmentsPer4GiB
               + match.captured(2).toULongLong(nullptr, 16))
        * size;
}

} // namespace

std::optional<WalFile> WalFile::findNewestInUse(
    const DataDirectory &data, quint64 size, std::optional<quint32> timelineMax)
{
    const ScopedFileSystemUser fsUser(data.owner());
    const QString walDirectory = data.path() + u"/pg_wal"_s;
    // Sort by timeline and then by segment, newest first.
    QStringList names = QDir(walDirectory).entryList(QDir::Files, QDir::NoSort);
    std::sort(names.begin(), names.end(), std::greater<>());
    for (const QString &name : names) {
        const std::optional<quint64> begin = startLsnFromName(name, size);
        const quint32 fileTimeline = name.left(8).toUInt(nullptr, 16);
        if (begin && fileTimeline <= timelineMax.value_or(fileTimeline)
            && isWalFileInUse(walDirectory + u'/' + name, data.owner(), *begin))
            return WalFile{fileTimeline, *begin, size};
    }
    return std::nullopt;
}

QString WalFile::name() const
{
    const quint64 segmentsPer4GiB = (1ULL << 32U) / segmentBytes;
    const quint64 number = startLsn / segmentBytes;
    return u"%1%2%3"_s.arg(timeline, 8, 16, '0'_L1)
        .arg(number / segmentsPer4GiB, 8, 16, '0'_L1)
        .arg(number % segmentsPer4GiB, 8, 16, '0'_L1)
        .toUpper();
}

std::optional<quint64> WalFile::parseWaldumpRecordEndLsn(const QString &line, quint64 page) const
{
    if (page == 0)
        page = kDefaultWalPageBytes;
    static const QRegularExpression form(
        u"len \\(rec/tot\\):\\s*\\d+/\\s*(\\d+),.* lsn: ([0-9A-F]+/[0-9A-F]+),.* desc: (\\w+)"_s);
    const QRegularExpressionMatch match = form.match(line);
    const std::optional<quint64> from = parseWalPosition(match.captured(2));
    if (!match.hasMatch() || !from)
        return std::nullopt;
    if (match.captured(3) == u"SWITCH") // After a SWITCH record, the rest of the file is unused.
        return (*from / segmentBytes + 1) * segmentBytes;
    quint64 at = *from;
    for (quint64 left = match.captured(1).toULongLong(); left > 0;) {
        const quint64 part = std::min(left, page - at % page);
        at += part;
        left -= part;
        if (left > 0) // The record continues after the next page's header.
            at += at % segmentBytes == 0 ? kLongPageHeaderBytes : kPageHeaderBytes;
    }
    return roundUpToRecordAlignment(at);
}

std::vector<WalPoint> readTimelineStarts(const DataDirectory &data)
{
    const ScopedFileSystemUser fsUser(data.owner());
    const QString walDirectory = data.path() + u"/pg_wal"_s;
    const QStringList names
        = QDir(walDirectory).entryList({u"????????.history"_s}, QDir::Files, QDir::Name);
    std::vector<WalPoint> starts;
    for (const QString &name : names) {
        if (const QMap<quint32, quint64> ends = readTimelineEnds(data, name); !ends.isEmpty())
            starts.push_back({name.left(8).toUInt(nullptr, 16), ends.last() + 1});
    }
    return starts;
}

quint64 readNewestTimelineStartLsn(const DataDirectory &data)
{
    const std::vector<WalPoint> starts = readTimelineStarts(data);
    return starts.empty() ? 0 : starts.back().lsn - 1;
}

WalPoint readBackupStart(const DataDirectory &data)
{
    static const QRegularExpression form(uR"(^START WAL LOCATION: (\S+) \(file ([0-9A-F]{8}))"_s);
    const QRegularExpressionMatch match
        = form.match(QString::fromLatin1(data.readFile(u"backup_label"_s)));
    const std::optional<quint64> lsn = parseWalPosition(match.captured(1));
    return lsn ? WalPoint{match.captured(2).toUInt(nullptr, 16), *lsn + 1} : WalPoint();
}

std::optional<quint32> findOwnTimeline(const DataDirectory &data, const ControlData &control)
{
    const quint32 reached = std::max(control.timeline, control.minRecoveryTimeline);
    const quint64 reachedLsn = std::max(control.checkpointLsn + 1, control.minRecoveryLsn);
    std::optional<WalFile> file = WalFile::findNewestInUse(data, control.walSegmentSize);
    while (file && file->timeline > reached
        && readTimelineEnds(data, file->name().left(8) + u".history"_s).value(reached) < reachedLsn)
        file = WalFile::findNewestInUse(data, control.walSegmentSize, file->timeline - 1);
    return file ? std::optional(std::max(file->timeline, reached)) : std::nullopt;
}

} // namespace clustd::drivers
