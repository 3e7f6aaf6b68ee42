#include "http/pages.h"

#include "control/output.h"
#include "crypto/primitives.h"
#include "http/metrics.h"
#include "http/summary.h"
#include "util/find_by.h"

#include <QJsonDocument>

#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>

namespace clustd::http {

namespace {

constexpr std::size_t kStreamsMax = 32;
constexpr std::ptrdiff_t kStreamsPerAddressMax = 8;
constexpr std::string_view kGroup = "/groups/main";
constexpr const char *kJson = "application/json";

enum class Page { Health, Master, Replica, InService, Browser, Summary, Cluster, Events, Metrics };

struct Place
{
    std::string_view path;
    Page page;
};
constexpr std::array kPlaces{
    Place{"/", Page::Browser},
    Place{"/health", Page::Health},
    Place{"/master", Page::Master},
    Place{"/primary", Page::Master},
    Place{"/replica", Page::Replica},
    Place{"/backup", Page::Replica},
    Place{"/in-service", Page::InService},
    Place{"/summary", Page::Summary},
    Place{"/cluster", Page::Cluster},
    Place{"/events", Page::Events},
    Place{"/metrics", Page::Metrics},
};

/// @p path with or without the name of the group: there is one.
const Place *find(std::string_view path)
{
    if (path.substr(0, kGroup.size()) == kGroup)
        path.remove_prefix(kGroup.size());
    return findBy(kPlaces, &Place::path, path);
}

Reply refusal(unsigned status, std::string text)
{
    Reply reply;
    reply.status = status;
    reply.text = std::move(text);
    return reply;
}

Reply toReply(const Verdict &verdict)
{
    return refusal(verdict.isYes ? 200 : 503, std::string(verdict.why) + '\n');
}

std::string pathList()
{
    std::string list = "Not found. These paths exist:";
    for (const Place &place : kPlaces)
        list.append(" ").append(place.path);
    return list + '\n';
}

std::optional<quint64> numberOf(const std::string &text)
{
    quint64 number = 0;
    const char *end = text.data() + text.size();
    const auto [rest, error] = std::from_chars(text.data(), end, number);
    return error == std::errc() && rest == end ? std::optional(number) : std::nullopt;
}

/// "500kB", "16MB", "1024"
std::optional<std::uint64_t> sizeOf(const std::string &text)
{
    std::uint64_t number = 0;
    const char *end = text.data() + text.size();
    const auto [rest, error] = std::from_chars(text.data(), end, number);
    if (error != std::errc() || number > (std::uint64_t(1) << 32U))
        return std::nullopt;
    using Unit = std::pair<std::string_view, unsigned>;
    constexpr std::array kUnits{
        Unit{"", 0}, Unit{"B", 0}, Unit{"kB", 10}, Unit{"KB", 10}, Unit{"MB", 20}, Unit{"GB", 30}};
    for (const auto &[unit, bits] : kUnits) {
        if (std::string_view(rest, std::size_t(end - rest)) == unit)
            return number << bits;
    }
    return std::nullopt;
}

crypto::Bytes bytesOf(std::string_view text)
{
    return {reinterpret_cast<const std::uint8_t *>(text.data()), text.size()};
}

} // namespace

Pages::Pages(Dispatcher &dispatcher, const Backend &backend, const Tally &tally, std::string token)
    : m_dispatcher(dispatcher)
    , m_backend(backend)
    , m_tally(tally)
    , m_token(std::move(token))
{
}

Pages::~Pages() = default;

void Pages::serve(const Request &request, Take take)
{
    constexpr std::array kMethods{"GET", "HEAD", "OPTIONS"};
    if (std::find(kMethods.begin(), kMethods.end(), request.method) == kMethods.end())
        return take(refusal(405, "Only GET, HEAD and OPTIONS are allowed.\n"));
    const Place *place = find(request.path);
    if (!place)
        return take(refusal(404, pathList()));
    // Load balancers ask with OPTIONS too (HAProxy does unless told otherwise), and mean the
    // answer.
    switch (place->page) {
    case Page::Health:
        return answer(Question::Health, std::move(take));
    case Page::Master:
        return answer(Question::Master, std::move(take));
    case Page::Replica: {
        const std::optional<std::uint64_t> lagMost = sizeOf(request.lag);
        if (!request.lag.empty() && !lagMost)
            return take(refusal(400, "The lag parameter must be a size such as 1MB.\n"));
        return answer(Question::Replica, std::move(take), lagMost);
    }
    case Page::InService:
        return take(toReply(hostVerdict(m_dispatcher.role())));
    case Page::Browser:
    case Page::Summary:
    case Page::Cluster:
    case Page::Events:
    case Page::Metrics:
        break;
    }
    if (request.method == "OPTIONS")
        return take({});
    // It holds nothing of the cluster, and asks for the token itself.
    if (place->page == Page::Browser)
        return take({200, std::string(pageText()), "text/html; charset=utf-8", {}});
    if (!mayRead(request))
        return take(refusal(401, "A bearer token is required: the one in http.token_file.\n"));
    if (place->page == Page::Cluster)
        showCluster(std::move(take));
    else if (place->page == Page::Summary)
        showSummary(std::move(take));
    else if (place->page == Page::Metrics)
        showMetrics(std::move(take));
    else
        follow(request, std::move(take));
}

void Pages::answer(Question question, Take take, std::optional<std::uint64_t> lagMost)
{
    const auto look = [this, question, take = std::move(take), lagMost](bool isOver) {
        std::optional<Verdict> found = verdict(
            question, m_dispatcher.role(), m_dispatcher.now(), m_dispatcher.heartbeat(), lagMost);
        if (!found && isOver)
            found = kStalled;
        if (found)
            take(toReply(*found));
        return found.has_value();
    };
    if (look(false))
        return;
    m_dispatcher.askForWork();
    m_dispatcher.await(m_dispatcher.now() + m_dispatcher.heartbeat(), look);
}

void Pages::show(CachedText &cached, std::function<std::function<std::string()>()> make,
    Reply shape, Reply otherwise, Take take)
{
    const Instant asked = m_dispatcher.now();
    const auto look = [&cached, shape = std::move(shape), otherwise = std::move(otherwise),
                          take = std::move(take), asked](bool isOver) {
        const bool isFresh = !cached.text.empty() && cached.madeAt + kFreshFor >= asked;
        if (!isFresh && !isOver)
            return false;
        Reply reply = isFresh ? shape : otherwise;
        if (isFresh)
            reply.text = cached.text;
        take(std::move(reply));
        return true;
    };
    if (look(false))
        return;
    if (!std::exchange(cached.isAsked, true)) {
        m_dispatcher.ask([this, &cached, make = std::move(make)] {
            return Dispatcher::Task([this, &cached, text = make()] {
                cached = {text(), m_dispatcher.now(), false};
            });
        });
    }
    m_dispatcher.await(asked + kPatience, look);
}

void Pages::showCluster(Take take)
{
    const auto make = [this] {
        return [status = m_backend.clusterStatus()] {
            return QJsonDocument(control::toJson(control::withholdOutput(status)))
                .toJson()
                .toStdString();
        };
    };
    Reply shape;
    shape.type = kJson;
    show(m_cluster, make, shape, toReply(kStalled), std::move(take));
}

void Pages::showSummary(Take take)
{
    constexpr quint64 kEventsRead = 1000;
    // Events are fetched only where there are new ones, and made into stories on this thread.
    const auto make = [this, known = m_storiesUpTo] {
        const quint64 last = m_backend.eventsAfter({}, 0).next;
        Backend::Events events;
        if (last != known)
            events = m_backend.eventsAfter(
                last - (last < kEventsRead ? last : kEventsRead), kEventsRead);
        return
            [this, last, status = m_backend.clusterStatus(), entries = std::move(events.entries)] {
                if (std::exchange(m_storiesUpTo, last) != last)
                    m_stories = lastStories(entries);
                return summaryText(status, m_stories);
            };
    };
    Reply shape;
    shape.type = kJson;
    show(m_summary, make, shape, toReply(kStalled), std::move(take));
}

void Pages::showMetrics(Take take)
{
    if (!hasMetrics())
        return take(refusal(501,
            "This clustd was built without prometheus-cpp, so it has no metrics. "
            "Install that library and build clustd again.\n"));
    const auto make = [this] {
        const control::ClusterStatus status = m_backend.clusterStatus();
        return [text = metricsText(status, m_backend.clusterLinks(), m_tally,
                    m_backend.plannedWork(status))] { return text; };
    };
    Reply shape;
    shape.type = kMetricsType;
    Reply stalled = shape;
    stalled.text = stalledMetricsText(m_tally);
    show(m_metrics, make, shape, stalled, std::move(take));
}

void Pages::follow(const Request &request, Take take)
{
    Reply reply;
    reply.type = "text/event-stream";
    if (request.method == "HEAD")
        return take(std::move(reply));
    const std::optional<quint64> since = numberOf(request.lastEventId);
    if (!since && !request.lastEventId.empty())
        return take(refusal(400, "Last-Event-ID and since must be the number of an event.\n"));
    std::erase_if(m_streams, [](const OpenStream &open) { return open.stream.expired(); });
    if (std::ranges::count(m_streams, request.client, &OpenStream::client) >= kStreamsPerAddressMax)
        return take(refusal(503, "Too many clients at your address are following the events.\n"));
    if (m_streams.size() >= kStreamsMax)
        return take(refusal(503, "Too many clients are following the events.\n"));
    reply.stream = std::make_shared<EventStream>(m_dispatcher, m_backend, since);
    m_streams.push_back({reply.stream, request.client});
    take(std::move(reply));
}

void Pages::noteEvents()
{
    for (const OpenStream &open : m_streams) {
        if (const auto stream = open.stream.lock())
            stream->noteGrown();
    }
}

bool Pages::mayRead(const Request &request) const
{
    if (m_token.empty())
        return true;
    constexpr std::string_view kScheme = "bearer ";
    const std::string_view given = request.authorization;
    const bool isBearer = given.size() > kScheme.size()
        && std::equal(kScheme.begin(), kScheme.end(), given.begin(), [](char wanted, char is) {
               return wanted == (is >= 'A' && is <= 'Z' ? is - 'A' + 'a' : is);
           });
    return isBearer
        && crypto::isEqualConstantTime(bytesOf(given.substr(kScheme.size())), bytesOf(m_token));
}

} // namespace clustd::http
