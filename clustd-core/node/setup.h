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

/// The data that a joining machine receives.
struct Handout
{
    /// The most recently read configuration, as the joining host would interpret it.
    config::Loaded loaded;
    QStringList admissions = {}; ///< See runner/admissions.h for the admissions and the seal.
    QByteArray seal = {};
};

/// A configuration that was read for a reload and has not taken effect yet.
struct FreshConfig
{
    using Handler = std::function<void(const Result<FreshConfig> &)>;

    config::Config config;
    /// Call it just before the node applies this configuration, and before the next read. Do not
    /// call it after a dry run.
    std::function<void()> accept;
};

/// The configuration and resources from which a Node is constructed.
struct Setup
{
    config::Config config;
    Incarnation incarnation;
    /// Previous incarnations of this machine whose services the guard has fenced (G3).
    std::vector<Incarnation> deadIncarnations;
    /// If set, this process continues that incarnation, whose daemon has died or hung.
    /// Node::start() fails with a System error if that is not possible.
    std::optional<election::IncarnationMemory> resumed;
    QString lastEnd; ///< How the daemon of the resumed incarnation ended.
    /// Synchronously stores the state that a replacement process would resume from. May be null.
    std::function<void(const election::IncarnationMemory &)> remember;
    std::unique_ptr<mastership::Services> services;
    std::unique_ptr<storage::StateStore> store; ///< Holds the lock on the state directory.
    std::unique_ptr<storage::Journal> journal;
    /// Creates the sender of notifications. It is called again whenever `notify:` changes.
    std::function<std::unique_ptr<notify::Sender>()> makeSender;
    /// The listening Unix socket for local clients. If it is not open, they connect over the
    /// network.
    Descriptor localSocket;
    /// The listening sockets for `http:`, if another process keeps them open.
    http::OpenPorts httpPorts;
    bool hasServiceManager = false; ///< See OwnMachine for this member and for `advise`.
    bool advise = false;
    /// Why an older configuration is in effect instead of the file's; empty if the file's is.
    QString configTrouble;
    QString version;
    /// Reads the configuration without blocking and calls @p then once. Only one read runs at a
    /// time. Null if there is no configuration file.
    std::function<void(bool isDryRun, FreshConfig::Handler then)> reread;
    /// Prepares the Handout for a joining host without blocking, and calls @p then once. If it is
    /// null, no machine can join.
    std::function<void(
        const config::Host &, const QString &nonce, std::function<void(const Handout &)> then)>
        handout;
    /// Forwards an admission from a peer for verification. Null if nothing can verify it.
    std::function<void(const QString &)> admit;
};

} // namespace clustd::node
