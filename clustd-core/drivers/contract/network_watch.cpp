#include "drivers/contract/network_watch.h"

#include <QSocketNotifier>

#include <map>
#include <vector>

namespace clustd::drivers {

struct NetworkWatch::Source
{
    explicit Source(std::uint32_t groups)
        : socket(groups)
    {
        notifier.setSocket(socket.descriptor());
        notifier.setEnabled(notifier.isValid());
        QObject::connect(&notifier, &QSocketNotifier::activated, &notifier, [this] { read(); });
    }

    /// The kernel reports an overflow once, ahead of the queued messages, and then drops new ones
    /// silently until the queue is empty. So the queue must be empty before a timer fires.
    void read()
    {
        while (dispatchQueued() == ENOBUFS) {
            for (const NetworkWatch *watch : watches)
                watch->m_timer.start(0);
        }
    }

    /// Returns the errno that has ended the reading.
    int dispatchQueued()
    {
        while (const std::optional<RouteReply> message = socket.next()) {
            const Event event{*message, interfaceIn(*message), addressIn(*message)};
            for (const NetworkWatch *watch : watches) {
                if (watch->m_isRelevant(event))
                    watch->m_timer.start(0);
            }
        }
        return socket.error();
    }

    RouteSocket socket;
    QSocketNotifier notifier{QSocketNotifier::Read};
    std::vector<NetworkWatch *> watches;
};

NetworkWatch::NetworkWatch(std::uint32_t groups, Filter isRelevant, QTimer &timer)
    : m_isRelevant(std::move(isRelevant))
    , m_timer(timer)
{
    static thread_local std::map<std::uint32_t, std::weak_ptr<Source>> sources;
    m_source = sources[groups].lock();
    if (!m_source || error() != 0)
        sources[groups] = m_source = std::make_shared<Source>(groups);
    m_source->watches.push_back(this);
}

NetworkWatch::~NetworkWatch()
{
    std::erase(m_source->watches, this);
}

int NetworkWatch::error() const
{
    return m_source->socket.descriptor() < 0 ? m_source->socket.error() : 0;
}

} // namespace clustd::drivers
