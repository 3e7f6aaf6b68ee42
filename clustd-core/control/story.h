#pragma once

#include <QString>
#include <QStringList>

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

namespace clustd::control {

/// Events that belong together, and what they tell as one. Thread: any.
struct Story
{
    enum class Kind : std::uint8_t {
        Role, ///< Another machine became master, or none did
        Connection, ///< A machine stopped, started, or could not be reached
        Service, ///< A service failed, and the role stayed where it was
        Paused,
        Resumed
    };
    /// Why the role moved; the later ones explain more than the earlier ones.
    enum class Cause : std::uint8_t {
        Unknown,
        Lost, ///< Nothing was heard of the master any more
        Restarted, ///< Its clustd has started again, and nothing tells why it had ended.
        Crashed, ///< And its machine has booted since, without a word before
        CutOff, ///< The master says itself that it reached no majority
        DaemonDied,
        Automatic, ///< `by` says which rule: "failback"
        Stopped,
        ServiceFailed,
        Maintenance,
        Requested
    };

    Kind kind = Kind::Connection;
    /// Numbers of its events, the oldest first. One alone is no story.
    std::vector<std::uint32_t> events;
    std::uint32_t key = 0; ///< The event that says most
    std::int64_t beginMs = 0; ///< Milliseconds since 1970 UTC
    std::int64_t lastMs = 0;

    /// Whom it is about. Two, while only their connection is known to be lost.
    QStringList machines;
    QStringList told; ///< Whose events it holds
    QStringList missed; ///< The machines whose loss another machine has reported.

    QString to; ///< Role: who is active since; empty: nobody
    std::uint64_t term = 0; ///< Role: that of `to`, once it is active
    QString elected; ///< Role: who is master while nobody is active; may be empty
    QStringList failedOn; ///< Role: where `driver` has failed while nobody was active
    std::optional<std::int64_t> gapMs; ///< Role: how long nobody was active, if that is known
    Cause cause = Cause::Unknown;
    QString by; ///< Who asked for it
    QString reason; ///< What they, or the stopped daemon, gave as reason
    QString driver; ///< That failed
    QString why; ///< Why the service failed

    bool hasFirstMaster = false; ///< Role: there was none before
    bool wentDown = false; ///< Connections were lost
    bool isBack = false; ///< The machine has been heard since
    bool hasStopped = false; ///< The machine was stopped in good order
    bool hasStarted = false; ///< The machine's daemon has started
    bool hasRestarted = false; ///< Service: its driver has started again
    bool isWell = false; ///< Service: it works again
    bool wasSuspended = false; ///< The master has suspended its service.
    std::optional<std::int64_t> suspendedMs; ///< For so long, if it has resumed.
    std::int64_t stalledMs = 0; ///< The machine is known not to have run for so long
    std::int64_t awayMs = 0; ///< From the loss to being back; 0: not known
    /// The master's verdict has been NOT SERVED since this time.
    std::optional<std::int64_t> unservedSinceMs;
    std::int64_t unservedMs = 0; ///< The total length of such periods that have ended.
};

/// "Failover cm-1 → cm-2, 1.2 s without service: cm-1 was lost". Other people's words: not made
/// printable.
/// @param say another language for a sentence of storySentences(); nothing: as it is
[[nodiscard]] QString storyText(
    const Story &story, const std::function<QString(const char *)> &say = {});

/// "cm-1 was lost": why the role moved, in English. Empty where nothing tells.
[[nodiscard]] QString causeText(const Story &story);

/// Like storyText(), but gives a reason even for a master without a predecessor.
[[nodiscard]] QString whyMasterText(
    const Story &story, const std::function<QString(const char *)> &say);

/// All sentences of storyText(), with %1 ... for what they name.
[[nodiscard]] std::span<const char *const> storySentences();

} // namespace clustd::control
