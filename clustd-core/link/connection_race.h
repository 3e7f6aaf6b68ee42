#pragma once

#include "link/disconnection.h"
#include "link/source_address.h"
#include "util/clock.h"

#include <QHostAddress>
#include <QObject>
#include <QTimer>
#include <QUrl>

#include <memory>
#include <vector>

QT_BEGIN_NAMESPACE
class QWebSocket;
QT_END_NAMESPACE

namespace clustd::link {

/// Opens one WebSocket to a host that may have several addresses ("Happy Eyeballs", RFC 8305): the
/// next address is tried while the last one still keeps silent, and the first that upgrades wins.
///
/// Thread: the one that made it.
/// Owner:  any; what is under way ends with it.
/// Errors: lost(), once, when no address is left.
class ConnectionRace : public QObject
{
    Q_OBJECT
public:
    ConnectionRace(QUrl uri, const Clock &clock, QObject *parent);
    ~ConnectionRace() override;

    void setSourcePolicy(const SourcePolicy &policy) { m_source = policy; }
    /// Looks the host up, unless it is an address, and begins. @p failed: where earlier attempts
    /// ended, see orderToTry().
    void start(const std::vector<QHostAddress> &failed);
    /// Begins with these addresses of the host, in this order.
    void startWith(const std::vector<QHostAddress> &addresses);

    /// Whether an address has accepted the TCP connection.
    [[nodiscard]] bool isAccepted() const;

    /// Without the one that won.
    enum class Whose { AllOthers, Failed };
    [[nodiscard]] std::vector<QHostAddress> addressesOf(Whose whose) const;
    /// What became of those that were tried: "2001:db8::9: no answer; 10.0.0.1: Connection
    /// refused". Empty: none has failed yet.
    [[nodiscard]] QString failures() const;

Q_SIGNALS:
    /// @p socket is a child of the race: the receiver takes it over at once, since its first
    /// message may follow in the same turn.
    void won(QWebSocket *socket);
    void lost(const clustd::link::Disconnection &ending);

private:
    struct Attempt;

    /// Gives up what is overdue, begins what is due, and sets the timer for the rest.
    void goOn();
    [[nodiscard]] Instant nextIsDue() const;
    void open(Attempt &attempt);
    void prepareSocketOf(const Attempt &attempt) const;
    void onUpgraded(Attempt &attempt);
    void onFailed(Attempt &attempt, const QString &why);
    static void drop(Attempt &attempt);
    void lose(const Disconnection &ending);

    const QUrl m_uri;
    const Clock &m_clock;
    SourcePolicy m_source;
    std::vector<std::unique_ptr<Attempt>> m_attempts; ///< In order
    std::size_t m_begun = 0; ///< So many of them
    QTimer m_timer;
    const Attempt *m_winner = nullptr;
    bool m_isOver = false;
};

} // namespace clustd::link
