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
Command hostCommand();
Command rebuildCommand();
Command resetFailedCommand();
Command pauseCommand();
Command resumeCommand();
Command adoptCommand();
Command reloadCommand();
Command upgradeCommand();
Command stopCommand();
Command fenceCommand();
Command gateCommand();
Command drillCommand();
Command driverCommand();
Command doctorCommand();
Command notifyCommand();
Command reportCommand();
Command demoCommand();
Command keygenCommand();
Command syncCommand();
Command tokenCommand();

namespace {

using namespace Qt::Literals::StringLiterals;

std::vector<Command> makeCommandTable()
{
    std::vector<Command> table;
    QString group;
    const auto add = [&table, &group](Command command, const QList<Example> &examples) {
        command.group = group;
        command.examples = examples;
        table.push_back(std::move(command));
    };

    group = u"Set up a cluster"_s;
    add(initCommand(),
        {{u"Run nginx on all machines, behind a virtual IP."_s,
             u"clustd init --vip 10.0.0.100/24 --service nginx --everywhere"_s},
            {u"Replicate a PostgreSQL database, with a virtual IP on the primary."_s,
                u"clustd init --vip 10.0.0.100/24 --postgresql 15/main"_s}});
    add(inviteCommand(),
        {{u"Print join commands for the machines that are missing."_s, u"clustd invite"_s},
            {u"Print a join command for the replacement of cm-3."_s, u"clustd invite cm-3"_s}});
    add(joinCommand(),
        {{u"Join with the token that cm-1 (10.0.0.1) printed."_s,
             u"clustd join ws://10.0.0.1:3001 clustd2:clustd:joiner:..."_s},
            {u"Join as a witness, and read the token from a file."_s,
                u"clustd join 10.0.0.1 --witness < join.token"_s}});
    add(leaveCommand(),
        {{u"Remove this machine."_s, u"clustd leave"_s},
            {u"Dissolve the cluster, and keep the services running on this machine."_s,
                u"clustd leave --all"_s}});
    add(demoCommand(), {{u"Watch a scripted series of failures."_s, u"clustd demo --auto"_s}});

    group = u"Inspect the cluster"_s;
    add(statusCommand(),
        {{u"Show the state of the cluster."_s, u"clustd status"_s},
            {u"Wait up to a minute for the cluster to be healthy."_s,
                u"clustd status --wait 1m"_s}});
    add(watchCommand(),
        {{u"Watch the cluster from a workstation."_s,
            u"clustd watch --connect ws://10.0.0.1:3001 --token-file alice.token"_s}});
    add(eventsCommand(),
        {{u"Show the warnings and errors of the last hour."_s,
             u"clustd events --since 1h --severity warning"_s},
            {u"List the failovers, switchovers and outages."_s, u"clustd events --stories"_s}});
    add(explainCommand(),
        {{u"Explain why this machine is or is not master."_s, u"clustd explain"_s},
            {u"Show what caused event 42."_s, u"clustd explain 42"_s}});
    add(linksCommand(), {{u"Look for a slow or one-way link."_s, u"clustd links"_s}});
    add(whatifCommand(),
        {{u"Show which machine would take over from cm-1."_s, u"clustd whatif --down cm-1"_s}});
    add(isMasterCommand(),
        {{u"Run a backup on the master only."_s, u"clustd is-master && /usr/local/bin/backup"_s}});

    group = u"Operate the cluster"_s;
    add(switchoverCommand(),
        {{u"Make cm-2 the master."_s, u"clustd switchover --to cm-2"_s},
            {u"Find out whether a switchover is possible."_s, u"clustd switchover --dry-run"_s}});
    add(maintenanceCommand(),
        {{u"Keep cm-2 from being master for two hours."_s,
             u"clustd maintenance on cm-2 --for 2h --reason \"kernel upgrade\""_s},
            {u"Allow this machine to be master again."_s, u"clustd maintenance off"_s}});
    add(hostCommand(),
        {{u"Reboot this host in its turn."_s, u"clustd host update --reboot"_s},
            {u"Check that this host may be rebooted."_s, u"clustd host may-stop --reboot"_s},
            {u"Wait until it could take over again."_s, u"clustd host is-back --wait 5m"_s}});
    add(pauseCommand(), {{u"Suspend failover for an hour."_s, u"clustd pause --for 1h"_s}});
    add(resumeCommand(), {{u"End the pause."_s, u"clustd resume"_s}});
    add(drillCommand(), {{u"Test that cm-2 can take over."_s, u"clustd drill --to cm-2"_s}});

    group = u"Change the configuration"_s;
    add(checkCommand(),
        {{u"Validate the configuration of this machine."_s, u"clustd check"_s},
            {u"Compare it with the configuration of the other machines."_s,
                u"clustd check --peers"_s}});
    add(applyCommand(),
        {{u"Preview the changes in a new file."_s, u"clustd apply new.yml --dry-run"_s},
            {u"Apply the edited file of this machine on all machines."_s, u"clustd apply"_s}});
    add(syncCommand(),
        {{u"List the files that differ on the other machines."_s, u"clustd sync --dry-run"_s}});
    add(reloadCommand(), {{u"Show what a reload would change."_s, u"clustd reload --dry-run"_s}});
    add(keygenCommand(), {{u"Print a new secret."_s, u"clustd keygen"_s}});
    add(tokenCommand(),
        {{u"Create a read-only token that is valid for 90 days."_s,
            u"clustd token observer alice --for 90d > alice.token"_s}});

    group = u"Diagnose and repair"_s;
    add(doctorCommand(), {{u"Check this machine."_s, u"clustd doctor"_s}});
    add(driverCommand(),
        {{u"Run the health check of the driver named web."_s, u"clustd driver test web check"_s},
            {u"List the keys of the vip driver."_s, u"clustd driver describe vip"_s}});
    add(notifyCommand(), {{u"Test all notification channels."_s, u"clustd notify test"_s}});
    add(rebuildCommand(), {{u"Re-clone the replica on cm-3."_s, u"clustd rebuild cm-3"_s}});
    add(resetFailedCommand(),
        {{u"Clear the failed start on cm-2 after a repair."_s, u"clustd reset-failed cm-2"_s}});
    add(adoptCommand(),
        {{u"Stop waiting for cm-3, which is permanently lost."_s, u"clustd adopt cm-3"_s}});
    add(reportCommand(),
        {{u"Write the archive to a given file."_s, u"clustd report --output report.tar.gz"_s}});

    group = u"Control the daemon"_s;
    add(runCommand(),
        {{u"Run clustd with a given configuration file."_s,
            u"clustd run --config /etc/clustd/config.yml"_s}});
    add(stopCommand(),
        {{u"Stop clustd, and wait up to five minutes for it to exit."_s,
            u"clustd stop --wait 5m"_s}});
    add(upgradeCommand(),
        {{u"Upgrade all instances on this machine."_s, u"clustd upgrade --all"_s}});
    add(fenceCommand(), {{u"Stop the services after clustd was killed."_s, u"clustd fence"_s}});
    add(gateCommand(),
        {{u"Let systemd start the service here while clustd is stopped."_s, u"clustd gate open"_s},
            {u"Remove all start gates before you uninstall clustd."_s,
                u"clustd gate remove --all"_s}});
    return table;
}

} // namespace

const std::vector<Command> &commandTable()
{
    static const std::vector<Command> table = makeCommandTable();
    return table;
}

} // namespace clustd::daemon
