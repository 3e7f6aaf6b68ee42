#pragma once

#include "http/acceptor.h"
#include "http/pages.h"
#include "link/admission.h"

#include <map>

struct MHD_Connection;
struct MHD_Daemon;

namespace clustd::http {

/// Accepts connections and has libmicrohttpd speak HTTP on them; what is answered stands in Pages.
/// A connection is for one request. Its head must come within kHeadTime, the answer must be taken
/// within kAnswerTime; at a limit the newest connection displaces the oldest (link/admission.h).
/// Those that follow events have a limit of their own (Pages).
///
/// Thread: the one that serves.
class WebServer
{
public:
    /// @param dispatcher closed before this goes, so that nobody waits any more
    WebServer(Poller &poller, Dispatcher &dispatcher, Pages &pages, Descriptor listening);
    ~WebServer();
    WebServer(const WebServer &) = delete;
    WebServer &operator=(const WebServer &) = delete;

    /// With each turn of the loop.
    void work();
    [[nodiscard]] Instant dueAt() const;

    static constexpr Duration kHeadTime = std::chrono::seconds(3);
    static constexpr Duration kAnswerTime = std::chrono::seconds(10);

private:
    struct Connection
    {
        link::Admission::Number number = 0;
        Instant until{}; ///< kNever: follows events
        QHostAddress client;
    };
    struct Exchange;
    struct Calls; ///< What libmicrohttpd calls

    void take(Incoming incoming);
    void end(link::Admission::Number number);
    void beginStream(int socket);
    [[nodiscard]] Exchange *begin(MHD_Connection *connection, const char *path, const char *method);
    [[nodiscard]] bool proceed(Exchange &exchange);

    Dispatcher &m_dispatcher;
    Pages &m_pages;
    MHD_Daemon *m_http;
    Acceptor m_acceptor;
    link::Admission m_admission;
    std::map<int, Connection> m_connections; ///< By their socket
};

} // namespace clustd::http
