#include "commands/command_table.h"

namespace clustd::daemon {

// Each is defined in commands/<name>.cpp.
Command runCommand();
Command initCommand();
Command inviteCommand();
Command joinCommand();
Command leaveCommand();
Command applyCommand();
Command checkCommand();
Command statusCommand();
Command isMasterCommand();
Command watchCommand();
Command linksCommand();
Command eventsCommand();
Command explainCommand();
Command whatifCommand();
Command switchoverCommand();
Command maintenanceCommand();
Command rebuildCommand();
Command pauseCommand();
Command resumeCommand();
Command adoptCommand();
Command reloadCommand();
Command upgradeCommand();
Command stopCommand();
Command fenceCommand();
Command drillCommand();
Command driverCommand();
Command doctorCommand();
Command notifyCommand();
Command reportCommand();
Command demoCommand();
Command keygenCommand();
Command tokenCommand();

/// In the order of the list that `clustd --help` prints.
const std::vector<Command> &commandTable()
{
    static const std::vector<Command> table{
        runCommand(),
        initCommand(),
        inviteCommand(),
        joinCommand(),
        leaveCommand(),
        applyCommand(),
        checkCommand(),
        statusCommand(),
        isMasterCommand(),
        watchCommand(),
        linksCommand(),
        eventsCommand(),
        explainCommand(),
        whatifCommand(),
        switchoverCommand(),
        maintenanceCommand(),
        rebuildCommand(),
        pauseCommand(),
        resumeCommand(),
        adoptCommand(),
        reloadCommand(),
        upgradeCommand(),
        stopCommand(),
        fenceCommand(),
        drillCommand(),
        driverCommand(),
        doctorCommand(),
        notifyCommand(),
        reportCommand(),
        demoCommand(),
        keygenCommand(),
        tokenCommand(),
    };
    return table;
}

} // namespace clustd::daemon
