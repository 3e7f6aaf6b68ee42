#include "provisioning/keepalived.h"

#include "provisioning/driver_hooks.h"
#include "provisioning/neighbours.h"
#include "provisioning/programs.h"
#include "util/read_file.h"

#include <QDirIterator>
#include <QFile>
#include <QRegularExpression>
#include <QSysInfo>

#include <algorithm>
#include <thread>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

const QString kKeepalivedUnit = u"keepalived.service"_s;

/// Returns the value of a command-line option of keepalived, which need not be running.
/// @param names a pattern for the option's short and long name
QString keepalivedOption(const QString &names, const QString &defaultValue)
{
    const QString unit = u"/etc/systemd/system/"_s + kKeepalivedUnit;
    QStringList paths{u"/etc/default/keepalived"_s, u"/etc/sysconfig/keepalived"_s, unit};
    for (const QFileInfo &dropIn : QDir(unit + u".d"_s).entryInfoList({u"*.conf"_s}))
        paths += dropIn.filePath();
    const QRegularExpression option(
        uR"((?m)^\s*(?:ExecStart|Environment|[A-Z_]+)=(?:.*[\s"'=])?(?:%1)[ =]*([^\s"'$]+))"_s.arg(
            names));
    QString value = defaultValue;
    for (const QString &path : std::as_const(paths)) {
        if (const auto match = option.match(QString::fromUtf8(readFileOrEmpty(path)));
            match.hasMatch())
            value = match.captured(1);
    }
    return value;
}

bool mentionsAddress(const KeepalivedDirective &directive, const QHostAddress &address)
{
    return std::ranges::any_of(directive.arguments + QStringList{directive.keyword},
               [&](const QString &word) {
                   return QHostAddress(word.section(u'/', 0, 0)) == address;
               })
        || std::ranges::any_of(directive.children,
            [&](const KeepalivedDirective &child) { return mentionsAddress(child, address); });
}

/// Returns an upper bound on the time that a VRRP backup waits before it takes over. The wait is
/// shorter than four advertisement intervals (RFC 5798, 6.1).
std::chrono::milliseconds vrrpMasterDownIntervalMax()
{
    double seconds = 1;
    const KeepalivedFile file = readKeepalivedConfig();
    for (const KeepalivedDirective *interval : file.root.findAll({u"advert_int"_s}))
        seconds = std::max(seconds, interval->arguments.value(0).toDouble());
    return std::chrono::milliseconds(qRound64((4 * seconds + 1) * 1000));
}

} // namespace

QString addressOfKeepalived(const config::Config &config, const QString &directory)
{
    const KeepalivedFile file = readKeepalivedConfig(directory);
    for (const drivers::InterfaceAddress &one : floatingAddressesOf(config)) {
        QString host = one.address.section(u'/', 0, 0);
        if (mentionsAddress(file.root, QHostAddress(host)))
            return host;
    }
    return {};
}

KeepalivedFile readKeepalivedConfig(const QString &directory)
{
    const QString id
        = keepalivedOption(u"-i|--config-id"_s, QSysInfo::machineHostName().section(u'.', 0, 0));
    QString path = directory + u"/keepalived.conf"_s;
    if (directory == kKeepalivedConfigDirectory)
        path = keepalivedOption(u"-f|--use-file"_s, path);
    KeepalivedFile all = parseKeepalivedFile(path, id);
    if (QFile::exists(path))
        return all;
    QDirIterator files(directory, {u"*.conf"_s}, QDir::Files, QDirIterator::Subdirectories);
    while (files.hasNext()) {
        const KeepalivedFile file = parseKeepalivedFile(files.next(), id);
        all.root.children.insert(
            all.root.children.end(), file.root.children.begin(), file.root.children.end());
        all.problems += file.problems;
    }
    return all;
}

bool isKeepalivedOn()
{
    return systemctl({u"is-active"_s, kKeepalivedUnit})
        || systemctl({u"is-enabled"_s, kKeepalivedUnit});
}

Result<void> disableAndKillKeepalived()
{
    if (const auto disabled = systemctl({u"disable"_s, kKeepalivedUnit}); !disabled)
        return fail(disabled.error());
    // Freeze all keepalived processes before killing them. A process that notices the death of
    // another would clean up, which removes the virtual IPs.
    static_cast<void>(systemctl({u"kill"_s, u"--signal=STOP"_s, kKeepalivedUnit}));
    static_cast<void>(systemctl({u"kill"_s, u"--signal=KILL"_s, kKeepalivedUnit}));
    const auto stopped = systemctl({u"stop"_s, kKeepalivedUnit});
    static_cast<void>(systemctl({u"reset-failed"_s, kKeepalivedUnit}));
    return stopped ? Result<void>() : fail(stopped.error());
}

bool doesBackupTakeOver(const QString &floating, int port)
{
    return waitUnlessInterrupted(
        [&] { return isTakenElsewhere(floating, port); }, vrrpMasterDownIntervalMax());
}

Result<void> enableAndStartKeepalived()
{
    if (const auto started = systemctl({u"enable"_s, u"--now"_s, kKeepalivedUnit}); !started)
        return fail(started.error());
    std::this_thread::sleep_for(vrrpMasterDownIntervalMax());
    return {};
}

} // namespace clustd::provisioning
