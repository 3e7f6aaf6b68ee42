#include "http/server.h"

#include "http/agent_check.h"
#include "http/metrics.h"
#include "http/pages.h"
#include "http/web_server.h"

#include <algorithm>
#include <atomic>
#include <pthread.h>
#include <system_error>
#include <thread>

namespace clustd::http {

using namespace Qt::Literals::StringLiterals;

/// All that lives from one start to the next stop, in the order of who needs whom.
struct Server::Run
{
    struct Agent
    {
        std::uint16_t port = 0; ///< Of the cluster thread; 0 if it does not listen.
        std::optional<AgentCheck> check; ///< Of the thread that serves.
    };

    Run(Server &server, const Settings &wanted)
        : settings(wanted)
        , dispatcher(poller, server.m_board, server.m_clock, settings.heartbeat,
              [this, &server](Dispatcher::Task task) {
                  // Dropped where nobody is left to wait for it.
                  QMetaObject::invokeMethod(
                      &context,
                      [&server, task = std::move(task)] {
                          server.m_board.noteWork(server.m_clock.now());
                          task();
                      },
                      Qt::QueuedConnection);
              })
        , pages(dispatcher, server.m_backend, *server.m_tally, settings.token)
    {
    }

    ~Run()
    {
        dispatcher.post([this] { isEnding = true; });
        if (thread.joinable())
            thread.join();
    }

    Result<void> startServing()
    {
        try {
            thread = std::thread([this] { serve(); });
        } catch (const std::system_error &error) {
            return fail(ErrorCode::System, u"http"_s,
                errnoText(u"cannot start a thread"_s, error.code().value()),
                u"raise the limit of tasks, such as TasksMax= of clustd's unit"_s);
        }
        ::pthread_setname_np(thread.native_handle(), "http");
        return {};
    }

    Result<void> openWeb(const OpenPorts &ports)
    {
        Result<Descriptor> socket = ports.listenOn(*settings.web, u"http.bind"_s);
        if (!socket)
            return fail(socket.error());
        webPort = portOf(*socket);
        dispatcher.post([this, number = socket->release()] {
            web.emplace(poller, dispatcher, pages, Descriptor(number));
        });
        return {};
    }

    Result<void> openAgent(const OpenPorts &ports, const std::optional<Endpoint> &endpoint,
        const QString &key, AgentCheck::ChooseLine chooseLine, Agent &into)
    {
        if (!endpoint || into.port != 0)
            return {};
        Result<Descriptor> socket = ports.listenOn(*endpoint, key);
        if (!socket)
            return fail(socket.error());
        into.port = portOf(*socket);
        dispatcher.post([this, &into, chooseLine, number = socket->release()] {
            into.check.emplace(poller, dispatcher, Descriptor(number), chooseLine);
        });
        return {};
    }

    void serve()
    {
        while (!isEnding) {
            Instant due = dispatcher.dueAt();
            if (web)
                due = std::min(due, web->dueAt());
            for (const Agent *one : {&agent, &hostAgent})
                due = std::min(due, one->check ? one->check->dueAt() : kNever);
            poller.wait(due - dispatcher.now());
            dispatcher.work();
            if (web)
                web->work();
            for (Agent *one : {&agent, &hostAgent}) {
                if (one->check)
                    one->check->work();
            }
        }
        dispatcher.close();
        web.reset();
        agent.check.reset();
        hostAgent.check.reset();
    }

    // Of the cluster thread
    const Settings settings;
    std::uint16_t webPort = 0; ///< 0: does not listen
    QObject context; ///< Of questions

    std::atomic<bool> isGrowthTold{false};

    // Of the thread that serves
    Poller poller;
    Dispatcher dispatcher;
    Pages pages;
    std::optional<WebServer> web;
    Agent agent;
    Agent hostAgent;
    bool isEnding = false;
    std::thread thread;
};

Server::Server(const Backend &backend, const Clock &clock, OpenPorts ports, QObject *parent)
    : QObject(parent)
    , m_backend(backend)
    , m_clock(clock)
    , m_ports(std::move(ports))
{
}

Server::~Server() = default;

Result<void> Server::start(const Settings &settings)
{
    stop();
    std::vector<Endpoint> wanted;
    for (const std::optional<Endpoint> &endpoint :
        {settings.web, settings.agent, settings.hostAgent}) {
        if (endpoint)
            wanted.push_back(*endpoint);
    }
    m_ports.keep(wanted);
    if (wanted.empty())
        return {};
    if (!m_tally)
        m_tally = std::make_unique<Tally>(settings.cluster);
    m_run = std::make_unique<Run>(*this, settings);
    return retry();
}

Result<void> Server::retry()
{
    if (!m_run)
        return {};
    if (!m_run->thread.joinable()) {
        if (Result<void> started = m_run->startServing(); !started)
            return started;
    }
    const Settings &wanted = m_run->settings;
    Result<void> web;
    if (wanted.web && m_run->webPort == 0)
        web = m_run->openWeb(m_ports);
    const Result<void> agent
        = m_run->openAgent(m_ports, wanted.agent, u"http.agent"_s, agentLine, m_run->agent);
    const Result<void> hostAgent = m_run->openAgent(
        m_ports, wanted.hostAgent, u"http.host_agent"_s, hostAgentLine, m_run->hostAgent);
    return !web ? web : !agent ? agent : hostAgent;
}

void Server::stop()
{
    m_run.reset();
}

void Server::count(const control::EventEntry &entry)
{
    if (m_tally)
        m_tally->count(entry);
}

void Server::countRefused(const QString &reason, int count)
{
    if (m_tally)
        m_tally->countRefused(reason, count);
}

void Server::noteEvents()
{
    // However many there are, the thread is told once before it looks.
    if (!m_run || m_run->isGrowthTold.exchange(true))
        return;
    m_run->dispatcher.post([run = m_run.get()] {
        run->isGrowthTold = false;
        run->pages.noteEvents();
    });
}

std::uint16_t Server::webPort() const
{
    return m_run ? m_run->webPort : 0;
}

std::uint16_t Server::agentPort() const
{
    return m_run ? m_run->agent.port : 0;
}

std::uint16_t Server::hostAgentPort() const
{
    return m_run ? m_run->hostAgent.port : 0;
}

} // namespace clustd::http
