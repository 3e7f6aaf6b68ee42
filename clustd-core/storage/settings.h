#pragma once

#include "election/clean_stop.h"
#include "election/maintenance_kind.h"
#include "election/update_stage.h"
#include "storage/failure_span.h"
#include "util/instant.h"
#include "util/result.h"
#include "util/strong_id.h"

#include <QByteArray>
#include <QDateTime>
#include <QStringList>

#include <algorithm>
#include <map>
#include <optional>

/// What a person said of this machine or of the cluster, and what the machine learnt of its own
/// service: kept over a restart in one small file of the state folder. Nothing here is part of the
/// durable vote.
///
/// Ends are wall-clock times: they are for people ("until 14:00") and must survive a reboot, which
/// ClusterClock does not.
namespace clustd::storage {

inline constexpr auto kSettingsName = "settings.json"; ///< In the state folder

/// This machine may not be master for now.
struct Maintenance
{
    bool on = false;
    QDateTime until; ///< Invalid: until it is switched off
    QString reason;
    QString by = QString(); ///< Whose order it is
    bool isDeparture = false; ///< J4: the machine is leaving the cluster.
    election::MaintenanceKind kind = {};

    [[nodiscard]] bool holds(const QDateTime &now) const
    {
        return on && (!until.isValid() || now < until);
    }
    friend bool operator==(const Maintenance &, const Maintenance &) = default;
};

/// C4: the cluster takes no automatic action. Made by the master; the newest stamp wins everywhere.
struct Pause
{
    bool on = false;
    QDateTime until; ///< Invalid: until it is resumed
    Term term; ///< Of the master that made it
    std::uint64_t n = 0;
    QString by = QString(); ///< As Maintenance
    QString reason = QString();

    [[nodiscard]] bool isNewerThan(const Pause &other) const
    {
        return term != other.term ? term > other.term : n > other.n;
    }
    /// The stamp of the word after this one, not paused: whoever knows this one takes it for newer.
    /// @param token of who says it. Lower than `term` where votes were lost and settings were not.
    [[nodiscard]] Pause next(Term token) const
    {
        Pause after;
        after.term = std::max(token, term);
        after.n = token > term ? 1 : n + 1;
        return after;
    }
    [[nodiscard]] bool holds(const QDateTime &now) const
    {
        return on && (!until.isValid() || now < until);
    }
    friend bool operator==(const Pause &, const Pause &) = default;
};

/// A machine whose service failed is last in order for a time that grows with every new failure,
/// and the role does not go back to it (`failback`): what works there for some seconds and fails
/// again would interrupt the service each time.
class FailureRecord
{
public:
    /// @param servedFor how long this machine had been master; a failure after a day is a new
    /// trouble
    void noteFailure(const QDateTime &now, std::chrono::seconds servedFor);
    /// The daemon ended without having stopped the service, or lost its lease. The first time that
    /// may be anybody's fault, and nothing waits.
    void noteLoss(const QDateTime &now, std::chrono::seconds servedFor);
    [[nodiscard]] bool isLate(const QDateTime &now) const;
    [[nodiscard]] QDateTime until() const { return m_until; }
    [[nodiscard]] int count() const { return m_count; } ///< Within the last day of service

    friend bool operator==(const FailureRecord &, const FailureRecord &) = default;

private:
    friend struct Settings;
    void add(std::chrono::seconds servedFor);

    int m_count = 0;
    QDateTime m_until;
};

/// The last start of a driver on this machine failed.
struct FailedStart
{
    QString configHash; ///< Identifies the driver's configuration at that time.
    bool needsCheck = false; ///< The start command succeeded, but the check never passed.

    friend bool operator==(const FailedStart &, const FailedStart &) = default;
};

struct Settings
{
    Maintenance maintenance;
    Pause pause;
    FailureRecord failures;
    /// D13. It is not part of the commitment, because after a live upgrade the runner of an earlier
    /// release would drop it from that file.
    std::optional<election::CleanStop> cleanStop = {};
    std::map<QString, FailedStart> failedStarts = {}; ///< By the name of the driver.
    /// The last addresses of the host names in `machines`; see lastAddressesOf().
    std::map<QString, QString> addresses = {};
    election::UpdateStage updateStage = {};
    QStringList passedChecks = {}; ///< The `type: check` drivers that have ever passed here.

    /// Returns false if no setting has an expiry time.
    bool shiftExpiryTimes(qint64 ms);
    [[nodiscard]] QByteArray toJson() const;
    /// Empty bytes are the defaults. Errors: Storage; the caller goes on with the defaults and says
    /// so, for no setting here is worth a machine that does not start.
    [[nodiscard]] static Result<Settings> fromJson(const QByteArray &json);

    friend bool operator==(const Settings &, const Settings &) = default;
};

} // namespace clustd::storage
