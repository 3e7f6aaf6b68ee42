#pragma once

#include "drivers/contract/driver_config.h"
#include "drivers/systemd/systemd_bus.h"
#include "util/instant.h"

#include <QList>
#include <QString>
#include <QStringList>
#include <QVariantMap>

#include <functional>
#include <optional>

namespace clustd::drivers {

/// What `infinity` in the file of a unit comes to.
constexpr Duration kEndless = std::chrono::hours(24 * 20);

/// One unit as systemd has just described it.
class UnitState
{
public:
    UnitState() = default;
    UnitState(QString unit, QVariantMap properties);

    [[nodiscard]] const QString &unit() const { return m_unit; }
    [[nodiscard]] QString text(const QString &property) const
    {
        return m_properties.value(property).toString();
    }
    /// A list of units, or the command lines of a setting such as ExecStop=.
    [[nodiscard]] QStringList list(const QString &property) const;
    [[nodiscard]] const QVariantMap &properties() const { return m_properties; }

    /// The unit does what it is there for.
    [[nodiscard]] bool isUp() const;
    /// Nothing of it runs, and nothing will before somebody starts it.
    [[nodiscard]] bool isDown() const;
    /// The unit's process has ended and systemd is about to start another (Restart=).
    [[nodiscard]] bool isToBeRestarted() const;
    /// The unit's ExecStopPost= is running.
    [[nodiscard]] bool isCleaningUp() const;
    /// "activating (auto-restart)".
    [[nodiscard]] QString phase() const;

    /// By the names that systemd uses itself, whatever alias was asked for: this one and, if it is
    /// a timer, a socket or a path, what it starts. Empty: systemd did not say.
    [[nodiscard]] QStringList names() const;
    /// The directory of its processes, also before there are any; empty: it can have none.
    [[nodiscard]] QByteArray controlGroup(bool isOfUser) const;
    /// The unit is up with or without a process (RemainAfterExit=yes).
    [[nodiscard]] bool remainsAfterExit() const;
    /// The unit was up, and has failed. Where it had no process then, its ExecStop= has failed or
    /// was killed, and what it had set up may still be there.
    [[nodiscard]] bool hasFailedToStop() const;
    /// How long its own file lets it take ("TimeoutStartUSec"), kEndless at most; nothing: not
    /// told.
    [[nodiscard]] std::optional<Duration> limit(const QString &property) const;
    /// Object path of the job that is under way or waits; empty: none.
    [[nodiscard]] const QString &job() const { return m_job; }

private:
    QString m_unit;
    QVariantMap m_properties;
    QString m_job;
};

/// Asks for the state of each unit; nothing comes where one answer is missing, and not even that
/// where the connection is lost meanwhile.
/// @param isWhole with what only units of that type have, such as how the process ended
void askUnits(SystemdBus &bus, const QStringList &units, bool isWhole, Duration within,
    const std::function<void(const std::optional<QList<UnitState>> &)> &then);

/// Returns @p known with the present values of the properties that all units have, or nothing if
/// systemd does not answer. The call blocks.
[[nodiscard]] std::optional<UnitState> readUnit(
    SystemdBus &bus, const UnitState &known, Duration within);

struct UnitFault
{
    QString what;
    QString remedy;
    QString enabledUnit = {}; ///< To disable this one is all the remedy
};

struct UnitUse
{
    QString unit; ///< As the file names it
    bool isOfUser = false;
    RunOn runOn = RunOn::Master; ///< Only what runs on the master alone may have no other starter
};

/// Why clustd cannot start and stop @p unit, or would not be the only one, or nothing.
/// @param pullers what pullersOf() names, as far as it was asked for
[[nodiscard]] std::optional<UnitFault> unitFault(
    const UnitState &unit, const QList<UnitState> &pullers, const UnitUse &use);

/// All that can start @p unit: WantedBy, RequiredBy, TriggeredBy and the like.
[[nodiscard]] QStringList pullersOf(const UnitState &unit);

struct UnitsExamined
{
    QList<UnitState> units; ///< Under their own names; empty: systemd did not answer
    std::optional<UnitFault> fault;
    /// The faults that do not prevent a start, because the unit has a start gate; by unit.
    QMap<QString, UnitFault> gatedFaults = {};
};
/// Asks for the unit, for what it triggers, and for what can start them.
void examineUnits(SystemdBus &bus, const UnitUse &use, Duration within,
    const std::function<void(const UnitsExamined &)> &then);

} // namespace clustd::drivers
