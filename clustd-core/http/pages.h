#pragma once

#include "http/event_stream.h"
#include "http/role_verdict.h"

#include <QHostAddress>
#include <QJsonArray>

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace clustd::http {

class Tally;

/// What somebody asks, as the parser of HTTP gives it.
struct Request
{
    std::string method;
    std::string path; ///< Without its query
    std::string authorization;
    std::string lastEventId; ///< Of the header, else `since` of the query
    std::string lag = {}; ///< Of the query: "1MB"
    QHostAddress client = {};
};

struct Reply
{
    unsigned status = 200;
    std::string text;
    const char *type = "text/plain; charset=utf-8";
    std::shared_ptr<EventStream> stream; ///< Goes on for as long as somebody reads, after `text`
};

/// What stands at each path: docs/HTTP.md. Knows nothing of sockets.
/// Thread: the one that serves.
class Pages
{
public:
    /// @param token whoever wants more than a yes or no must have it; empty: anybody may
    /// @param tally read on the thread that decides
    Pages(Dispatcher &dispatcher, const Backend &backend, const Tally &tally, std::string token);
    ~Pages();

    using Take = std::function<void(Reply)>;
    /// Calls @p take once, at once or later.
    void serve(const Request &request, Take take);
    /// There are new events.
    void noteEvents();

    /// One status or text of metrics serves all who ask within so long: they cost the thread that
    /// decides some tenths of a millisecond.
    static constexpr Duration kFreshFor = std::chrono::milliseconds(100);
    /// How long that thread may take for one.
    static constexpr Duration kPatience = std::chrono::seconds(1);

private:
    /// A text that is made of what only the thread that decides knows.
    struct CachedText
    {
        std::string text;
        Instant madeAt{};
        bool isAsked = false;
    };

    struct OpenStream
    {
        std::weak_ptr<EventStream> stream;
        QHostAddress client;
    };

    void answer(Question question, Take take, std::optional<std::uint64_t> lagMost = {});
    /// @param make runs on the thread that decides, what it returns on this one
    void show(CachedText &cached, std::function<std::function<std::string()>()> make, Reply shape,
        Reply otherwise, Take take);
    void showCluster(Take take);
    void showSummary(Take take);
    void showMetrics(Take take);
    void follow(const Request &request, Take take);
    [[nodiscard]] bool mayRead(const Request &request) const;

    Dispatcher &m_dispatcher;
    const Backend &m_backend; ///< For questions only
    const Tally &m_tally; ///< The same
    const std::string m_token;
    CachedText m_cluster;
    CachedText m_metrics;
    CachedText m_summary;
    QJsonArray m_stories;
    quint64 m_storiesUpTo = 0; ///< The number of the newest event in them
    std::vector<OpenStream> m_streams;
};

} // namespace clustd::http
