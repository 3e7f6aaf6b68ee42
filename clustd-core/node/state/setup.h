#pragma once

#include "config/config_loader.h"
#include "election/incarnation_memory.h"
#include "http/endpoint.h"
#include "mastership/services.h"
#include "notify/sender.h"
#include "storage/journal.h"
#include "storage/state_store.h"
#include "util/descriptor.h"

#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace clustd::node {

/// The configuration and membership records that are sent to a machine that joins the cluster.
struct JoinConfig
{
    /// The configuration, as text and as parsed for the joining host. If the configuration lists
    /// that host, `loadedConfig.config->cluster.id` is the host's machine id.
    config::Loaded loadedConfig;
    /// The admissions of the machines that have joined or left, in their signed text form.
    QStringList signedAdmissions = {};
    /// A MAC over the configuration and the admissions, made with the join key.
    QByteArray joinKeyMac = {};
};

/// A configuration that was read for a reload and has not taken effect yet.
struct FreshConfig
{
    using Handler = std::function<void(const Result<FreshConfig> &)>;

    config::Config config;
    /// A callback that tells the runner that the daemon has accepted this configuration. Call it
    /// just before applying the configuration, and never for a dry run. The callback is valid only
    /// until the next read of the configuration file begins.
    std::function<void()> markAccepted;
};

/// The configuration and resources from which a Node is constructed.
struct Setup
{
    config::Config config;
    Incarnation incarnation;
    /// This machine's earlier incarnations, whose services are known to have stopped (rule G3). An
    /// incarnation is one run of the runner process.
    std::vector<Incarnation> deadIncarnations;
    /// The saved state of a daemon that has died or hung. If it is set, this process replaces that
    /// daemon and continues from its state. If that is not possible, Node::start() fails with a
    /// System error.
    std::optional<election::IncarnationMemory> resumed;
    /// Describes how the previous daemon process ended, if this process takes over from it.
    QString lastEnd;
    /// What the latest late fence had not stopped in time (rule G5), and when it had finished.
    QString missedDeadline;
    Instant missedDeadlineAt{};
    /// A callback that synchronously saves the election state, so that a replacement process can
    /// take over if this daemon dies. May be null.
    std::function<void(const election::IncarnationMemory &)> remember;
    std::unique_ptr<mastership::Services> services;
    std::unique_ptr<storage::StateStore> store; ///< Holds the lock on the state directory.
    std::unique_ptr<storage::Journal> journal;
    /// A factory for the object that sends notifications. It is called again whenever the
    /// configuration section `notify:` changes.
    std::function<std::unique_ptr<notify::Sender>()> makeSender;
    /// The listening Unix socket for local clients. If the socket is not open, local clients
    /// connect over the network.
    Descriptor localSocket;
    /// The listening sockets for the configuration section `http:`, if the runner has opened them.
    /// The runner keeps them open while it replaces the daemon.
    http::OpenPorts httpPorts;
    /// True if a service manager such as systemd runs `clustd fence` after clustd exits. That
    /// command stops the service if both the guard and the fencer have failed to.
    bool hasServiceManager = false;
    /// True if a live upgrade has started this daemon under the previous runner and guard.
    bool isUpgradePending = false;
    /// If true, the daemon runs no drivers and only logs what it would do.
    bool advise = false;
    /// The reason why the daemon uses an older configuration instead of the configuration file.
    /// Empty if the daemon uses the file.
    QString configTrouble;
    QString version;
    /// A function that reads the configuration file without blocking, and calls `then` once with
    /// the result. Only one read runs at a time. Null if there is no configuration file.
    std::function<void(bool isDryRun, FreshConfig::Handler then)> reread;
    /// An asynchronous function that builds the JoinConfig for a joining host. Its last argument is
    /// a callback, which receives the result once. Null if this daemon cannot accept joins.
    std::function<void(
        const config::Host &, const QString &nonce, std::function<void(const JoinConfig &)> then)>
        handout;
    /// A callback that passes an admission received from a peer to the runner for verification.
    /// Null if no process can verify admissions.
    std::function<void(const QString &)> admit;
};

} // namespace clustd::node
