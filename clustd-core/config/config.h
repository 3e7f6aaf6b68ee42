#pragma once

#include "config/notify.h"
#include "drivers/contract/driver_config.h"
#include "drivers/contract/process_scope.h"
#include "election/timing.h"
#include "election/voter_set.h"
#include "util/strong_id.h"
#include "yaml/section.h"

#include <QByteArray>
#include <QString>
#include <QStringList>
#include <QUrl>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

/// What one machine's configuration file says, as plain values: read, checked and with every
/// default filled in. Made by config_loader; whoever holds a Config need not check it again.
/// docs/CONFIGURATION.md explains every key.
namespace clustd::config {

struct Server
{
    QString bindAddress; ///< An IP address: "0.0.0.0", "::", "127.0.0.1"
    std::uint16_t bindPort = 0;
    QUrl remoteAddress; ///< ws://host:port without a path: how the other machines reach this one

    friend bool operator==(const Server &, const Server &) = default;
};

/// Another machine of the cluster, as the file names it.
struct Machine
{
    QUrl uri; ///< ws://host:port without a path; no two alike, none is our own
    std::optional<NodeId> id; ///< Nothing: learnt at the first meeting
    election::MachineRole role = election::MachineRole::Voter;
    std::optional<std::int64_t> priority; ///< For tools that plan; the machine's own word counts

    friend bool operator==(const Machine &, const Machine &) = default;
};

enum class ElectionMode {
    Quorum,
    Etcd, ///< A register on etcd decides (E1 to E11 of docs/RULES.md)
    Naive ///< Two machines without a witness; split brain is possible
};

/// The servers that decide where `election: etcd`. What files hold was read with the configuration.
struct Etcd
{
    std::vector<QUrl> endpoints; ///< http(s)://host:port, in the file's order
    QString prefix; ///< Of all keys: "/clustd"
    QByteArray authority; ///< PEM; empty: those that this machine trusts anyway
    QByteArray certificate; ///< PEM, of the client; empty: none
    QByteArray key; ///< PEM, of the certificate. Never printed
    QString user; ///< Empty: none
    QByteArray password; ///< Never printed

    friend bool operator==(const Etcd &, const Etcd &) = default;
};

inline constexpr std::int64_t kPriorityLowest = -1'000'000;

struct Cluster
{
    QString name; ///< `[A-Za-z0-9._-]{1,64}`
    NodeId id; ///< This machine's
    bool isNamedByHost = false; ///< The id is written nowhere, so it is the host's name
    /// UTF-8 bytes of the secret, whether it stood in the file or in secret_file. Never printed,
    /// not even in part.
    QByteArray secret;
    std::vector<QByteArray> previousSecrets; ///< At most two; still accepted from others
    std::vector<Machine> machines; ///< Every other machine, in the file's order
    /// Where the file lists this machine among them; nothing: it lists only the others.
    std::optional<std::size_t> ownEntry;
    /// The file lists machines, and none of them is this one, by its name or by an address that it
    /// has now. The address may still come, while the machine boots.
    bool isUnlisted = false;
    election::MachineRole role = election::MachineRole::Voter; ///< This machine's
    std::int64_t priority = 100; ///< Higher is preferred; follows from `prefer` where that is given
    /// Entries of `prefer`: what is no id or address in the file, and may be an id that it does not
    /// tell.
    QStringList preferredUnseen;
    /// Other instances of this machine (config::Instance, but beside this file): while it is master
    /// of one of them, it comes last here.
    QStringList avoid;
    ElectionMode election = ElectionMode::Quorum;
    Etcd etcd; ///< Of ElectionMode::Etcd
    /// How long a preferred machine must have been stable before it is given the role back;
    /// nothing: never.
    std::optional<Duration> failback;

    friend bool operator==(const Cluster &, const Cluster &) = default;
};

/// G5: what happens when even SIGKILL did not stop the service before the lease ended.
enum class LastResort { Alarm, Reset };

struct HttpBind
{
    QString address; ///< An IP address
    std::uint16_t port = 0;

    friend bool operator==(const HttpBind &, const HttpBind &) = default;
};

/// What load balancers and monitoring ask: docs/HTTP.md.
struct Http
{
    std::optional<HttpBind> bind; ///< Nothing: off
    std::optional<HttpBind> agent; ///< HAProxy's agent-check; nothing: off
    QByteArray token; ///< What token_file holds; empty: none is asked for. Never printed
    std::optional<HttpBind> hostAgent = {}; ///< The agent-check for the host; nothing: off

    friend bool operator==(const Http &, const Http &) = default;
};

enum class LogLevel { Debug, Info, Warning, Critical };

struct Log
{
    LogLevel level = LogLevel::Info;
    QString journal; ///< Absolute path of the event journal; empty: events are kept in memory only

    friend bool operator==(const Log &, const Log &) = default;
};

struct Config
{
    QString file; ///< Absolute path of where it came from; empty when it was parsed from memory
    Server server;
    Cluster cluster;
    election::TimingOverrides timingOverrides; ///< As written in `timing:`
    election::Timing timing; ///< Derived, then overridden; holds every inequality
    LastResort lastResort = LastResort::Alarm;
    QString watchdog; ///< Device path; empty: none
    QString stateDir; ///< Absolute; made at start where it is missing
    QStringList revoked; ///< role/name, sorted, no two alike
    std::vector<drivers::DriverConfig> drivers; ///< They start in this order and stop in reverse
    Notify notify;
    Http http;
    Log log;
    QList<yaml::RenewedFile> renewed; ///< Where certificates, passwords and tokens come from
    std::optional<LastResort> statedLastResort = {}; ///< Nothing if the file lacks the key.
};

/// Whose drivers they are: what tells their processes from all others of this host.
[[nodiscard]] drivers::ProcessScope scopeOf(const Config &config);

/// w, the shortest timeout that a watchdog device can have with @p timing: whole seconds, longer
/// than a heartbeat (G5).
[[nodiscard]] Duration watchdogTimeout(const election::Timing &timing);

} // namespace clustd::config
