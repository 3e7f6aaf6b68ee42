#pragma once

#include "drivers/systemd/unit_names.h"

#include <QDBusArgument>
#include <QDBusConnection>
#include <QDBusMessage>
#include <QDBusMetaType>
#include <QDBusObjectPath>
#include <QDBusVariant>
#include <QDBusVirtualObject>
#include <QFile>
#include <QHash>
#include <QProcess>
#include <QStandardPaths>
#include <QTemporaryDir>
#include <QTest>
#include <QTimer>

#include <functional>

#include <signal.h>

namespace clustd::drivers {

/// (uo): number and path of a job.
struct JobRef
{
    uint number = 0;
    QDBusObjectPath path = QDBusObjectPath(QStringLiteral("/"));
};
inline QDBusArgument &operator<<(QDBusArgument &argument, const JobRef &job)
{
    argument.beginStructure();
    argument << job.number << job.path;
    argument.endStructure();
    return argument;
}
inline const QDBusArgument &operator>>(const QDBusArgument &argument, JobRef &job)
{
    argument.beginStructure();
    argument >> job.number >> job.path;
    argument.endStructure();
    return argument;
}

/// (sst): one OnCalendar= of a timer.
struct CalendarRef
{
    QString expression;
};
inline QDBusArgument &operator<<(QDBusArgument &argument, const CalendarRef &calendar)
{
    argument.beginStructure();
    argument << QStringLiteral("OnCalendar") << calendar.expression << qulonglong(0);
    argument.endStructure();
    return argument;
}
inline const QDBusArgument &operator>>(const QDBusArgument &argument, CalendarRef &calendar)
{
    QString key;
    qulonglong next = 0;
    argument.beginStructure();
    argument >> key >> calendar.expression >> next;
    argument.endStructure();
    return argument;
}

} // namespace clustd::drivers
Q_DECLARE_METATYPE(clustd::drivers::JobRef)
Q_DECLARE_METATYPE(clustd::drivers::CalendarRef)

namespace clustd::drivers {

/// What answers as systemd on a message bus of the test's own, with the faults that a real one
/// shows too seldom. `systemctl` and `journalctl` are scripts that tell what they were asked: no
/// test may reach the systemd of the host.
class FakeSystemd : public QDBusVirtualObject
{
public:
    enum class Fault { None, Silent, Refuses, Nonsense };

    FakeSystemd()
    {
        qDBusRegisterMetaType<JobRef>();
        qDBusRegisterMetaType<CalendarRef>();
        qDBusRegisterMetaType<QList<CalendarRef>>();
        for (const QString &name : {QStringLiteral("systemctl"), QStringLiteral("busctl")})
            script(name,
                QStringLiteral("#!/bin/sh\necho \"$@\" >> '%1'\n[ ! -e '%2' ]\n")
                    .arg(path(QStringLiteral("asked-") + name), path(QStringLiteral("broken"))));
        script(QStringLiteral("journalctl"), QStringLiteral("#!/bin/sh\necho 'bind() failed'\n"));
        qputenv("PATH", QFile::encodeName(m_folder.path()) + ":/usr/bin:/bin");
        qputenv("DBUS_SYSTEM_BUS_ADDRESS", address().toLocal8Bit());
        qunsetenv("INVOCATION_ID"); // This test may run in a service itself.
    }
    ~FakeSystemd() override { stopBus(); }

    [[nodiscard]] static bool isBusInstalled()
    {
        return !QStandardPaths::findExecutable(QStringLiteral("dbus-daemon")).isEmpty();
    }
    [[nodiscard]] bool startBus()
    {
        m_bus.start(QStringLiteral("dbus-daemon"),
            {QStringLiteral("--session"), QStringLiteral("--nofork"), QStringLiteral("--nosyslog"),
                QStringLiteral("--address=") + address()});
        return QTest::qWaitFor([this] { return join(); }, 10000);
    }
    void stopBus()
    {
        // A call that Qt's thread still brought afterwards would free the connection twice.
        QDBusConnection(m_name).unregisterObject(
            QStringLiteral("/org/freedesktop/systemd1"), QDBusConnection::UnregisterTree);
        QDBusConnection::disconnectFromBus(m_name);
        m_bus.kill();
        m_bus.waitForFinished(10000);
        QFile::remove(path(QStringLiteral("bus")));
    }

    /// One unit as it is described; what is not set is that of an ordinary stopped service.
    QVariantMap &unit(const QString &name) { return m_units[name]; }

    /// Another name of the unit @p name: what is asked under it is answered of that.
    void addAlias(const QString &alias, const QString &name) { m_aliases[pathOf(alias)] = name; }

    /// A change that is told, twice, as the real one does.
    void become(const QString &name, const QString &active, const QString &sub,
        const QString &result = QStringLiteral("success"))
    {
        unit(name)[QStringLiteral("ActiveState")] = active;
        unit(name)[QStringLiteral("SubState")] = sub;
        unit(name)[QStringLiteral("Result")] = result;
        unit(name)[QStringLiteral("StateChangeTimestampMonotonic")] = ++m_stateChanges;
        tell(name);
        tell(name);
    }
    void tell(const QString &name, const QString &interface = QStringLiteral("Unit"))
    {
        QDBusMessage signal = QDBusMessage::createSignal(pathOf(name),
            QStringLiteral("org.freedesktop.DBus.Properties"), QStringLiteral("PropertiesChanged"));
        signal.setArguments({QString(QStringLiteral("org.freedesktop.systemd1.") + interface),
            describe(pathOf(name)), QStringList()});
        QDBusConnection(m_name).send(signal);
    }
    void endJob(const QString &name, const QString &result)
    {
        unit(name).remove(QStringLiteral("Job"));
        QDBusMessage signal
            = QDBusMessage::createSignal(QStringLiteral("/org/freedesktop/systemd1"),
                QStringLiteral("org.freedesktop.systemd1.Manager"), QStringLiteral("JobRemoved"));
        signal.setArguments({1U, QVariant::fromValue(jobPath()), name, result});
        QDBusConnection(m_name).send(signal);
    }
    void setJob(const QString &name, const QString &type)
    {
        m_jobType = type;
        unit(name)[QStringLiteral("Job")] = QVariant::fromValue(JobRef{1, jobPath()});
    }

    bool handleMessage(const QDBusMessage &message, const QDBusConnection &connection) override
    {
        const QString method = message.member();
        const QString name = message.arguments().value(0).toString();
        if (method != QStringLiteral("GetAll") && method != QStringLiteral("Get"))
            calls += method == QStringLiteral("Subscribe") ? method : method + u' ' + name;
        switch (faults.value(method, Fault::None)) {
        case Fault::Silent:
            return true;
        case Fault::Refuses:
            connection.send(
                message.createErrorReply(QStringLiteral("org.freedesktop.DBus.Error.AccessDenied"),
                    QStringLiteral("Permission denied")));
            return true;
        case Fault::Nonsense:
            connection.send(message.createReply(QStringLiteral("nonsense")));
            return true;
        case Fault::None:
            break;
        }
        if (method == QStringLiteral("GetAll")) {
            connection.send(message.createReply(describe(message.path())));
        } else if (method == QStringLiteral("Get")) {
            connection.send(
                message.createReply(QVariant::fromValue(QDBusVariant(QVariant(m_jobType)))));
        } else if (method == QStringLiteral("StartUnit")) {
            // The end of the job may be told before the answer to the call.
            setJob(name, QStringLiteral("start"));
            onStart(name);
            connection.send(message.createReply(QVariant::fromValue(jobPath())));
        } else if (method == QStringLiteral("StopUnit")) {
            onStop(name);
            connection.send(message.createReply(QVariant::fromValue(jobPath())));
        } else if (method == QStringLiteral("GetUnitByPID")) {
            connection.send(message.createReply(QVariant::fromValue(QDBusObjectPath(ownUnit))));
        } else if (method == QStringLiteral("KillUnit")) {
            onKill(name);
            connection.send(message.createReply());
        } else {
            connection.send(message.createReply());
        }
        return true;
    }
    [[nodiscard]] QString introspect(const QString &) const override { return {}; }

    [[nodiscard]] QString path(const QString &name) const { return m_folder.filePath(name); }
    /// What @p program was called with, a line each.
    [[nodiscard]] QString asked(const QString &program = QStringLiteral("systemctl")) const
    {
        QFile file(path(QStringLiteral("asked-") + program));
        return file.open(QIODevice::ReadOnly) ? QString::fromUtf8(file.readAll()) : QString();
    }
    void signalBus(int number) const { ::kill(static_cast<pid_t>(m_bus.processId()), number); }

    QHash<QString, Fault> faults; ///< By method
    QStringList calls;
    QString ownUnit = QStringLiteral("/"); ///< That of the process that asks
    std::function<void(const QString &)> onStart = [this](const QString &name) {
        become(name, QStringLiteral("active"), QStringLiteral("running"));
        endJob(name, QStringLiteral("done"));
    };
    std::function<void(const QString &)> onStop = [this](const QString &name) {
        become(name, QStringLiteral("inactive"), QStringLiteral("dead"));
        endJob(name, QStringLiteral("done"));
    };
    std::function<void(const QString &)> onKill = [](const QString &) {};

private:
    [[nodiscard]] QString address() const
    {
        return QStringLiteral("unix:path=") + path(QStringLiteral("bus"));
    }
    [[nodiscard]] static QDBusObjectPath jobPath()
    {
        return QDBusObjectPath(QStringLiteral("/org/freedesktop/systemd1/job/1"));
    }
    [[nodiscard]] static QString pathOf(const QString &name) { return unitObjectPath(name); }
    bool join()
    {
        static int count = 0;
        m_name = QStringLiteral("fake-%1").arg(++count);
        QDBusConnection connection = QDBusConnection::connectToBus(address(), m_name);
        if (!connection.isConnected()) {
            QDBusConnection::disconnectFromBus(m_name);
            return false;
        }
        return connection.registerVirtualObject(
                   QStringLiteral("/org/freedesktop/systemd1"), this, QDBusConnection::SubPath)
            && connection.registerService(QStringLiteral("org.freedesktop.systemd1"));
    }
    [[nodiscard]] QVariantMap describe(const QString &objectPath) const
    {
        const QString wanted
            = m_aliases.contains(objectPath) ? pathOf(m_aliases[objectPath]) : objectPath;
        QVariantMap result{{QStringLiteral("LoadState"), QStringLiteral("loaded")},
            {QStringLiteral("ActiveState"), QStringLiteral("inactive")},
            {QStringLiteral("SubState"), QStringLiteral("dead")},
            {QStringLiteral("Result"), QStringLiteral("success")},
            {QStringLiteral("UnitFileState"), QStringLiteral("disabled")},
            {QStringLiteral("InvocationID"), QByteArray("\1\2")},
            {QStringLiteral("Job"), QVariant::fromValue(JobRef())}};
        for (auto one = m_units.begin(); one != m_units.end(); ++one) {
            if (pathOf(one.key()) != wanted)
                continue;
            result[QStringLiteral("Id")] = one.key();
            result.insert(*one);
        }
        return result;
    }
    void script(const QString &name, const QString &text)
    {
        QFile file(path(name));
        if (file.open(QIODevice::WriteOnly))
            file.write(text.toUtf8());
        file.setPermissions(QFile::ReadOwner | QFile::WriteOwner | QFile::ExeOwner);
    }

    QTemporaryDir m_folder;
    QProcess m_bus;
    QString m_name;
    QString m_jobType;
    qulonglong m_stateChanges = 0;
    QHash<QString, QVariantMap> m_units;
    QHash<QString, QString> m_aliases; ///< Object path -> the unit's own name
};

} // namespace clustd::drivers
