#pragma once

#include "drivers/contract/news.h"
#include "election/election.h"
#include "node/state/own_machine.h"
#include "node/state/persistent_settings.h"

#include <map>

namespace clustd::node {

/// Remembers which drivers failed to start or to promote while this machine was master. A record
/// ends when a start succeeds, the driver's configuration changes, or an administrator resets it.
/// It affects an election only if the driver directs clients: the machine is then doubted (R13).
///
/// A driver that runs on followers needs no record: it is retried there, and its failure stays
/// visible until it works. Thread: the cluster thread.
class FailedStarts : public QObject
{
    Q_OBJECT
public:
    /// Both references must outlive this object.
    FailedStarts(const OwnMachine &self, PersistentSettings &settings);

    /// Call this for each report of the drivers, before the election reacts to it.
    void handleReport(const drivers::News &report, const election::Situation &situation);
    /// Drops the records of drivers that were changed or removed.
    void forgetChangedDrivers();
    /// Drops all records, and returns the names of their drivers.
    QStringList reset();

Q_SIGNALS:
    void changed();

private:
    /// What one driver has done during the current tenure, and in failed ones just before it.
    struct Attempts
    {
        QString failedAction; ///< From the event that precedes a DriverFailed report.
        std::optional<Instant> startedAt;
        Instant failedAt{};
        bool isDown = false; ///< The driver has failed, and has not recovered since.
        int earlyExits = 0;
        bool hasRun = false; ///< At least one start was not followed by an early exit.
    };

    void handleEvent(const drivers::DriverEvent &event);
    void handleFailure(const drivers::DriverFailed &failure);
    void forgetRunningDrivers(const std::vector<control::DriverRow> &rows);
    template <typename Predicate> void forgetIf(Predicate isOver);
    void store(const std::map<QString, storage::FailedStart> &records);
    [[nodiscard]] const drivers::DriverConfig *findDriver(const QString &name) const;

    const OwnMachine &m_self;
    PersistentSettings &m_settings;
    std::map<QString, Attempts> m_attempts;
};

} // namespace clustd::node
