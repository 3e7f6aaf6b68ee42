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

/// What a machine that joins is given.
struct Handout
{
    config::Loaded loaded; ///< The configuration that was last read, as that host would read it
    QStringList admissions = {}; ///< See runner/admissions.h, as for the next
    QByteArray seal = {};
};

/// A configuration that was read for a reload and is not in force yet.
struct FreshConfig
{
    using Handler = std::function<void(const Result<FreshConfig> &)>;

    config::Config config;
    /// To be called just before the node applies it, and before the next read. Not after a dry run.
    std::function<void()> accept;
};

/// What a Node is made from.
struct Setup
{
    config::Config config;
    Incarnation incarnation;
    /// G3: former incarnations of this machine that the guard has cleaned up after
    std::vector<Incarnation> deadIncarnations;
    /// This process goes on as that incarnation, whose daemon has died or hung. Errors of
    /// Node::start(): System, where it cannot.
    std::optional<election::IncarnationMemory> resumed;
    QString lastEnd; ///< How that one ended
    /// Keeps what the next process would go on with, before this returns; null: nobody does.
    std::function<void(const election::IncarnationMemory &)> remember;
    std::unique_ptr<mastership::Services> services;
    std::unique_ptr<storage::StateStore> store; ///< Holds the lock of the state folder
    std::unique_ptr<storage::Journal> journal;
    /// Makes what notifies people, each time that `notify:` has changed.
    std::function<std::unique_ptr<notify::Sender>()> makeSender;
    Descriptor localSocket; ///< For programs of this machine; not open: they use the network
    http::OpenPorts httpPorts; ///< Of `http:`, where somebody keeps them open
    bool hasServiceManager = false; ///< See OwnMachine, as for the next
    bool advise = false;
    QString configTrouble; ///< Why an older configuration than the file's is in force
    QString version;
    /// Reads the configuration without blocking and calls @p then once. Only one read is under way
    /// at a time. Null: there is no file.
    std::function<void(bool isDryRun, FreshConfig::Handler then)> reread;
    /// Calls @p then once, without blocking. Null: no machine can join.
    std::function<void(
        const config::Host &, const QString &nonce, std::function<void(const Handout &)> then)>
        handout;
    /// Passes on an admission that another machine has told. Null: nobody could verify it.
    std::function<void(const QString &)> admit;
};

} // namespace clustd::node
