#include "http/event_stream.h"

#include "control/output.h"

#include <QJsonDocument>

#include <algorithm>
#include <cstring>
#include <utility>

namespace clustd::http {

using namespace Qt::Literals::StringLiterals;

namespace {

constexpr std::size_t kPage = 100;

} // namespace

std::string toText(const control::EventEntry &entry)
{
    QJsonObject object = control::toJson(control::withholdOutput(entry));
    object.insert(u"group"_s, u"main"_s);
    // Other machines name events too, and a line break in a name would begin a field.
    const QByteArray name = entry.event.toUtf8().toPercentEncoding();
    return "id: " + std::to_string(entry.seq) + "\nevent: " + name.toStdString()
        + "\ndata: " + QJsonDocument(object).toJson(QJsonDocument::Compact).toStdString() + "\n\n";
}

EventStream::EventStream(
    Dispatcher &dispatcher, const Backend &backend, std::optional<quint64> since)
    : m_dispatcher(dispatcher)
    , m_backend(backend)
    , m_since(since)
    , m_text("retry: 1000\n\n")
{
}

std::size_t EventStream::read(std::span<char> into, Dispatcher::Task ready)
{
    if (m_text.empty()) {
        m_ready = std::move(ready);
        fetch();
        breakSilence();
        return 0;
    }
    const std::size_t size = std::min(into.size(), m_text.size());
    std::memcpy(into.data(), m_text.data(), size);
    m_text.erase(0, size);
    return size;
}

void EventStream::fetch()
{
    if (std::exchange(m_isAsked, true))
        return;
    m_hasGrown = false;
    m_dispatcher.ask([self = shared_from_this(), since = m_since] {
        return Dispatcher::Task(
            [self, events = self->m_backend.eventsAfter(since, kPage)] { self->take(events); });
    });
}

void EventStream::take(const Backend::Events &events)
{
    m_isAsked = false;
    m_since = events.next;
    for (const control::EventEntry &entry : events.entries)
        m_text += toText(entry);
    if (!m_text.empty())
        wake();
    else if (m_hasGrown && m_ready)
        fetch();
}

void EventStream::noteGrown()
{
    m_hasGrown = true;
    if (m_ready && !m_isAsked)
        fetch();
}

void EventStream::wake()
{
    if (const Dispatcher::Task ready = std::exchange(m_ready, {}))
        ready();
}

void EventStream::breakSilence()
{
    if (std::exchange(m_isSilenceWatched, true))
        return;
    m_dispatcher.await(m_dispatcher.now() + kSilenceMax, [self = shared_from_this()](bool isOver) {
        if (self->m_ready && !isOver)
            return false;
        self->m_isSilenceWatched = false;
        if (self->m_ready) {
            self->m_text = ":\n\n"; // A comment
            self->wake();
        }
        return true;
    });
}

void EventStream::leave()
{
    m_ready = {};
}

} // namespace clustd::http
