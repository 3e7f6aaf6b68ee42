#pragma once

#include "util/instant.h"

#include <QDBusConnection>
#include <QDBusMessage>
#include <QHash>
#include <QObject>
#include <QStringList>
#include <QTimer>
#include <QVariantMap>

#include <functional>
#include <utility>

namespace clustd::drivers {

/// A connection to systemd by way of the message bus, made anew for as long as it is needed.
///
/// Qt's own way to join a bus waits for the answer to Hello, up to 25 s where the bus hangs. So the
/// connection is opened as one to a peer, and what joins it to the bus is called like everything
/// else: only the functions named ...AndWait() wait.
///
/// Signals are hints that something may have changed. They come twice, late, or from a stranger, so
/// whoever gets one asks for the state.
///
/// Thread: the one that calls open(), with an event loop. Owner: QObject parent.
class SystemdBus : public QObject
{
    Q_OBJECT
public:
    using Then = std::function<void(const QDBusMessage &)>;

    explicit SystemdBus(bool isOfUser, QObject *parent = nullptr);
    ~SystemdBus() override;

    /// Signals of these units are wanted too. systemd sends them under its own names for them,
    /// never under an alias.
    void follow(const QStringList &units);

    /// Begins to connect. Harmless again.
    void open();
    [[nodiscard]] bool isReady() const { return m_isReady; }
    /// Why it is not ready, for people.
    [[nodiscard]] QString trouble() const;

    /// @p then comes once, from the event loop, with a reply or an error; not at all if the
    /// connection is lost meanwhile, which lost() says.
    void call(const QString &path, const QString &interface, const QString &method,
        const QVariantList &arguments, Duration within, const Then &then = {});
    /// Calls a method of systemd's manager.
    void callManager(const QString &method, const QVariantList &arguments, Duration within,
        const Then &then = {});
    /// The same for a thread whose event loop does not run. They return the reply or an error.
    QDBusMessage callAndWait(const QString &path, const QString &interface, const QString &method,
        const QVariantList &arguments, Duration within);
    QDBusMessage callManagerAndWait(
        const QString &method, const QVariantList &arguments, Duration within);

Q_SIGNALS:
    /// systemd can be asked, for the first time or again: anything may have changed.
    void ready();
    void lost();
    /// Something about one of the units may be different.
    void changed();
    /// A job of one of the units is over. @p result as systemd says it: "done", "dependency" ...
    void jobEnded(const QString &unit, const QString &result);

private Q_SLOTS:
    void onReloading(const QDBusMessage &message);
    void onPropertiesChanged(const QDBusMessage &message);
    void onJobRemoved(const QDBusMessage &message);
    void onOwnerChanged(const QDBusMessage &message);
    void onDisconnected();

private:
    /// One that a slot of this class hears.
    struct Signal
    {
        QString path;
        QString interface;
        QString name;
        const char *slot;
    };

    void connectNow();
    void dropConnection();
    [[nodiscard]] static Signal changeOf(const QString &unit);
    [[nodiscard]] QList<Signal> wantedSignals() const;
    [[nodiscard]] bool listenTo(const Signal &wanted);
    void askForSignalsOf(const QString &unit);
    void subscribe();
    void close(const QString &why);
    void send(const QString &service, const QString &path, const QString &interface,
        const QString &method, const QVariantList &arguments, Duration within, const Then &then);
    [[nodiscard]] QString address() const;

    const bool m_isOfUser;
    QStringList m_units; ///< Whose signals are wanted
    /// The values of the last signal, by object path. Each unit has two entries: true for the
    /// properties of all units, and false for those of its type.
    QHash<std::pair<QString, bool>, QVariantMap> m_signalledValues;
    QString m_name; ///< Of the connection in Qt's table; empty: there is none
    QDBusConnection m_connection;
    bool m_isReady = false;
    QString m_trouble;
    std::chrono::milliseconds m_pause{};
    QTimer m_again;
};

} // namespace clustd::drivers
