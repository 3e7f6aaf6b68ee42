#include "drivers/systemd/unit_names.h"

#include "util/words.h"

#include <QFileInfo>
#include <QRegularExpression>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr qsizetype kUnitLettersMax = 255; // UNIT_NAME_MAX of systemd

const QStringList &allTypes()
{
    static const QStringList types{u"service"_s, u"mount"_s, u"timer"_s, u"socket"_s, u"path"_s,
        u"target"_s, u"automount"_s, u"swap"_s, u"device"_s, u"slice"_s, u"scope"_s};
    return types;
}

QString typeOf(const QString &unit)
{
    const QString type = unit.section(u'.', -1);
    return unit.contains(u'.') && allTypes().contains(type) ? type : QString();
}

/// Whether it starts another unit when something happens.
bool isTrigger(const QString &unit)
{
    return QStringList{u"timer"_s, u"socket"_s, u"path"_s}.contains(typeOf(unit));
}

bool isAsciiLetterOrDigit(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

QString hex(char c)
{
    return QString::fromLatin1(QByteArray(1, c).toHex());
}

/// As systemd-escape(1) writes a name into the name of a slice, where '-' has a meaning.
QString escapedForSlice(const QString &prefix)
{
    QString result;
    for (const char c : prefix.toUtf8()) {
        if (isAsciiLetterOrDigit(c) || c == ':' || c == '_' || c == '.')
            result += QLatin1Char(c);
        else
            result += u"\\x"_s + hex(c);
    }
    return result;
}

/// As systemd keeps the names of control groups apart from the kernel's files in them:
/// "_io.service".
QString escapedForGroup(const QString &unit)
{
    static const QStringList controllers{u"cpu"_s, u"cpuacct"_s, u"cpuset"_s, u"io"_s, u"blkio"_s,
        u"memory"_s, u"devices"_s, u"pids"_s};
    const bool isTaken = unit.startsWith(u'_') || unit.startsWith(u"cgroup.")
        || controllers.contains(unit.left(unit.lastIndexOf(u'.')));
    return isTaken ? u'_' + unit : unit;
}

/// "system-foo.slice" lies in "system.slice": "/system.slice/system-foo.slice".
QString pathOfSlice(const QString &slice)
{
    const QString name = slice.chopped(slice.endsWith(u".slice") ? 6 : 0);
    if (name == u"-" || name.isEmpty())
        return {};
    QString path;
    for (qsizetype dash = name.indexOf(u'-'); dash > 0; dash = name.indexOf(u'-', dash + 1))
        path += u'/' + name.left(dash) + u".slice"_s;
    return path + u'/' + name + u".slice"_s;
}

} // namespace

QString fullUnitName(const QString &text)
{
    return typeOf(text).isEmpty() ? text + u".service"_s : text;
}

std::optional<NameFault> unitNameFault(const QString &unit)
{
    static const QRegularExpression form(u"^[A-Za-z0-9:_.\\\\@-]+$"_s);
    const QString type = typeOf(unit);
    if (!form.match(unit).hasMatch() || unit.size() > kUnitLettersMax || unit.startsWith(u'-')
        || unit.startsWith(u'.'))
        return NameFault{quoted(unit) + u" is not a unit name"_s,
            u"write it as shown by 'systemctl': nginx.service"_s};
    if (unit.contains(u"@."))
        return NameFault{quoted(unit) + u" is a template"_s,
            u"name one instance of it: %1"_s.arg(QString(unit).replace(u"@."_s, u"@main."_s))};
    if (type == u"target")
        return NameFault{u"stopping a target does not stop its services"_s,
            u"configure each of its services as a driver, in start order"_s};
    if (type != u"service" && type != u"mount" && !isTrigger(unit))
        return NameFault{u"a .%1 unit cannot move with the master"_s.arg(type),
            u"name a .service, .mount, .timer, .socket or .path"_s};
    return std::nullopt;
}

QStringList unitsOf(const QString &unit)
{
    if (!isTrigger(unit))
        return {unit};
    return {unit, unit.left(unit.lastIndexOf(u'.')) + u".service"_s};
}

QString installedName(const QString &unit)
{
    // As systemd.unit(5) has them, the first one first.
    for (const QString &folder :
        {u"/etc/systemd/system"_s, u"/run/systemd/system"_s, u"/usr/local/lib/systemd/system"_s,
            u"/usr/lib/systemd/system"_s, u"/lib/systemd/system"_s}) {
        const QFileInfo file(folder + u'/' + unit);
        const QString target = file.isSymLink() ? QFileInfo(file.symLinkTarget()).fileName() : unit;
        // A link to /dev/null masks it, and one to a file elsewhere installs that.
        if (file.isSymLink() && typeOf(target) == typeOf(unit) && !typeOf(target).isEmpty()
            && target != unit)
            return installedName(target);
        if (file.exists())
            return unit;
    }
    return unit;
}

bool isMountUnit(const QString &unit)
{
    return typeOf(unit) == u"mount";
}

QString mountPointOfUnit(const QString &unit)
{
    if (!isMountUnit(unit))
        return {};
    QByteArray path = unit.section(u'.', 0, -2).toUtf8();
    path.replace('-', '/').replace("\\x", "%");
    return path == "/" ? u"/"_s
                       : u"/%1"_s.arg(QString::fromUtf8(QByteArray::fromPercentEncoding(path)));
}

QString unitObjectPath(const QString &unit)
{
    QString path = u"/org/freedesktop/systemd1/unit/"_s;
    bool isFirst = true;
    for (const char c : unit.toUtf8()) {
        const bool isDigit = c >= '0' && c <= '9';
        if (isAsciiLetterOrDigit(c) && !(isFirst && isDigit))
            path += QLatin1Char(c);
        else
            path += u'_' + hex(c);
        isFirst = false;
    }
    return path;
}

QString unitInterface(const QString &unit)
{
    const QString type = typeOf(unit);
    return u"org.freedesktop.systemd1."_s + type.left(1).toUpper() + type.mid(1);
}

QString controlGroupIn(const QString &slice, const QString &unit, bool isOfUser)
{
    const QString above
        = isOfUser ? u"/user.slice/user-%1.slice/user@%1.service"_s.arg(::geteuid()) : QString();
    return above + pathOfSlice(slice) + u'/' + escapedForGroup(unit);
}

QString orderingSlice(const QString &unit)
{
    return u"clustd_%1.slice"_s.arg(escapedForSlice(unit));
}

} // namespace clustd::drivers
