#pragma once

#include "http/backend.h"
#include "http/endpoint.h"
#include "http/role.h"
#include "util/clock.h"

#include <QObject>

#include <memory>
#include <optional>

namespace clustd::http {

class Tally;

/// What a machine says over HTTP and to HAProxy's agent-check (docs/HTTP.md). Served by a thread of
/// its own, which the cluster thread leaves its role with and answers questions from: a daemon that
/// is stalled still says that it is no master, and requests delay no heartbeat.
///
/// Thread: the cluster thread.
/// Owner:  Node.
/// Errors: start(); after it nothing that clients do reaches the owner.
class Server : public QObject
{
    Q_OBJECT
public:
    struct Settings
    {
        std::optional<Endpoint> web; ///< Nothing: off
        std::optional<Endpoint> agent; ///< Nothing: off
        std::string token; ///< Of who may read more than a yes or no; empty: anybody
        Duration heartbeat{};
        QString cluster;
        QString self;
        std::optional<Endpoint> hostAgent = {}; ///< Nothing: off

        friend bool operator==(const Settings &, const Settings &) = default;
    };

    /// @param backend and @param clock outlive the server
    explicit Server(const Backend &backend, const Clock &clock, OpenPorts ports = {},
        QObject *parent = nullptr);
    ~Server() override;

    /// Ends what was served before, connections included, and serves every port that it gets.
    /// Errors: as retry().
    [[nodiscard]] Result<void> start(const Settings &settings);
    /// Tries the ports again that were not free. Clients of the others notice nothing.
    /// Errors: System, naming the key and the address of a port that is not served.
    [[nodiscard]] Result<void> retry();
    void stop();
    /// Somebody may ask, now or after a retry().
    [[nodiscard]] bool isOn() const { return m_run != nullptr; }

    /// To be called with each step of the election.
    void publish(const Role &role) { m_board.publish(role); }
    /// An event of this machine.
    void count(const control::EventEntry &entry);
    void countRefused(const QString &reason, int count);
    /// The journal has grown.
    void noteEvents();

    /// Where it listens; of interest where any port was asked for. 0: it doesn't.
    [[nodiscard]] std::uint16_t webPort() const;
    [[nodiscard]] std::uint16_t agentPort() const;
    [[nodiscard]] std::uint16_t hostAgentPort() const;

private:
    struct Run;

    const Backend &m_backend;
    const Clock &m_clock;
    OpenPorts m_ports;
    RoleBoard m_board;
    std::unique_ptr<Tally> m_tally; ///< From the first start on: counters never go back
    std::unique_ptr<Run> m_run;
};

} // namespace clustd::http
