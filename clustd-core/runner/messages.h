#pragma once

#include "drivers/contract/news.h"
#include "drivers/contract/orders.h"
#include "election/effects.h"
#include "notify/notification.h"
#include "util/strong_id.h"

#include <QByteArray>
#include <QCborMap>
#include <QString>
#include <QStringList>

#include <optional>
#include <tuple>
#include <variant>
#include <vector>

/// What the runner and the daemon say to each other. Both have the same kProtocolVersion
/// (protocol_version.h), so messages carry no version; packets.h encodes them.
namespace clustd::runner {

// ---- daemon -> runner

/// What the next process goes on with if this one dies. Said before anything that depends on it
/// leaves the machine: a packet that was written is read even if the writer is dead.
struct Remember
{
    QByteArray memory;
    [[nodiscard]] auto fields() { return std::tie(memory); }
};
struct Order
{
    election::ServiceCommand command;
    QString master;
    QString previousMaster = {};
    [[nodiscard]] auto fields()
    {
        return std::tie(command.kind, command.token, command.deadline, command.reason, master,
            previousMaster, command.isLossAccepted, command.isAutomatic);
    }
};
struct MoveDeadline
{
    election::DeadlineMoved moved;
    [[nodiscard]] auto fields() { return std::tie(moved.token, moved.deadline); }
};
struct CleanUp
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};
struct Restart
{
    std::vector<std::string> drivers;
    [[nodiscard]] auto fields() { return std::tie(drivers); }
};
struct StopAgain
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};
/// The configuration that was accepted last has other drivers. They do not travel: the runner takes
/// no command from anybody but the file. Ignored after a ConfigRead::driversRefusal.
struct TakeDrivers
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};
/// See mastership::Services::examineFresh(), for the drivers of the last ConfigRead. Answered by
/// drivers::FreshExamined.
struct ExamineFresh
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};
/// The node is at work, so a later end of this process is not a start that failed.
struct Up
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};
/// The exit that follows is meant.
struct Leaving
{
    int exitCode = 0;
    [[nodiscard]] auto fields() { return std::tie(exitCode); }
};
/// See storage::StateStore, as for the next three.
struct StoreVote
{
    quint64 write = 0;
    QByteArray state; ///< As storage::formatState() writes it
    QByteArray commitment; ///< As storage::formatCommitment()
    [[nodiscard]] auto fields() { return std::tie(write, state, commitment); }
};
struct SetVoteAside
{
    QString why;
    [[nodiscard]] auto fields() { return std::tie(why); }
};
struct StoreFile
{
    QString name;
    QByteArray bytes;
    [[nodiscard]] auto fields() { return std::tie(name, bytes); }
};
struct ProbeStorage
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};
struct JournalLine
{
    QByteArray line;
    [[nodiscard]] auto fields() { return std::tie(line); }
};
/// To the service manager, which listens to the runner.
struct TellManager
{
    enum class What { Ready, Status, Stopping, Reloading, Watchdog };
    What what = What::Ready;
    QString status;
    [[nodiscard]] auto fields() { return std::tie(what, status); }
};
/// Answered by ConfigRead.
struct ReadConfig
{
    bool isDryRun = false;
    Instant askedAt{}; ///< Identifies the request, also among those of earlier daemons
    [[nodiscard]] auto fields() { return std::tie(isDryRun, askedAt); }
};
/// The daemon puts the configuration of the last ConfigRead into force. Never after a dry run.
struct AcceptConfig
{
    Instant askedAt{};
    [[nodiscard]] auto fields() { return std::tie(askedAt); }
};
/// The configuration as this host reads it (config::Host). Answered by ConfigReadFor.
struct ReadConfigFor
{
    QString id;
    QString name;
    QStringList addresses;
    Instant askedAt{}; ///< As in ReadConfig
    QString nonce
        = {}; ///< The joiner's. It is sealed too, so that no earlier answer can be replayed.
    [[nodiscard]] auto fields() { return std::tie(id, name, addresses, askedAt, nonce); }
};
/// Another machine has told an admission (admissions.h) that is not known here.
struct Admit
{
    QString line;
    [[nodiscard]] auto fields() { return std::tie(line); }
};
/// To people, by the ways of the configuration. Answered by Delivered.
struct Notify
{
    notify::Notification notification;
    [[nodiscard]] auto fields()
    {
        return std::tie(notification.occasion, notification.subject, notification.text,
            notification.cluster, notification.node, notification.master,
            notification.previousMaster, notification.term);
    }
};
/// Answer to AreYouThere.
struct Here
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};
/// By who takes them, so that none can be forgotten there.
using ToServices = std::variant<Remember, Order, MoveDeadline, CleanUp, Restart, StopAgain,
    TakeDrivers, drivers::DriverOrder, ExamineFresh, Up, Leaving>;
using ToStorage = std::variant<StoreVote, SetVoteAside, StoreFile, ProbeStorage, JournalLine>;
using ToRunner = std::variant<TellManager, ReadConfig, ReadConfigFor, Admit, Here, AcceptConfig>;
using FromDaemon = std::variant<ToServices, ToStorage, ToRunner, Notify>;

// ---- runner -> daemon

/// The first one.
struct Begin
{
    Incarnation incarnation;
    std::vector<Incarnation> deadIncarnations; ///< G3; none where an incarnation goes on
    QString lastEnd; ///< How the former process ended; empty at the first start
    QString configTrouble; ///< Why an older configuration than the file's is in force
    QByteArray memory; ///< What was last said with Remember; empty: a new incarnation
    Term active; ///< Token of what runs; 0: none
    QByteArray config; ///< See daemon::KeptConfig::content()
    Duration
        watchdog{}; ///< The service manager wants to hear so often that the node works; 0: never
    QByteArray vote; ///< As StoreVote::state; empty: there is none (V4)
    QByteArray commitment; ///< As StoreVote::commitment
    QByteArray settings; ///< storage::kSettingsName
    bool hasManager = false; ///< There is a service manager
    bool isFirst = false; ///< Nothing was up yet: a start that fails is for a person to see
    QString missedDeadline; ///< See guard::ChildStart
    Instant missedDeadlineAt{};
    [[nodiscard]] auto fields()
    {
        return std::tie(incarnation, deadIncarnations, lastEnd, configTrouble, memory, active,
            config, watchdog, vote, commitment, settings, hasManager, isFirst, missedDeadline,
            missedDeadlineAt);
    }
};
struct VoteStored
{
    quint64 write = 0;
    Duration took{};
    [[nodiscard]] auto fields() { return std::tie(write, took); }
};
struct FileNotStored
{
    QString name;
    QString why;
    [[nodiscard]] auto fields() { return std::tie(name, why); }
};
struct FileStored
{
    QString name;
    [[nodiscard]] auto fields() { return std::tie(name); }
};
struct StorageProbed
{
    QString why;
    [[nodiscard]] auto fields() { return std::tie(why); }
};
struct JournalFailed
{
    QString why;
    [[nodiscard]] auto fields() { return std::tie(why); }
};
struct ConfigRead
{
    QString faults; ///< Empty: there are none
    QByteArray config; ///< As Begin::config
    Instant askedAt{}; ///< From ReadConfig
    QString driversRefusal; ///< Why its drivers cannot replace the running ones; empty: they can
    [[nodiscard]] auto fields() { return std::tie(faults, config, askedAt, driversRefusal); }
};
struct ConfigReadFor
{
    QByteArray yaml;
    bool isUnlisted = false;
    QString id; ///< Empty: there are faults
    int line = 0; ///< Of the first fault, as yaml::Finding
    QString key;
    QString what;
    QString remedy;
    QStringList admissions; ///< Those that `yaml` has had
    QByteArray seal; ///< See JoinKey::signJoinConfig(); empty: there is no key
    Instant askedAt{}; ///< From ReadConfigFor
    [[nodiscard]] auto fields()
    {
        return std::tie(yaml, isUnlisted, id, line, key, what, remedy, admissions, seal, askedAt);
    }
};
/// What the other machines are to hear.
struct AdmissionsKnown
{
    QStringList lines;
    bool hasKey = false; ///< The cluster is meant to grow by them
    [[nodiscard]] auto fields() { return std::tie(lines, hasKey); }
};
/// Certificates, passwords or tokens were renewed in their place.
struct FilesRenewed
{
    QByteArray config; ///< As Begin::config
    [[nodiscard]] auto fields() { return std::tie(config); }
};
/// The last change of the configuration that was accepted last; see config_revision.h.
struct ConfigRevision
{
    QString fingerprint;
    Instant changedAt{}; ///< May be before this machine's boot
    bool isApplied = false; ///< The change was made by `clustd apply`
    [[nodiscard]] auto fields() { return std::tie(fingerprint, changedAt, isApplied); }
};
/// What else runs on this machine, see control::ClusterStatus::instances.
struct Instances
{
    QMap<QString, QString> addresses;
    bool comesLast
        = false; ///< This machine is master of one that is to be avoided (`cluster.avoid`)
    [[nodiscard]] auto fields() { return std::tie(addresses, comesLast); }

    friend bool operator==(const Instances &, const Instances &) = default;
};
/// The outcome of each way: its name, why it failed, what it printed.
struct Delivered
{
    std::vector<QStringList> ways;
    [[nodiscard]] auto fields() { return std::tie(ways); }
};
struct AreYouThere
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};
/// SIGTERM: hand over and end.
struct Leave
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};
/// SIGHUP.
struct Reload
{
    [[nodiscard]] static auto fields() { return std::tuple(); }
};
using FromServices = std::variant<drivers::News, AreYouThere, Leave, Reload>;
using FromStorage = std::variant<VoteStored, FileNotStored, FileStored, StorageProbed>;
/// The last ones are answers, and what concerns one part alone.
using FromRunner = std::variant<Begin, FromServices, FromStorage, JournalFailed, ConfigRead,
    ConfigReadFor, AdmissionsKnown, FilesRenewed, Instances, Delivered, ConfigRevision>;

} // namespace clustd::runner
