#include "config/host_record.h"

#include "config/stored_machine_id.h"
#include "util/read_file.h"
#include "util/trusted_file.h"

#include <QNetworkInterface>

namespace clustd::config {

using namespace Qt::Literals::StringLiterals;

namespace {

struct HostRecord
{
    QString id;
    Uplink uplink;
};

HostRecord readHostRecord(const QString &directory)
{
    constexpr qsizetype kBytesMax = 4096;
    const auto bytes
        = readTrustedFile(directory + u'/' + QLatin1StringView(kHostRecordName), kBytesMax);
    const QStringList words = QString::fromUtf8(bytes.value_or(QByteArray())).trimmed().split(u' ');
    return {words.value(0), {words.value(1), words.value(2)}};
}

} // namespace

Uplink Uplink::ofThisMachine()
{
    const QStringList routes
        = QString::fromUtf8(readFileOrEmpty(u"/proc/self/net/route"_s)).split(u'\n');
    for (const QString &route : routes) {
        if (route.section(u'\t', 1, 1) != u"00000000")
            continue;
        const auto interface = QNetworkInterface::interfaceFromName(route.section(u'\t', 0, 0));
        // The address of a tunnel is configured on the disk, so a clone has it too.
        if (interface.hardwareAddress().isEmpty())
            continue;
        const QList<QNetworkAddressEntry> entries = interface.addressEntries();
        for (const QNetworkAddressEntry &entry : entries) {
            if (entry.ip().protocol() == QAbstractSocket::IPv4Protocol && entry.ip().isGlobal())
                return {entry.ip().toString(), interface.hardwareAddress()};
        }
    }
    return {};
}

QByteArray hostRecordText(const Config &config, const Host &host, const Uplink &uplink)
{
    const QString listed = config.server.remoteAddress.host();
    if (uplink.address.isEmpty() || QHostAddress(listed).isLoopback())
        return {};
    const QString id = QString::fromStdString(config.cluster.id.value());
    // A clone that boots once under the original's name must not keep that id when it is renamed.
    const HostRecord stored = readHostRecord(config.stateDir);
    if (stored.id == id && stored.uplink.address != uplink.address
        && stored.uplink.mac != uplink.mac)
        return {};
    // Without NAT, only the address in the machine's entry identifies it.
    return u"%1 %2 %3\n"_s.arg(id, host.hasAddress(listed) ? u"-"_s : uplink.address, uplink.mac)
        .toUtf8();
}

QString recordedIdOf(const Config &unlisted, const Host &host)
{
    QStringList ids;
    const QStringList directories = possibleStateDirectories(unlisted);
    for (const QString &directory : directories) {
        if (const HostRecord stored = readHostRecord(directory);
            host.hasAddress(stored.uplink.address))
            ids += stored.id;
    }
    return ids.size() == 1 ? ids.first() : QString();
}

} // namespace clustd::config
