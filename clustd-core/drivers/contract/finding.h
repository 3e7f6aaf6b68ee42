#pragma once

#include <QString>

namespace clustd::drivers {

enum class Health { Ok, Warning, Fault };

/// The result of one check, shown as one line by `clustd doctor`.
struct Finding
{
    QString subject; ///< The area checked, such as "clock" or "driver".
    Health health = Health::Ok;
    /// A description of what the check found. A fault's description is visible to other machines
    /// and clients, so it must not contain a secret.
    QString what;
    QString remedy; ///< What the operator can do; empty if nothing is wrong.
    /// True if the check only suspects a fault, so that a start may still succeed. For example, a
    /// check cannot tell for certain which program a shell command will run.
    bool isFaultUncertain = false;
    /// True if the fault is a missing file, which a later mount may provide.
    bool isMissingFile = false;
    /// True if the fault is that a program, such as Docker, did not respond. The program might be
    /// busy rather than broken.
    bool isSilence = false;
    /// True if the remedy is to configure `last_resort: reset`, which reboots a machine that cannot
    /// stop its service in time. The finding is hidden if the configuration already has that
    /// setting.
    bool isForLastResort = false;
    /// If the fault is that systemd starts a unit at boot, the name of that unit.
    QString enabledUnit = {};
    /// True if the fault is that a required resource, such as a port, is in use. This may be
    /// harmless: the resource may belong to another driver that stops before the checked one
    /// starts.
    bool isRequiredResourceBusy = false;
    /// A program's output. It may contain a password, so only `clustd doctor` shows it.
    QString programOutput = {};
    QString driver = {}; ///< The driver that was checked. examineInList() sets it.
    /// `what` without the driver's name. A fault needs it if ProviderDriver raises it as an alarm.
    QString fact = {};

    /// Returns a fault of @p driver, with `what` and `fact` set.
    [[nodiscard]] static Finding faultOf(
        const QString &driver, const QString &fact, const QString &remedy)
    {
        Finding fault{
            QStringLiteral("driver"), Health::Fault, driver + QStringLiteral(": ") + fact, remedy};
        fault.fact = fact;
        return fault;
    }
};

} // namespace clustd::drivers
