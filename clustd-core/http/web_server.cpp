#include "http/web_server.h"

#include "util/assert.h"
#include "util/log_categories.h"

#include <algorithm>
#include <array>
#include <cstdarg>
#include <cstdio>
#include <microhttpd.h>

#include <sys/socket.h>

namespace clustd::http {

namespace {

constexpr std::size_t kMemoryPerConnection = std::size_t{16} * 1024; ///< Longer heads are refused
constexpr unsigned kConnectionsMax
    = 512; ///< Never reached: the admission's limits together are lower
constexpr unsigned kIdleSeconds = 10; ///< Nothing read and nothing taken
constexpr std::size_t kStreamBlock = std::size_t{16} * 1024;

int socketOf(MHD_Connection *connection)
{
    return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

std::string valueOf(MHD_Connection *connection, MHD_ValueKind kind, const char *key)
{
    const char *value = MHD_lookup_connection_value(connection, kind, key);
    return value == nullptr ? std::string() : std::string(value);
}

[[gnu::format(printf, 2, 0)]] void logOfLibrary(
    void * /*context*/, const char *format, va_list arguments)
{
    std::array<char, 500> line{};
    std::vsnprintf(line.data(), line.size(), format, arguments);
    qCDebug(lcHttp).noquote() << QString::fromLocal8Bit(line.data()).trimmed();
}

} // namespace

/// One request and its answer.
struct WebServer::Exchange
{
    MHD_Connection *connection = nullptr;
    Request request;
    std::optional<Reply> reply;
    bool isInCall = false; ///< libmicrohttpd waits for what we say
    std::size_t bodySize = 0;
};

struct WebServer::Calls
{
    /// Called when the head is there, for each piece of a body, and when all is there; and again
    /// when the connection was resumed.
    static MHD_Result request(void *server, MHD_Connection *connection, const char *path,
        const char *method, const char * /*version*/, const char * /*body*/, std::size_t *bodySize,
        void **context)
    {
        auto **exchange = reinterpret_cast<Exchange **>(context);
        auto *self = static_cast<WebServer *>(server);
        if (*exchange == nullptr) {
            *exchange = self->begin(connection, path, method);
            return MHD_YES;
        }
        if (*bodySize > 0) {
            (*exchange)->bodySize += std::exchange(*bodySize, 0); // No route reads a body.
            return (*exchange)->bodySize <= kMemoryPerConnection ? MHD_YES : MHD_NO;
        }
        return self->proceed(**exchange) ? MHD_YES : MHD_NO;
    }

    static void completed(void * /*server*/, MHD_Connection * /*connection*/, void **context,
        MHD_RequestTerminationCode /*how*/)
    {
        delete static_cast<Exchange *>(std::exchange(*context, nullptr));
    }

    static void connected(void *server, MHD_Connection *connection, void ** /*context*/,
        MHD_ConnectionNotificationCode what)
    {
        if (what != MHD_CONNECTION_NOTIFY_CLOSED)
            return;
        auto *self = static_cast<WebServer *>(server);
        const auto known = self->m_connections.find(socketOf(connection));
        if (known == self->m_connections.end())
            return;
        self->m_admission.leave(known->second.number);
        self->m_connections.erase(known);
    }

    /// Of a response that goes on.
    struct Following
    {
        MHD_Connection *connection;
        std::shared_ptr<EventStream> stream;
    };

    static ssize_t read(void *context, std::uint64_t /*position*/, char *into, std::size_t size)
    {
        auto *following = static_cast<Following *>(context);
        MHD_Connection *connection = following->connection;
        const std::size_t got = following->stream->read(
            {into, size}, [connection] { MHD_resume_connection(connection); });
        if (got == 0)
            MHD_suspend_connection(connection);
        return ssize_t(got);
    }

    static void left(void *context)
    {
        auto *following = static_cast<Following *>(context);
        following->stream->leave();
        delete following;
    }
};

WebServer::WebServer(Poller &poller, Dispatcher &dispatcher, Pages &pages, Descriptor listening)
    : m_dispatcher(dispatcher)
    , m_pages(pages)
    , m_http(MHD_start_daemon(
          MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME | MHD_USE_ERROR_LOG,
          0, nullptr, nullptr, &Calls::request, this, MHD_OPTION_EXTERNAL_LOGGER, &logOfLibrary,
          nullptr, MHD_OPTION_NOTIFY_COMPLETED, &Calls::completed, this,
          MHD_OPTION_NOTIFY_CONNECTION, &Calls::connected, this, MHD_OPTION_CONNECTION_MEMORY_LIMIT,
          kMemoryPerConnection, MHD_OPTION_CONNECTION_LIMIT, kConnectionsMax,
          MHD_OPTION_CONNECTION_TIMEOUT, kIdleSeconds, MHD_OPTION_END))
    , m_acceptor(poller, dispatcher, std::move(listening),
          [this](Incoming incoming) { take(std::move(incoming)); })
{
    CLUSTD_ASSERT(m_http != nullptr);
    poller.add(MHD_get_daemon_info(m_http, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd, [] {});
}

WebServer::~WebServer()
{
    MHD_stop_daemon(m_http);
}

void WebServer::take(Incoming incoming)
{
    const link::Admission::Arrival arrival = m_admission.arrive(incoming.address, incoming.isLocal);
    if (arrival.displaced)
        end(*arrival.displaced);
    const int socket = incoming.socket.release();
    m_connections[socket] = {arrival.number, m_dispatcher.now() + kHeadTime, incoming.address};
    sockaddr_storage peer{};
    socklen_t size = sizeof peer;
    ::getpeername(socket, reinterpret_cast<sockaddr *>(&peer), &size);
    // The library closes the socket in any case.
    if (MHD_add_connection(m_http, socket, reinterpret_cast<sockaddr *>(&peer), size) != MHD_YES) {
        m_admission.leave(arrival.number);
        m_connections.erase(socket);
    }
}

/// The library sees the end of the connection and closes it.
void WebServer::end(link::Admission::Number number)
{
    for (auto &[socket, connection] : m_connections) {
        if (connection.number == number) {
            ::shutdown(socket, SHUT_RDWR);
            connection.until = kNever;
        }
    }
}

WebServer::Exchange *WebServer::begin(
    MHD_Connection *connection, const char *path, const char *method)
{
    std::string since = valueOf(connection, MHD_HEADER_KIND, "Last-Event-ID");
    if (since.empty())
        since = valueOf(connection, MHD_GET_ARGUMENT_KIND, "since");
    Connection &accepted = m_connections[socketOf(connection)];
    accepted.until = m_dispatcher.now() + kAnswerTime;
    return new Exchange{connection,
        {method, path, valueOf(connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_AUTHORIZATION),
            std::move(since), valueOf(connection, MHD_GET_ARGUMENT_KIND, "lag"), accepted.client},
        {}, false};
}

/// Answers as soon as the answer is known; until then the connection is left alone.
bool WebServer::proceed(Exchange &exchange)
{
    if (!exchange.reply) {
        exchange.isInCall = true;
        m_pages.serve(exchange.request, [&exchange](Reply reply) {
            exchange.reply = std::move(reply);
            if (!exchange.isInCall)
                MHD_resume_connection(exchange.connection);
        });
        exchange.isInCall = false;
        if (!exchange.reply) {
            MHD_suspend_connection(exchange.connection);
            return true;
        }
    }
    const Reply &reply = *exchange.reply;
    MHD_Response *response = nullptr;
    if (reply.stream) {
        beginStream(socketOf(exchange.connection));
        response = MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, kStreamBlock, &Calls::read,
            new Calls::Following{exchange.connection, reply.stream}, &Calls::left);
    } else {
        response = MHD_create_response_from_buffer(
            reply.text.size(), const_cast<char *>(reply.text.data()), MHD_RESPMEM_MUST_COPY);
    }
    const auto add = [response](const char *name, const char *value) {
        MHD_add_response_header(response, name, value);
    };
    add(MHD_HTTP_HEADER_CONTENT_TYPE, reply.type);
    add(MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
    add(MHD_HTTP_HEADER_CONNECTION, "close");
    add("X-Frame-Options", "DENY");
    add("X-Content-Type-Options", "nosniff");
    if (exchange.request.method == "OPTIONS" || reply.status == MHD_HTTP_METHOD_NOT_ALLOWED)
        add(MHD_HTTP_HEADER_ALLOW, "GET, HEAD, OPTIONS");
    if (reply.status == MHD_HTTP_UNAUTHORIZED)
        add(MHD_HTTP_HEADER_WWW_AUTHENTICATE, "Bearer");
    const bool isQueued
        = MHD_queue_response(exchange.connection, reply.status, response) == MHD_YES;
    MHD_destroy_response(response);
    return isQueued;
}

/// It stays for as long as it likes, and takes nobody's place.
void WebServer::beginStream(int socket)
{
    Connection &connection = m_connections[socket];
    m_admission.leave(connection.number);
    connection.until = kNever;
}

void WebServer::work()
{
    const Instant now = m_dispatcher.now();
    for (auto &[socket, connection] : m_connections) {
        if (now >= connection.until) {
            ::shutdown(socket, SHUT_RDWR);
            connection.until = kNever;
        }
    }
    MHD_run(m_http);
}

Instant WebServer::dueAt() const
{
    Instant due = kNever;
    for (const auto &entry : m_connections)
        due = std::min(due, entry.second.until);
    MHD_UNSIGNED_LONG_LONG ms = 0;
    if (MHD_get_timeout(m_http, &ms) == MHD_YES)
        due = std::min(due, m_dispatcher.now() + std::chrono::milliseconds(ms));
    return due;
}

} // namespace clustd::http
