#include "drivers/container/docker_events.h"

#include "drivers/container/docker_command.h"

namespace clustd::drivers {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;

namespace {

constexpr Duration kEventStreamTimeout = 24h; ///< After this time, `docker events` is restarted.
constexpr std::chrono::milliseconds kReconnectInterval = 1s;

} // namespace

DockerEvents::DockerEvents(QObject *parent)
    : QObject(parent)
    , m_reconnectTimer(this)
{
    m_reconnectTimer.setSingleShot(true);
    connect(&m_reconnectTimer, &QTimer::timeout, this, &DockerEvents::startEventsCommand);
}

void DockerEvents::ensureListening()
{
    if (!m_eventsCommand && !m_reconnectTimer.isActive())
        startEventsCommand();
}

void DockerEvents::startEventsCommand()
{
    QStringList arguments{u"events"_s, u"--since"_s, QString::number(m_eventsSinceUnixTime),
        u"--format"_s, u"{{.Action}} {{.Actor.ID}} {{.Actor.Attributes.signal}}"_s};
    for (const QString &one :
        {u"type=container"_s, u"event=create"_s, u"event=start"_s, u"event=kill"_s, u"event=die"_s})
        arguments += {u"--filter"_s, one};
    m_eventsCommand = new CommandRun(this);
    m_eventsCommand->start(dockerCommand(arguments), u"events"_s,
        {kEventStreamTimeout, Duration::zero(), kKillWithin}, [this](const Outcome &) {
            m_eventsCommand->deleteLater();
            m_eventsCommand = nullptr;
            m_eventsSinceUnixTime = QDateTime::currentSecsSinceEpoch();
            m_reconnectTimer.start(kReconnectInterval);
            Q_EMIT disconnected();
        });
    if (const OutputReader *reader = m_eventsCommand->output())
        connect(reader, &OutputReader::line, this, [this](const QString &line) {
            if (line.startsWith("kill "_L1)) {
                Q_EMIT containerSignalled(line.section(u' ', 1, 1), line.section(u' ', 2).toInt());
                return;
            }
            if (!line.startsWith("die "_L1))
                Q_EMIT containerCreatedOrStarted();
            Q_EMIT containerStateChanged();
        });
}

} // namespace clustd::drivers
