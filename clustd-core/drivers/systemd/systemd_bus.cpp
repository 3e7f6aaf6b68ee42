#include "drivers/systemd/systemd_bus.h"

#include "drivers/contract/timer_limits.h"
#include "drivers/systemd/unit_names.h"
#include "util/log_categories.h"

#include <QDBusArgument>
#include <QDBusPendingCall>
#include <QDBusPendingCallWatcher>

#include <algorithm>
#include <atomic>
#include <utility>

#include <unistd.h>

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr std::chrono::milliseconds kAgainMin = 50ms;
constexpr std::chrono::milliseconds kAgainMax = 2s;
/// A bus that hangs keeps each connection that was ever tried, so one is given up late.
constexpr Duration kJoinWithin = 60s;

constexpr auto kBus = "org.freedesktop.DBus"_L1;
constexpr auto kBusPath = "/org/freedesktop/DBus"_L1;
constexpr auto kSystemd = "org.freedesktop.systemd1"_L1;
constexpr auto kSystemdPath = "/org/freedesktop/systemd1"_L1;
constexpr auto kManager = "org.freedesktop.systemd1.Manager"_L1;
constexpr auto kUnit = "org.freedesktop.systemd1.Unit"_L1;
constexpr auto kProperties = "org.freedesktop.DBus.Properties"_L1;

} // namespace

SystemdBus::SystemdBus(bool isOfUser, QObject *parent)
    : QObject(parent)
    , m_isOfUser(isOfUser)
    , m_connection(QString())
    , m_again(this)
{
    m_again.setSingleShot(true);
    connect(&m_again, &QTimer::timeout, this, &SystemdBus::connectNow);
}

SystemdBus::~SystemdBus()
{
    dropConnection();
}

void SystemdBus::open()
{
    if (m_name.isEmpty() && !m_again.isActive())
        connectNow();
}

QString SystemdBus::trouble() const
{
    return m_trouble.isEmpty() ? u"the message bus does not respond"_s : m_trouble;
}

QString SystemdBus::address() const
{
    const QString told
        = qEnvironmentVariable(m_isOfUser ? "DBUS_SESSION_BUS_ADDRESS" : "DBUS_SYSTEM_BUS_ADDRESS");
    if (!told.isEmpty())
        return told;
    if (!m_isOfUser)
        return u"unix:path=/run/dbus/system_bus_socket"_s;
    return u"unix:path=%1/bus"_s.arg(
        qEnvironmentVariable("XDG_RUNTIME_DIR", u"/run/user/%1"_s.arg(::geteuid())));
}

// ---- joining

void SystemdBus::connectNow()
{
    static std::atomic<quint64> count = 0;
    m_name = u"clustd-systemd-%1"_s.arg(++count);
    m_connection = QDBusConnection::connectToPeer(address(), m_name);
    if (!m_connection.isConnected()) {
        close(m_connection.lastError().message());
        return;
    }
    if (!std::ranges::all_of(
            wantedSignals(), [this](const Signal &one) { return listenTo(one); })) {
        close(u"cannot subscribe to systemd's signals"_s);
        return;
    }

    send(kBus, kBusPath, kBus, u"Hello"_s, {}, kJoinWithin, [this](const QDBusMessage &reply) {
        if (reply.type() == QDBusMessage::ErrorMessage)
            close(reply.errorMessage());
    });
    send(kBus, kBusPath, kBus, u"AddMatch"_s,
        {u"type='signal',sender='%1',member='NameOwnerChanged',arg0='%2'"_s.arg(kBus, kSystemd)},
        kJoinWithin, {});
    for (const QString &unit : std::as_const(m_units))
        askForSignalsOf(unit);
    subscribe();
}

void SystemdBus::follow(const QStringList &units)
{
    for (const QString &unit : units) {
        if (m_units.contains(unit))
            continue;
        m_units += unit;
        if (!m_name.isEmpty() && listenTo(changeOf(unit)))
            askForSignalsOf(unit);
    }
}

SystemdBus::Signal SystemdBus::changeOf(const QString &unit)
{
    return {unitObjectPath(unit), kProperties, u"PropertiesChanged"_s,
        SLOT(onPropertiesChanged(QDBusMessage))};
}

QList<SystemdBus::Signal> SystemdBus::wantedSignals() const
{
    QList<Signal> wanted{{u"/org/freedesktop/DBus/Local"_s, kBus + u".Local"_s, u"Disconnected"_s,
                             SLOT(onDisconnected())},
        {kBusPath, kBus, u"NameOwnerChanged"_s, SLOT(onOwnerChanged(QDBusMessage))},
        {kSystemdPath, kManager, u"JobRemoved"_s, SLOT(onJobRemoved(QDBusMessage))},
        {kSystemdPath, kManager, u"Reloading"_s, SLOT(onReloading(QDBusMessage))}};
    for (const QString &unit : m_units)
        wanted += changeOf(unit);
    return wanted;
}

bool SystemdBus::listenTo(const Signal &wanted)
{
    return m_connection.connect({}, wanted.path, wanted.interface, wanted.name, this, wanted.slot);
}

void SystemdBus::askForSignalsOf(const QString &unit)
{
    for (const QString &rule :
        {u"type='signal',sender='%1',member='JobRemoved',arg2='%2'"_s.arg(kSystemd, unit),
            u"type='signal',sender='%1',member='Reloading'"_s.arg(kSystemd),
            u"type='signal',sender='%1',path='%2',interface='%3'"_s.arg(
                kSystemd, unitObjectPath(unit), kProperties)})
        send(kBus, kBusPath, kBus, u"AddMatch"_s, {rule}, kJoinWithin, {});
}

/// systemd sends no signals to those who have not asked for them.
void SystemdBus::subscribe()
{
    send(kSystemd, kSystemdPath, kManager, u"Subscribe"_s, {}, kJoinWithin,
        [this](const QDBusMessage &reply) {
            // Said again after systemd has executed itself anew, when it may still know us.
            if (reply.type() == QDBusMessage::ErrorMessage
                && reply.errorName() != u"org.freedesktop.systemd1.AlreadySubscribed") {
                close(reply.errorMessage());
                return;
            }
            m_pause = {};
            m_isReady = true;
            if (!std::exchange(m_trouble, {}).isEmpty())
                qCInfo(lcDrivers) << "systemd responds again";
            Q_EMIT ready();
        });
}

/// Qt frees a connection with its last reference, and every signal on its way here holds one. One
/// that its thread sends off after that would free the connection again, so they end first.
void SystemdBus::dropConnection()
{
    if (m_name.isEmpty())
        return;
    for (const Signal &one : wantedSignals())
        m_connection.disconnect({}, one.path, one.interface, one.name, this, one.slot);
    m_signalledValues.clear();
    m_connection = QDBusConnection(QString());
    QDBusConnection::disconnectFromPeer(std::exchange(m_name, {}));
}

void SystemdBus::close(const QString &why)
{
    if (m_trouble.isEmpty())
        qCWarning(lcDrivers).noquote() << u"no connection to systemd: %1 -> retrying"_s.arg(why);
    m_trouble = why;
    dropConnection();
    m_pause = std::clamp(m_pause * 2, kAgainMin, kAgainMax);
    m_again.start(m_pause);
    if (std::exchange(m_isReady, false))
        Q_EMIT lost();
}

// ---- asking

void SystemdBus::call(const QString &path, const QString &interface, const QString &method,
    const QVariantList &arguments, Duration within, const Then &then)
{
    send(kSystemd, path, interface, method, arguments, within, then);
}

void SystemdBus::callManager(
    const QString &method, const QVariantList &arguments, Duration within, const Then &then)
{
    send(kSystemd, kSystemdPath, kManager, method, arguments, within, then);
}

QDBusMessage SystemdBus::callAndWait(const QString &path, const QString &interface,
    const QString &method, const QVariantList &arguments, Duration within)
{
    QDBusMessage message = QDBusMessage::createMethodCall(kSystemd, path, interface, method);
    message.setArguments(arguments);
    message.setAutoStartService(false);
    return m_connection.call(message, QDBus::Block, static_cast<int>(timerSpan(within).count()));
}

QDBusMessage SystemdBus::callManagerAndWait(
    const QString &method, const QVariantList &arguments, Duration within)
{
    return callAndWait(kSystemdPath, kManager, method, arguments, within);
}

void SystemdBus::send(const QString &service, const QString &path, const QString &interface,
    const QString &method, const QVariantList &arguments, Duration within, const Then &then)
{
    QDBusMessage message = QDBusMessage::createMethodCall(service, path, interface, method);
    message.setArguments(arguments);
    // A call must not make the bus start a second systemd.
    message.setAutoStartService(false);
    const auto milliseconds = static_cast<int>(timerSpan(within).count());
    auto *watcher
        = new QDBusPendingCallWatcher(m_connection.asyncCall(message, milliseconds), this);
    connect(
        watcher, &QDBusPendingCallWatcher::finished, this, [this, watcher, then, name = m_name] {
            watcher->deleteLater();
            if (then && name == m_name) // Else it came over an earlier connection.
                then(watcher->reply());
        });
}

// ---- hearing

void SystemdBus::onReloading(const QDBusMessage & /*message*/)
{
    Q_EMIT changed();
}

/// Ignores a signal that repeats the previous values. A query makes systemd load a stopped unit,
/// such as a timer, and signal the units that it refers to. Another query in response would cause
/// an endless loop. A real change of state always differs, at least in its timestamp.
void SystemdBus::onPropertiesChanged(const QDBusMessage &message)
{
    // interface, values, names of further properties
    const QVariantList arguments = message.arguments();
    auto values = qdbus_cast<QVariantMap>(arguments.value(1));
    // Structures cannot be compared. The only one that matters is the job, whose end has a signal.
    values.removeIf([](QVariantMap::iterator one) { return one->canConvert<QDBusArgument>(); });
    QVariantMap &previous = m_signalledValues[{message.path(), arguments.value(0) == kUnit}];
    if (std::exchange(previous, values) != values || values.isEmpty())
        Q_EMIT changed();
}

void SystemdBus::onJobRemoved(const QDBusMessage &message)
{
    // id, job, unit, result
    const QVariantList arguments = message.arguments();
    if (arguments.size() >= 4 && m_units.contains(arguments[2].toString()))
        Q_EMIT jobEnded(arguments[2].toString(), arguments[3].toString());
}

void SystemdBus::onOwnerChanged(const QDBusMessage &message)
{
    // name, old owner, new owner
    const QVariantList arguments = message.arguments();
    if (arguments.size() < 3 || arguments[0].toString() != kSystemd)
        return;
    if (!arguments[2].toString().isEmpty()) {
        subscribe();
    } else if (std::exchange(m_isReady, false)) {
        m_trouble = u"systemd has left the message bus"_s;
        Q_EMIT lost();
    }
}

void SystemdBus::onDisconnected()
{
    close(u"the message bus closed the connection"_s);
}

} // namespace clustd::drivers
