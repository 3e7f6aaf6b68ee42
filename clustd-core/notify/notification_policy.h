#pragma once

#include "notify/notifier.h"
#include "notify/occasion.h"
#include "notify/planned_work.h"

#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace clustd::notify {

/// Decides what people are to be told, when, and by which machine, so that they hear each thing
/// once.
///
/// It compares how things are with what people were told last. Every machine does, and they agree
/// on who tells: the master, else the first in the order of their ids. What was told is an event of
/// the timeline, so all machines know it, after a restart too. Where the notifier dies, that event
/// never comes, the difference stays, and the next one in order tells.
///
/// Knows no clock: all times are handed in. Thread: any one; no I/O.
class NotificationPolicy
{
public:
    /// What only matters when it lasts.
    struct Patience
    {
        Duration role = std::chrono::seconds(10); ///< Without a master; longer than any failover
        Duration protectionLost = std::chrono::seconds(10);
        /// Longer, so that a machine that crashes again and again is told once.
        Duration protectionRegained = std::chrono::minutes(1);
        Duration alarm = std::chrono::minutes(1);
        /// An alarm that comes back within this time is not told again.
        Duration forgottenAfter = std::chrono::minutes(10);
        Duration retry = std::chrono::minutes(1); ///< After a try that reached nobody
    };
    NotificationPolicy(QString self, Patience patience);

    /// The timeline as it was found at the start. Where people were told nothing yet, they know who
    /// was master last.
    void begin(const std::deque<control::EventEntry> &past);
    /// An event of the timeline, in any order: what people were told, by whichever machine.
    void learn(const control::EventEntry &entry);

    /// To be called every second or so.
    /// @return what this machine is to tell now; nothing: all is told, or another one tells it
    [[nodiscard]] std::optional<News> step(const control::ClusterStatus &status,
        const std::vector<Notifier> &notifiers, Instant now, const QDateTime &utc);
    /// What step() said could not be told; it will say it again.
    void noteFailure(Instant now) { m_notBefore = now + m_patience.retry; }

private:
    struct Alarm
    {
        control::AlarmRow row;
        Instant since{};
        Instant seen{};
        bool isTold = false;
    };

    /// When something was told: the term, then EventEntry::time, since clocks may differ.
    using Moment = std::pair<std::uint64_t, QString>;
    /// Whether @p entry is newer than what is known to have been told @p last, which it then is.
    [[nodiscard]] bool isLatest(const control::EventEntry &entry, Moment &last) const;

    void lookAtRole(const control::ClusterStatus &status, Instant now);
    void lookAtProtection(const control::ClusterStatus &status, Instant now);
    void lookAtAlarms(const control::ClusterStatus &status, Instant now);
    [[nodiscard]] std::optional<News> ofRole(
        const control::ClusterStatus &status, Instant now) const;
    [[nodiscard]] std::optional<News> ofProtection(Instant now) const;
    [[nodiscard]] std::optional<News> ofAlarms(Instant now) const;
    [[nodiscard]] bool isOurTurn(
        const control::ClusterStatus &status, const std::vector<Notifier> &notifiers) const;

    const QString m_self;
    const Patience m_patience;
    Instant m_notBefore{};
    bool m_isOurTurn = false;

    // What people know
    std::optional<QString> m_toldMaster; ///< Empty: that there is none
    Moment m_toldMasterAt;
    std::optional<bool> m_toldProtected;
    Moment m_toldProtectedAt;

    // How things are
    QStringList m_passed; ///< Who has been master since, in order
    std::optional<Instant> m_noMasterSince;
    std::optional<bool> m_isProtected; ///< Nothing: no master serves
    Instant m_protectionSince{};
    PlannedWork m_work;
    Instant m_onlyPlannedWorkAt{}; ///< When planned work last explained every weakness.
    bool m_isAwaitingPreflight = false; ///< A follower is unchecked (R13).
    std::map<std::pair<QString, QString>, Alarm> m_alarms; ///< By code and machine
    Instant m_lookedAt{};
};

} // namespace clustd::notify
