#pragma once

#include "control/alarm_message.h"
#include "drivers/contract/finding.h"

#include <QFutureWatcher>
#include <QObject>
#include <QStringList>

#include <optional>

/// Recognises units that start Docker containers. The containers belong to Docker's daemon, so a
/// fence of such a unit kills only the client.
namespace clustd::drivers {

class UnitState;

/// What a unit runs.
struct UnitCommands
{
    QString unit;
    QStringList lines; ///< ExecStartPre=, ExecStart= and ExecStartPost=.
    QString controlGroup; ///< Empty unless the unit is running.
    uint mainPid = 0; ///< Reveals a restart, after which scripts and processes may differ.

    [[nodiscard]] static QList<UnitCommands> of(const QList<UnitState> &units);
    /// Asks systemctl about the system unit @p name and the units that it triggers. Blocks.
    [[nodiscard]] static QList<UnitCommands> query(const QString &name);

    friend bool operator==(const UnitCommands &, const UnitCommands &) = default;
};

/// Returns a warning for the first unit that starts a container in its commands, in a shell script
/// that they name, or in a running process. Reads files, so it may block.
[[nodiscard]] std::optional<Finding> findDockerUnit(const QList<UnitCommands> &units);

/// Raises the alarm `unit-not-fenced`. Thread: drivers; the files are read on a worker.
class DockerUnitWatch : public QObject
{
    Q_OBJECT

public:
    explicit DockerUnitWatch(QObject *parent);

    /// Examines the units again if their commands or their main processes have changed.
    void update(const QList<UnitState> &units);
    [[nodiscard]] bool startsContainers() const { return !m_alarmText.isEmpty(); }

Q_SIGNALS:
    void alarmed(const QString &code, const clustd::control::AlarmMessage &what);

private:
    QList<UnitCommands> m_examined;
    QFutureWatcher<control::AlarmMessage> m_examination;
    control::AlarmMessage m_alarmText;
};

} // namespace clustd::drivers
