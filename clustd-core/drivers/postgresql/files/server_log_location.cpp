#include "drivers/postgresql/files/server_log_location.h"

#include "drivers/postgresql/config/server_config.h"
#include "drivers/postgresql/files/database_entries.h"
#include "drivers/postgresql/files/disk_probe.h"

#include <QDir>
#include <QRegularExpression>

#include <algorithm>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

/// Returns the symbolic links through which @p path leads, followed by the place where it ends.
QStringList traceSymbolicLinks(const QString &path)
{
    constexpr int kLinksMax = 40;
    QStringList places;
    QString reached;
    QStringList names = path.split(u'/', Qt::SkipEmptyParts);
    while (!names.isEmpty() && places.size() < kLinksMax) {
        reached = QDir::cleanPath(reached + u'/' + names.takeFirst());
        if (const QFileInfo entry(reached); entry.isSymLink()) {
            names = entry.symLinkTarget().split(u'/', Qt::SkipEmptyParts) + names;
            places += std::exchange(reached, {});
        }
    }
    return places << reached;
}

/// Matches the names that the server derives from the strftime() format in `log_filename`.
QRegularExpression logFileNamePattern(QString format)
{
    if (format.endsWith(u".log"))
        format.chop(4);
    QString pattern;
    for (qsizetype i = 0; i < format.size(); ++i) {
        if (format.at(i) != u'%' || i + 1 == format.size())
            pattern += QRegularExpression::escape(format.mid(i, 1));
        else
            pattern
                += u"aAbBhpZ"_s.contains(format.at(++i)) ? u"[A-Z][A-Za-z]+"_s : u"[0-9 :+-]+"_s;
    }
    return QRegularExpression(
        QRegularExpression::anchoredPattern(pattern + uR"((\.(log|csv|json)([.-].+)?)?)"_s));
}

bool holdsDatabaseFiles(const QString &dataDirectory, const QString &entry)
{
    const QString place = traceSymbolicLinks(dataDirectory + u'/' + entry).constFirst() + u'/';
    const auto isInside
        = [&place](const QString &path) { return QString(path + u'/').startsWith(place); };
    return isDatabaseEntry(entry.section(u'/', 0, 0))
        || std::ranges::any_of(listStorageDirectories(dataDirectory), [&](const QString &storage) {
               return std::ranges::any_of(traceSymbolicLinks(storage), isInside);
           });
}

} // namespace

ServerLogLocation ServerLogLocation::read(const PostgresqlSettings &settings)
{
    // The driver's `parameters` are in postgresql.auto.conf.
    const ServerConfig config = readServerConfig(settings);
    const auto valueOr = [&config](const QString &name, const QString &standard) {
        return config.value(name).isEmpty() ? standard : config.value(name);
    };
    return {valueOr(u"log_directory"_s, u"log"_s),
        valueOr(u"log_filename"_s, u"postgresql-%Y-%m-%d_%H%M%S.log"_s)};
}

QStringList ServerLogLocation::listEntries(const DataDirectory &data, const QString &contents) const
{
    const QString root = QFileInfo(data.path()).canonicalFilePath();
    if (root.isEmpty())
        return {};
    QStringList entries{u"log"_s, u"pg_log"_s};
    const QStringList places = traceSymbolicLinks(QDir(root).absoluteFilePath(directory));
    for (const QString &place : places) {
        if (place.startsWith(root + u'/'))
            entries += place.mid(root.size() + 1);
    }
    if (places.last() == root)
        entries += QDir(contents).entryList(QDir::Files).filter(logFileNamePattern(fileName));
    entries.removeDuplicates();
    entries.removeIf([&root](const QString &entry) { return holdsDatabaseFiles(root, entry); });
    return entries;
}

} // namespace clustd::drivers
