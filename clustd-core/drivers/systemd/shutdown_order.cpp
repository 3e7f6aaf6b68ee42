#include "drivers/systemd/shutdown_order.h"

#include <QDBusObjectPath>
#include <QDBusVariant>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kShutdownOrderDbusTimeout = 5s;

} // namespace

void findShutdownOrder(SystemdBus &bus, const QString &slice, const QStringList &units,
    const std::function<void(const QStringList &)> &then)
{
    // INVOCATION_ID is set if clustd runs as a systemd service.
    if (!qEnvironmentVariableIsSet("INVOCATION_ID"))
        return;
    bus.callManager(u"GetUnitByPID"_s, {static_cast<uint>(::getpid())}, kShutdownOrderDbusTimeout,
        [slice, units, then](const QDBusMessage &reply) {
            const QString path = reply.arguments().value(0).value<QDBusObjectPath>().path();
            const QString clustdUnit = QString::fromUtf8(
                QByteArray::fromPercentEncoding(path.section(u'/', -1).toLatin1(), '_'));
            if (!clustdUnit.endsWith(u".service"))
                return;
            const QString text = u"%1 is stopped after %2"_s.arg(units.first(), clustdUnit);
            then(QStringList{u"busctl"_s, u"--quiet"_s, u"call"_s, u"org.freedesktop.systemd1"_s,
                     u"/org/freedesktop/systemd1"_s, u"org.freedesktop.systemd1.Manager"_s,
                     u"StartTransientUnit"_s, u"ssa(sv)a(sa(sv))"_s, slice, u"replace"_s, u"3"_s,
                     u"Description"_s, u"s"_s, text, u"Before"_s, u"as"_s, u"1"_s, clustdUnit,
                     u"After"_s, u"as"_s, QString::number(units.size())}
                + units + QStringList{u"0"_s});
        });
}

void releaseShutdownOrder(SystemdBus &bus, const QString &slice)
{
    bus.callManager(u"StopUnit"_s, {slice, u"ignore-dependencies"_s}, kShutdownOrderDbusTimeout);
}

void unblockStopAtShutdown(SystemdBus &bus, const QStringList &units)
{
    const auto unblockIf = [&bus, units](const QString &path, const QString &interface,
                               const QString &property, const QString &value) {
        bus.call(path, u"org.freedesktop.DBus.Properties"_s, u"Get"_s, {interface, property},
            kShutdownOrderDbusTimeout, [&bus, units, value](const QDBusMessage &reply) {
                if (reply.arguments().value(0).value<QDBusVariant>().variant().toString() != value)
                    return;
                for (const QString &unit : units)
                    bus.callManager(
                        u"StopUnit"_s, {unit, u"ignore-dependencies"_s}, kShutdownOrderDbusTimeout);
            });
    };
    unblockIf(u"/org/freedesktop/systemd1/unit/self"_s, u"org.freedesktop.systemd1.Unit"_s,
        u"ActiveState"_s, u"deactivating"_s);
    unblockIf(u"/org/freedesktop/systemd1"_s, u"org.freedesktop.systemd1.Manager"_s,
        u"SystemState"_s, u"stopping"_s);
}

} // namespace clustd::drivers
