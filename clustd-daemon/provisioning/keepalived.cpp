#include "provisioning/keepalived.h"

#include "provisioning/driver_hooks.h"
#include "provisioning/neighbours.h"
#include "provisioning/programs.h"

#include <QDirIterator>
#include <QFile>
#include <QRegularExpression>

#include <thread>

namespace clustd::provisioning {

using namespace Qt::Literals::StringLiterals;

namespace {

const QString kKeepalivedUnit = u"keepalived.service"_s;

/// Returns the text of keepalived's configuration files and of the files that they include, without
/// comments.
QString keepalivedConfigText(const QString &directory = kKeepalivedConfigDirectory)
{
    constexpr qsizetype kFilesMax = 1000;
    static const QRegularExpression comment(u"[#!].*"_s);
    static const QRegularExpression include(
        u"^\\s*include[rmwba]?\\s+\"?([^\\s\"]+)"_s, QRegularExpression::MultilineOption);
    QStringList paths;
    QDirIterator files(directory, {u"*.conf"_s}, QDir::Files, QDirIterator::Subdirectories);
    while (files.hasNext())
        paths += files.next();
    QString all;
    for (qsizetype next = 0; next < std::min(paths.size(), kFilesMax); ++next) {
        QFile file(paths.at(next));
        if (!file.open(QIODevice::ReadOnly))
            continue;
        const QString text = QString::fromUtf8(file.readAll()).remove(comment);
        all += text + u'\n';
        for (const QRegularExpressionMatch &match : include.globalMatch(text)) {
            const QFileInfo pattern(QFileInfo(file).dir(), match.captured(1));
            const QFileInfoList found
                = pattern.dir().entryInfoList({pattern.fileName()}, QDir::Files);
            for (const QFileInfo &one : found)
                paths += one.absoluteFilePath();
        }
        paths.removeDuplicates();
    }
    return all;
}

/// Returns an upper bound on the time that a VRRP backup waits before it takes over. The wait is
/// shorter than four advertisement intervals (RFC 5798, 6.1).
std::chrono::milliseconds vrrpMasterDownIntervalMax()
{
    static const QRegularExpression interval(u"\\badvert_int\\s+([0-9.]+)"_s);
    double seconds = 1;
    const QString text = keepalivedConfigText();
    for (const QRegularExpressionMatch &match : interval.globalMatch(text))
        seconds = std::max(seconds, match.captured(1).toDouble());
    return std::chrono::milliseconds(qRound64((4 * seconds + 1) * 1000));
}

} // namespace

QString addressOfKeepalived(const config::Config &config, const QString &directory)
{
    static const QRegularExpression separators(u"[\\s/{}=]+"_s);
    const QStringList words = keepalivedConfigText(directory).split(separators);
    for (const drivers::InterfaceAddress &one : floatingAddressesOf(config)) {
        QString host = one.address.section(u'/', 0, 0);
        if (words.contains(host, Qt::CaseInsensitive))
            return host;
    }
    return {};
}

QStringList keepalivedExtras()
{
    static const QRegularExpression keyword(
        u"\\b(vrrp_script|track_(process|file)|notify(_[a-z]+)?|virtual_(routes|rules|server))(?=\\s)"_s);
    QStringList found;
    for (const QRegularExpressionMatch &match : keyword.globalMatch(keepalivedConfigText()))
        found += match.captured();
    found.removeDuplicates();
    return found;
}

bool keepalivedUsesOwnInterface(const QString &directory)
{
    static const QRegularExpression option(u"\\buse_(vmac|ipvlan)\\b"_s);
    return option.match(keepalivedConfigText(directory)).hasMatch();
}

QStringList otherAddressesOfKeepalived(const config::Config &config, const QString &directory)
{
    static const QRegularExpression block(u"\\bvirtual_ipaddress(?:_excluded)?\\s*\\{([^}]*)"_s);
    static const QRegularExpression leadingAddress(
        u"^\\s*([0-9a-fA-F:.]{3,})"_s, QRegularExpression::MultilineOption);
    QStringList others;
    for (const QRegularExpressionMatch &list : block.globalMatch(keepalivedConfigText(directory))) {
        for (const QRegularExpressionMatch &line : leadingAddress.globalMatch(list.captured(1)))
            others += line.captured(1).toLower();
    }
    for (const drivers::InterfaceAddress &one : floatingAddressesOf(config))
        others.removeAll(one.address.section(u'/', 0, 0).toLower());
    return others;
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
