#include "control/alarm_table.h"

#include "util/find_by.h"

namespace clustd::control {
namespace {

using namespace Qt::Literals::StringLiterals;
using namespace std::chrono_literals;
using election::Impairment;

QList<AlarmText> serviceAlarms()
{
    return {
        {u"service-unhealthy"_s,
            u"The service is failing and no other machine can run it, or it has stopped while "
            u"the cluster is paused."_s,
            u"Read the driver's output with `journalctl -u clustd` on {machine}, and fix the "
            u"cause. If the cluster is paused, run `clustd resume` to let clustd start the "
            u"service again."_s},
        {u"driver-down"_s,
            u"A driver has failed without causing a failover, because it has `on_failure: "
            u"ignore` or the machine is not master."_s,
            u"Read the driver's output with `journalctl -u clustd` on {machine}, and fix the "
            u"cause. If the cluster is paused, run `clustd resume` to let clustd start the "
            u"driver again."_s},
        {u"failback-waits"_s,
            u"The service has failed on this preferred machine, so clustd delays the failback "
            u"to it. The delay begins at one minute, and grows fivefold up to a day."_s,
            u"Find the failure with `journalctl -u clustd` on {machine}, and repair it. Then "
            u"run `clustd maintenance off {id}` to end the delay."_s},
        {u"cannot-serve"_s,
            u"The machine has failed a preflight check, so it probably cannot take over. For "
            u"example, it lacks a unit or a program, its certificate has expired, or the DNS "
            u"provider refuses its token."_s,
            u"[[Run `clustd doctor` on {machine} to list what is missing, and install or "
            u"repair it.]] The alarm ends when the check passes again."_s,
            {.impairment = Impairment::CannotServe}},
        {u"preflight-failed"_s,
            u"A driver's `preflight` command fails on the master. The service keeps running, but "
            u"its next restart will probably fail."_s,
            u"[[Run the command on {machine}, and fix what it reports.]]"_s},
        {u"certificate-outdated"_s,
            u"The service on a follower presents an older TLS certificate than the master's, and "
            u"that certificate expires soon."_s,
            u"[[Copy the master's certificate and key to {machine}, and reload the service.]]"_s},
        {u"files-differ"_s,
            u"A path in a driver's `files` has differed between the master and this machine "
            u"for five minutes, or clustd cannot read it there. This is only advice."_s,
            u"[[Run `clustd sync --dry-run` on both machines, and copy from the one that has the "
            u"right files.]] The latest change may be the faulty one. A file that should differ "
            u"needs an exception in `files`. `clustd doctor` says why a path cannot be read."_s,
            {.rank = AlarmRank::Advice}},
        {u"clients-not-covered"_s,
            u"The virtual IPs have more TCP connections than clustd can reset in a move. The "
            u"remaining clients would wait for their own timeout. This is only advice."_s,
            u"Give the clients a timeout or TCP keepalives. The alarm ends below 40,000 "
            u"connections."_s,
            {.rank = AlarmRank::Advice}},
        {u"image-outdated"_s,
            u"The machine's containers are older than its images or Compose files. A follower "
            u"can take over, but then runs the old version."_s,
            u"[[On {machine}, create the containers again as the alarm's message says.]]"_s},
        {u"image-mismatch"_s,
            u"The follower's containers use another version of an image than the master's. It "
            u"can take over, but would run that version."_s,
            u"[[Update the machine that is behind. The alarm's message has the command for "
            u"the follower.]]"_s},
        {u"stop-failed"_s,
            u"Even a forced stop did not stop the service. To prevent split brain, no other "
            u"machine takes over, so the service may be down until you act. clustd tries to "
            u"stop it again within a minute."_s,
            u"**Stop the service by hand, or reset {machine}.** If the stop command is "
            u"faulty, correct the program that it calls. A change to the configuration takes "
            u"effect only after you restart clustd."_s,
            {.rank = AlarmRank::Critical}},
        {u"stop-broken"_s,
            u"A driver's `stop` command fails even though the service is not running. If the "
            u"machine became master, it could not hand the service over. After a crash of "
            u"clustd, it could not rejoin the cluster. If a reload has added the driver, clustd "
            u"does not start it, and the other drivers continue."_s,
            u"The command must succeed when the service is already stopped. [[clustd retries it "
            u"every minute. If you change the command, run `clustd apply` for a newly added "
            u"driver, and otherwise restart clustd on {machine}.]]"_s},
        {u"cleanup-incomplete"_s,
            u"A service from a previous run of clustd may still be running. The machine "
            u"cannot become master until that has stopped."_s,
            u"Stop the service by hand on {machine}. clustd checks again every 10 s."_s},
        {u"job-failed"_s,
            u"The most recent run of a systemd timer's job failed. The timer keeps running."_s,
            u"[[Read the log of the job's unit in the systemd journal, and fix the cause.]] "
            u"The alarm clears when a run succeeds, or after `systemctl reset-failed`."_s},
        {u"job-skipped"_s,
            u"A systemd timer was due while the master changed, so that run may have been "
            u"skipped or interrupted."_s,
            u"[[Read the job's log on the previous master. If the run did not complete, start "
            u"the job's unit on the current master.]] The alarm clears with the next run, or "
            u"after 5 minutes."_s,
            {.rank = AlarmRank::Advice}},
        {u"check-rejected"_s,
            u"A driver's check gets the same HTTP 4xx status on every machine that could run the "
            u"service. clustd assumes that the check is wrong, and keeps the service running."_s,
            u"Test the service as a client. If it works, correct the URL in `check` and run "
            u"`clustd apply`. Otherwise repair the service, and switch over if you "
            u"repaired it on another machine. Meanwhile, `/master` reports success."_s},
        {u"check-failed"_s,
            u"A driver of `type: check` fails on this machine. Unless it has `on_failure: ignore`, "
            u"the machine ranks last, and a master hands over to a machine that passes."_s,
            u"[[Repair what the check tests on {machine}; clustd restarts nothing.]] `clustd "
            u"driver test {driver} check` shows its whole output. If the check is wrong, "
            u"correct it and run `clustd apply`."_s},
        {u"redundancy-lost"_s,
            u"A check with `redundancy: true` fails on this machine, so the data may not survive "
            u"the loss of any machine."_s,
            u"[[Repair the replication, or wait until it has caught up.]] Restart no machine "
            u"meanwhile: "
            u"the one that reports the failure may have the only good copy. See "
            u"[drivers/check.md](drivers/check.md#redundancy)."_s},
        {u"mount-slow"_s,
            u"A mount that a driver provides or waits for does not answer. clustd restarts "
            u"nothing, because the other machines probably depend on the same file server."_s,
            u"Check the file server and the network. If only {machine} is affected, switch "
            u"over. The alarm clears when the mount answers."_s,
            {.impairment = Impairment::CannotServe}},
        {u"container-down"_s,
            u"A container on the master keeps exiting, or has not worked for 15 s. During an "
            u"update, clustd waits before it restarts the project or fails over."_s,
            u"Let the update finish, or find the cause on {machine} with `docker ps -a` and the "
            u"container's log. To "
            u"gain time for a repair, run `clustd pause`."_s,
            {.rank = AlarmRank::Urgent}},
        {u"unit-not-fenced"_s,
            u"A systemd unit starts Docker containers. They survive a kill of the unit, so a "
            u"network partition can cause split brain."_s,
            u"[[Replace the driver with one of [`type: container`](drivers/container.md). If "
            u"the containers may run on all machines at once, set `run_on: all`.]]"_s},
        {u"second-copy"_s,
            u"Somebody else has started a master-only service, or a part of it, on a machine "
            u"that is not master. If the master runs it too, this is split brain."_s,
            u"[[Stop it on {machine}, and find out what started it.]]"_s,
            {.rank = AlarmRank::Urgent}},
        {u"agent-confined"_s,
            u"A resource agent runs in the sandbox of clustd's unit. Other units do not see its "
            u"mounts, and may write to the wrong disk. Clients may not learn that its virtual IP "
            u"has moved. clustd keeps running the agent."_s,
            u"On {machine}, install the drop-in for resource agents and restart clustd. See "
            u"[drivers/ocf.md](drivers/ocf.md#install-the-drop-in). If a unit has written "
            u"files below a mount point, save them first, because the mount will hide them."_s},
        {u"job-ended"_s,
            u"The `run` program of an `exec` driver has exited with code 0, and clustd does "
            u"not start it again."_s,
            u"If the program is a periodic job, run it from a systemd timer instead: see "
            u"[drivers/systemd.md](drivers/systemd.md). If it is a service that must keep "
            u"running, set `restarts` or `check` on the driver."_s},
    };
}

QList<AlarmText> virtualIpAlarms()
{
    return {
        {u"address-conflict"_s,
            u"A host other than the master also answers for the virtual IP, so some clients "
            u"reach the wrong host. Either that host does not run clustd, or clustd cannot "
            u"remove the address from it."_s,
            u"Remove the address from the host that the alarm's message names, and stop "
            u"whatever adds it, such as keepalived. Alternatively, choose a different virtual "
            u"IP. The alarm clears a few seconds later."_s,
            {.rank = AlarmRank::Urgent}},
        {u"address-unreachable"_s,
            u"The master has the virtual IP, but another machine gets no answer from that "
            u"address. Clients probably cannot reach the service either."_s,
            u"[[Check that the master's firewall allows the service's ports and clustd's port "
            u"at the virtual IP, and that both machines have a link to the clients' network. "
            u"If the network filters ARP, as most hosting providers do, move the address with "
            u"the provider's API: see [PROVIDERS.md](PROVIDERS.md). If only clustd's port is "
            u"blocked at the virtual IP, open the port or set `probe: false`. A virtual IP "
            u"cannot move within a tunnel without ARP, such as WireGuard.]]"_s,
            {.rank = AlarmRank::Urgent}},
        {u"port-not-listening"_s,
            u"The service has started, but the master neither listens on nor forwards one of the "
            u"[`ports`](drivers/vip.md#watching-the-services-ports) at the virtual IP. clustd "
            u"does not restart or move the service."_s,
            u"Make the service listen on the virtual IP or on all addresses. If it binds to each "
            u"address when it starts, put the `vip` driver before it. If the port is no longer "
            u"used, remove it from `ports`."_s,
            {.rank = AlarmRank::Urgent}},
        {u"assignment-unconfirmed"_s,
            u"The provider does not confirm that the address or DNS name points to the master, "
            u"so clients may not reach the service. clustd keeps trying and does not fail "
            u"over."_s,
            u"Check the provider's status page, its request limit and the API token."_s},
        {u"points-elsewhere"_s,
            u"The DNS name or the provider's address has not followed the master, so clients do "
            u"not reach the service. clustd keeps trying and does not fail over."_s,
            u"Read the provider's reply with `journalctl -u clustd` on {machine}, and fix the "
            u"cause."_s},
    };
}

QList<AlarmText> databaseAlarms()
{
    return {
        {u"replica-not-whole"_s,
            u"The replica on the machine is not consistent yet. clustd is rewinding or "
            u"re-cloning it, its data are missing or not mounted, "
            u"or the data directory holds a different database than the "
            u"primary's. The machine cannot become master in this state."_s,
            u"[[Wait for clustd to finish repairing the replica on {machine}. If the alarm's "
            u"message names an obstacle, remove it as the message says.]]"_s,
            {.impairment = Impairment::NoCopy}},
        {u"commits-missing"_s,
            u"The machine's database has acknowledged commits that the primary lacks, or its "
            u"data are from another cluster or too old to compare. clustd leaves the data "
            u"untouched, and the machine does not replicate."_s,
            u"Save both databases, then choose one. **The commits that only the other one has "
            u"are lost.** To keep the database of {machine}, run `clustd switchover --to {id} "
            u"--accept-loss`. To keep the primary's, run `clustd rebuild {id}`. The "
            u"troubleshooting guide has the steps, under 'The primary lacks commits'."_s,
            {.rank = AlarmRank::Urgent, .impairment = Impairment::ReplicaRefuses}},
        {u"commit-mark-unsaved"_s,
            u"The machine cannot record in `state_dir` which commits were acknowledged. The "
            u"database keeps working. After a restart of clustd, the machine would not notice if "
            u"a new primary lacked the latest commits."_s,
            u"Free disk space, or repair the file system and its permissions. The alarm clears "
            u"within seconds."_s},
        {u"replica-not-streaming"_s,
            u"The machine's replica has received nothing from the primary for 10 s."_s,
            u"Check that {machine} can reach the primary's PostgreSQL port. If the alarm's "
            u"message shows no connection error, read PostgreSQL's log on the primary."_s,
            {.impairment = Impairment::NotStreaming}},
        {u"replay-held-up"_s,
            u"The replica receives WAL, but its replay is blocked by a long-running query or "
            u"has been paused. A failover to the machine would be slow."_s,
            u"Terminate the blocking query on {machine}. If replay has been paused, run "
            u"`SELECT pg_wal_replay_resume()` there."_s,
            {.impairment = Impairment::ReplayBlocked}},
        {u"settings-differ"_s,
            u"A limit such as `max_connections` is lower on the replica than on the primary. "
            u"The replica runs with the primary's value until it is promoted."_s,
            u"Set the primary's value on {machine} too, or the lower limit will apply after a "
            u"failover."_s},
        {u"differs-from-primary"_s,
            u"The replica's configuration differs from the primary's in `pg_hba.conf`, the "
            u"port, WAL archiving, the preloaded libraries or a setting of `ALTER SYSTEM`. "
            u"After a failover to the machine, "
            u"clients may be refused or archiving may stop."_s,
            u"[[Make `pg_hba.conf` and `postgresql.conf` identical on all machines. Then run "
            u"`clustd reload` and `SELECT pg_reload_conf()`. Repeat an `ALTER SYSTEM` "
            u"statement on the machine that has missed it.]]"_s},
        {u"settings-invalid"_s,
            u"PostgreSQL would not start, because a setting or a rule in `pg_hba.conf` is invalid, "
            u"or a configuration file is unreadable. The server keeps running, and clustd "
            u"postpones the restarts that can wait."_s,
            u"[[Correct the setting or the file that the alarm names before the server "
            u"restarts.]]"_s},
        {u"data-directory-differs"_s,
            u"`data_directory` in `postgresql.conf` is not the directory in which clustd runs the "
            u"server. After its next restart, clustd may refuse to start the server."_s,
            u"Undo the change on {machine}, or follow 'Move the data to another disk' in "
            u"[POSTGRESQL.md](POSTGRESQL.md)."_s},
        {u"collation-differs"_s,
            u"The machine's collation version differs from the one with which the database's "
            u"indexes were built, or a locale is missing. Text indexes may be invalid on this "
            u"machine, so queries may miss rows. The machine is ranked last for failover."_s,
            u"[[If a locale is missing, install it. After an upgrade of the operating system, "
            u"upgrade the other replicas too and switch over to one of them. Then immediately "
            u"run `REINDEX DATABASE` and `ALTER DATABASE ... REFRESH COLLATION VERSION`. See "
            u"[POSTGRESQL.md](POSTGRESQL.md).]]"_s},
        {u"slot-lost"_s,
            u"Another program's replication slot did not survive the change of primary, or "
            u"PostgreSQL has invalidated it. That program has lost "
            u"its position in the WAL."_s,
            u"[[On the current primary, drop the slot if it still exists, and create it "
            u"again. Then resynchronize the program that reads it. If the slot is gone and "
            u"you no longer need it, the alarm clears after an hour.]]"_s},
        {u"slot-not-ready"_s,
            u"The machine's replica has no usable copy of a logical failover slot, so the slot "
            u"would be lost if the machine took over now. This is normal for a short time after "
            u"a change of primary, a repair or the creation of a slot."_s,
            u"Do not reboot the master or put it into maintenance yet. [[PostgreSQL "
            u"completes the copy only while a client reads the slot, so start that client, or "
            u"drop an unneeded slot on the primary with `pg_drop_replication_slot()`.]] If the "
            u"alarm stays, see "
            u"[POSTGRESQL.md](POSTGRESQL.md#failover-slots)."_s,
            // A copy needs several confirmations from the slot's client, and some clients confirm
            // only once a minute.
            {.notificationDelay = 5min}},
        {u"slot-unused"_s,
            u"No program reads a replication slot, but PostgreSQL keeps WAL for it, which "
            u"takes up disk space."_s,
            u"[[Start the program that reads the slot. If the slot is no longer required, "
            u"drop it on {machine} with `pg_drop_replication_slot()`.]]"_s},
        {u"pooler-settings"_s,
            u"Clients of a PgBouncer would fail, or wait longer than necessary, during a failover "
            u"or switchover. Its settings are unsuitable, it rejects the master's login, or "
            u"`poolers` does not list it by a fixed address."_s,
            u"[[Make the change that the alarm names.]] See "
            u"[pgbouncer.md](drivers/pgbouncer.md#what-clustd-checks)."_s},
        {u"second-primary"_s,
            u"Somebody has promoted the replica on the machine while the cluster is paused. It "
            u"is accepting writes, and **clustd will discard those writes** when the pause "
            u"ends."_s,
            u"Stop the clients that write to {machine}, and export any data that you must "
            u"keep. Then run `clustd resume`, which turns the server into a replica again."_s,
            {.rank = AlarmRank::Urgent}},
        {u"replicas-refused"_s,
            u"`pg_hba.conf` lacks the rules that let replicas connect, and clustd cannot write "
            u"to the file."_s,
            u"[[Add the rules from the alarm's message at the top of `pg_hba.conf`.]] If "
            u"configuration management writes the file, add the rules to its template."_s},
        {u"unsafe-commits"_s,
            u"Replication is synchronous, but a setting keeps commits from waiting for a "
            u"replica, or another server confirms them under a replica's name. A failover can "
            u"lose such commits."_s,
            u"[[Reset `synchronous_commit` for the role, database or file that overrides "
            u"it, or change that server's `application_name`.]] Do not set `synchronous_standby_names`, because clustd manages it."_s},
        {u"replay-delay-overridden"_s,
            u"A server has `recovery_min_apply_delay`, but clustd overrides it, because a delay "
            u"would block synchronous commits after a failover. The replica therefore keeps no "
            u"earlier state of the data."_s,
            u"Remove the setting on {machine}, and delay an [unmanaged "
            u"standby](POSTGRESQL-REPLICAS.md#keep-an-unmanaged-standby-at-another-site) instead. "
            u"With `synchronous: false`, the delay applies, but a failover can lose commits."_s},
        {u"no-synchronous-standby"_s,
            u"Too few replicas confirm transactions, so commits on the primary "
            u"block."_s,
            u"Bring a replica back: start it, or restore its connection to PostgreSQL's port "
            u"on {machine}. If you must repair something with SQL first, begin the session "
            u"with `SET synchronous_commit = local`."_s,
            {.rank = AlarmRank::Urgent}},
        {u"archive-fails"_s,
            u"WAL archiving has failed for ten minutes. PostgreSQL keeps all WAL that is not "
            u"archived, and stops when the disk is full."_s,
            u"Find the error of the archive command in PostgreSQL's log, and fix it. `clustd "
            u"doctor` lists the directories that clustd's systemd unit does not allow "
            u"PostgreSQL to write to."_s},
        {u"disk-nearly-full"_s,
            u"A file system that holds the database has less than 10 % free space. PostgreSQL "
            u"stops when its disk is full."_s,
            u"Free disk space or enlarge the file system on {machine}. Never delete WAL files "
            u"by hand. Check for the alarms `archive-fails` and `slot-unused`, which both "
            u"make WAL accumulate."_s},
        {u"crash-recovery"_s,
            u"The primary has crashed, and accepts no clients until it has replayed its WAL. If a "
            u"failover could lose commits, clustd waits for up to `timeouts.start` while the "
            u"recovery progresses."_s,
            u"Wait for the recovery, and find the cause of the crash in PostgreSQL's log on "
            u"{machine}. To fail over now and lose the commits that a replica lacks, run `clustd "
            u"switchover` with `--to` and `--accept-loss`."_s},
        {u"connections-failing"_s,
            u"The PostgreSQL server on the machine refuses new connections, does not answer them "
            u"in time, or has only reserved connection slots left. Open sessions may still work. "
            u"clustd restarts the server only if it reacts to no connection for 30 s."_s,
            u"Read PostgreSQL's log on {machine}, and fix the cause. If all connection slots are "
            u"taken, end idle sessions or raise `max_connections`."_s,
            {.rank = AlarmRank::Urgent}},
        {u"disk-hangs"_s,
            u"A disk of the database has not completed a write within `timeouts.check`, so the "
            u"machine cannot be the primary. If it is the primary, clustd fails over after "
            u"twice that time."_s,
            u"Check the storage and the kernel log on {machine}. Also check whether a backup "
            u"or snapshot has frozen the file system."_s,
            {.rank = AlarmRank::Urgent}},
        {u"data-damaged"_s,
            u"A data page on the primary has failed its checksum. PostgreSQL's log names the "
            u"page."_s,
            u"Switch over to a replica that was cloned before the damage occurred. A rebuild "
            u"discards a machine's own copy of the data, so check the new primary first. Then run "
            u"`clustd rebuild` on each of the other machines. To clear the alarm, run `SELECT "
            u"pg_stat_reset()` in the affected database."_s,
            {.rank = AlarmRank::Urgent}},
        {u"pending-restart"_s,
            u"The primary must be restarted, because a setting has changed or because "
            u"PostgreSQL or its libraries were upgraded. clustd restarts replicas "
            u"automatically, but not the primary."_s,
            u"[[Make sure that the other machines have the same settings and versions, and "
            u"run `clustd switchover` at a convenient time. If you lowered a limit such as "
            u"`max_connections`, the primary must restart first; the alarm's message then has "
            u"the command for that. Both cause a short downtime.]]"_s},
    };
}

QList<AlarmText> machineAlarms()
{
    return {
        {u"recovering"_s,
            u"The machine is new, or has lost its state file (`vote`). It cannot vote until "
            u"it has heard from the other machines."_s,
            u"Start clustd on the machines that the alarm's message names. If they are "
            u"permanently lost, run `clustd adopt` on the waiting machine."_s},
        {u"state-disk"_s,
            u"`state_dir` or the directory of the fence plan is unusable: it has less than 64 "
            u"KiB free, is read-only, hangs, or was moved or emptied. The machine cannot be "
            u"master. A master hands over after 8 s, if the cluster can serve and commit "
            u"without it. If files were deleted or a vote "
            u"cannot be stored, clustd restarts on the machine."_s,
            u"Free disk space on {machine}, or repair the file system and its permissions; "
            u"`clustd doctor` shows what is wrong. If you can do without the older events, "
            u"delete `events.jsonl.1`, but never delete `vote`. The alarm clears within "
            u"seconds."_s,
            {.impairment = Impairment::StateDisk}},
        {u"settings-lost"_s,
            u"clustd could not read or store the maintenance and pause settings in "
            u"`state_dir`, so they may not survive a restart."_s,
            u"Repair the disk that holds `state_dir`. If {machine} should be in maintenance, "
            u"run `clustd maintenance on {id}` again."_s},
        {u"journal-failed"_s,
            u"clustd cannot write its event log. It keeps events in memory until it can write "
            u"the file again."_s,
            u"Free disk space, or set `log.journal` to a writable location."_s},
        {u"slow-disk"_s,
            u"The most recent write of the state file took longer than `timing.write`. A "
            u"failover may therefore take longer than `failover_within`."_s,
            u"Move `state_dir` to a faster disk, or increase `failover_within`."_s},
        {u"link-slow"_s,
            u"The round trip between two machines is too long to elect and keep a master. "
            u"`can_lose` does not count on this link."_s,
            u"[[Set `failover_within` to the value that the alarm's message suggests.]]"_s,
            {.rank = AlarmRank::Network}},
        {u"near-miss"_s,
            u"Within the last hour, the master or the network stalled for more than half of "
            u"the time that clustd tolerates. The status remains OK, but a longer stall would "
            u"interrupt the service."_s,
            u"Remove the cause of the stall, such as CPU overload, swapping or packet loss. "
            u"Alternatively, increase `failover_within`; the alarm's message suggests a "
            u"value. A higher value also makes failovers slower."_s,
            {.rank = AlarmRank::Advice}},
        {u"http-failed"_s,
            u"clustd cannot listen on the address in `http.bind`, `http.agent` or "
            u"`http.host_agent`. Load "
            u"balancers that check this address consider the machine down."_s,
            u"Check that the address exists on {machine} and that no other program uses the "
            u"port, or configure a different address. clustd tries again every 5 s."_s},
        {u"notify-failed"_s,
            u"The machine cannot send notifications through one of the configured channels. "
            u"The other machines send them instead."_s,
            u"Run `clustd notify test` on {machine} to see the error. Correct the channel's "
            u"settings under `notify` or its network access, and run the test again."_s},
        {u"certificate-expires"_s,
            u"A certificate in the configuration, or that of an etcd server, expires within "
            u"two weeks, or within a quarter of its lifetime if that is less."_s,
            u"Renew the certificate and replace its file, keeping the same path. clustd loads "
            u"the new file automatically. Renew etcd's certificate on the etcd server."_s},
        {u"guard-unresponsive"_s,
            u"The guard, the supervisor process that stops the services if clustd hangs, is "
            u"not responding. The machine cannot be master, and hands the service over if it "
            u"is."_s,
            u"If the guard (the main process of the systemd unit) was stopped by a signal, "
            u"continue it with `kill -CONT` and its process id. Otherwise, restart clustd on "
            u"{machine}."_s},
        {u"guard-refused"_s,
            u"The guard did not accept the fence plan, which tells it how to stop the "
            u"services, so none starts on the machine. clustd tries again after 10 s."_s,
            u"Find the guard's error with `journalctl -u clustd` on {machine}. Usually you "
            u"must make `state_dir` writable. If `state_dir` was deleted or restored, restart "
            u"clustd."_s},
        {u"advise"_s,
            u"clustd runs with `--advise` on the machine, so it starts no drivers. If the "
            u"machine becomes master, the service runs nowhere."_s,
            u"Restart clustd without `--advise`. Until then, run `clustd maintenance on {id}` "
            u"to keep the machine from becoming master."_s},
        {u"upgrade-failed"_s,
            u"The newly installed version of clustd could not take over. The previous version "
            u"keeps running."_s,
            u"Run `clustd check` on {machine} and correct any errors. Then restart clustd. If "
            u"the machine is master, the restart causes a switchover."_s},
    };
}

QList<AlarmText> configurationAlarms()
{
    return {
        {u"config-invalid"_s,
            u"The configuration file has errors, or a renewed certificate, password or token "
            u"cannot be used. clustd keeps using the last valid version."_s,
            u"Run `clustd check` on {machine}, correct the errors that it lists, and run "
            u"`clustd reload`."_s,
            {.isMismatch = true}},
        {u"first-start-refused"_s,
            u"The cluster is new, and its configuration makes no choice about a known risk. The "
            u"machine cannot become master."_s,
            u"[[Add the line that `clustd check` names on every machine, and restart clustd.]]"_s},
        {u"restart-required"_s,
            u"The configuration has changes that take effect only when clustd restarts."_s,
            u"Restart clustd on {machine}. If several machines have the alarm, restart them "
            u"one at a time, and the master last."_s,
            {.isMismatch = true}},
        {u"single-voter"_s,
            u"The cluster has only one voter, so there is no automatic failover. A second "
            u"machine gets its vote only when a third one joins."_s,
            u"Run `clustd invite` and add machines until there are three. One of them can be "
            u"a small witness that only votes. If they have already joined, start clustd on "
            u"them."_s},
        {u"leave-unfinished"_s, u"`clustd leave` was started on a machine and did not finish."_s,
            u"To finish it, run `clustd leave` on {machine} again. To keep the machine in the "
            u"cluster, see [SETUP.md](SETUP.md#interrupted-commands)."_s},
        {u"synchronous-differs"_s,
            u"A machine's `synchronous` differs from the cluster's, which holds until all "
            u"reachable machines agree on a new value. If the cluster has stored none, the "
            u"master follows its own file."_s,
            u"Set the value that you want in the configuration file, and run `clustd apply`."_s},
        {u"admission-waits"_s,
            u"A machine has joined or left, but this machine's configuration file cannot "
            u"record that, for example because it is read-only or has changes that were not "
            u"reloaded."_s,
            u"Add or remove the entry in `cluster.machines` by hand; the alarm's message has "
            u"the exact change. Then run `clustd reload` on {machine}."_s},
        {u"reload-waits"_s,
            u"A reloaded change is waiting for other machines, and the previous drivers keep "
            u"running in the meantime. A new database, `data_dir` or `run_on` waits until all "
            u"machines have the change. A database restart waits until the previously "
            u"restarted server is replicating again."_s,
            u"Copy the configuration file to the other machines and run `clustd reload` on "
            u"each. If the cluster is paused, run `clustd resume`. If a restart is waiting, "
            u"repair the replica that is not replicating."_s,
            {.isMismatch = true}},
        {u"missed-apply"_s,
            u"The machine runs an older configuration than another machine, because `clustd "
            u"apply` was interrupted or skipped it."_s,
            u"[[Run `clustd apply` on the machine with the newer configuration.]] If the "
            u"difference is intended, delete the file `revision` in `state_dir` on {machine}, "
            u"and run `clustd reload` there."_s},
        {u"drivers-mismatch"_s,
            u"A driver's `run_on` differs between the machines' configuration files, so the "
            u"driver may run on more machines than you intend."_s,
            u"Copy the correct file to all machines, and run `clustd reload` on each."_s,
            {.isMismatch = true}},
        {u"unknown-preference"_s, u"`cluster.prefer` names a machine that is not in the cluster."_s,
            u"Correct or remove the name in the configuration file, and run `clustd apply`."_s},
        {u"voter-set-mismatch"_s,
            u"The machines' configuration files list different voters. The cluster keeps its "
            u"current voters until the files agree."_s,
            u"Make the entries of `cluster.machines`, including each `role`, identical in all "
            u"files. Then run `clustd reload` on each machine."_s,
            {.isMismatch = true}},
        {u"timing-mismatch"_s,
            u"`failover_within` or `timing` on the machine differs from the master's. The "
            u"master's values apply to the whole cluster."_s,
            u"Set the same values on all machines. Then restart clustd on each machine whose "
            u"values you changed, the master last."_s,
            {.isMismatch = true}},
        {u"unlisted-master"_s,
            u"The master is not listed in `cluster.machines` on the machine, so the machine's "
            u"replica does not replicate from it."_s,
            u"Add the master to `cluster.machines` on {machine}, and run `clustd reload`."_s,
            {.impairment = Impairment::ReplicaRefuses}},
        {u"access-mismatch"_s,
            u"`access.revoked` differs between the machines, so a revoked token still works on "
            u"some of them."_s,
            u"Make the list identical in all configuration files, and run `clustd reload` on "
            u"each machine."_s,
            {.isMismatch = true}},
        {u"id-mismatch"_s,
            u"The machine at an address in `cluster.machines` has another id than its entry."_s,
            u"Correct the `id` or the `uri` of the entry, and run `clustd reload`."_s,
            {.isMismatch = true}},
        {u"role-mismatch"_s, u"Two configuration files disagree about a machine's `role`."_s,
            u"Give the machine the same `role` in all files, and run `clustd reload` on each "
            u"machine."_s,
            {.isMismatch = true}},
        {u"duplicate-entry"_s,
            u"Two entries in `cluster.machines` are addresses of the same machine."_s,
            u"Remove one of the entries, and run `clustd reload`."_s, {.isMismatch = true}},
        {u"own-id"_s,
            u"An entry in `cluster.machines` that should be another machine leads to this "
            u"machine, or to a machine with the same id."_s,
            u"Correct the address of the entry. If two machines have the same id, give each "
            u"its own `id`."_s,
            {.isMismatch = true}},
    };
}

QList<AlarmText> connectionAlarms()
{
    return {
        {u"duplicate-id"_s,
            u"Two running machines have the same id. One of them may be a clone of the other."_s,
            u"Stop clustd on one of the two machines, and give it a different `id` or host "
            u"name. Never run a copy of a cluster member: that can cause split brain."_s,
            {.isMismatch = true}},
        {u"cloned-machine"_s,
            u"The same clustd process answers from two IP addresses at once. Either that "
            u"machine has two addresses, or a running virtual machine was cloned."_s,
            u"If both addresses belong to one machine, you can ignore the alarm. Otherwise, "
            u"stop the clone immediately."_s},
        {u"unknown-machine"_s,
            u"A machine that has the cluster secret is connecting, but it is not a member of "
            u"the cluster. clustd ignores it."_s,
            u"If it is a new machine, add it to `cluster.machines` in all files and run "
            u"`clustd reload` on each machine. If you have removed it from the cluster, stop "
            u"clustd on it. If it is not your machine, the secret has leaked. Rotate it as "
            u"described for a stolen secret in [SECURITY.md](SECURITY.md#rotate-the-secret)."_s},
        {u"foreign-state"_s,
            u"A machine has the state file of a different cluster, so clustd ignores it. The "
            u"cause is a moved disk, a copied `state_dir` or a wrong address in "
            u"`cluster.machines`."_s,
            u"If the address is wrong, correct it. Otherwise, you usually need to do nothing: "
            u"the machine renames the file to `vote.foreign` and joins when it hears from the "
            u"master. If there is no master, or that machine follows a different one, you "
            u"must give up one of the two clusters. **The data that only that cluster has "
            u"written are lost, and they may be the newest: save them first.** Then stop clustd "
            u"on its machines, delete `vote` and `commitment` in their `state_dir`, and start "
            u"clustd again. See 'A lost machine has come back' in the troubleshooting guide."_s},
        {u"unknown-key"_s,
            u"Another machine uses a different cluster secret, so the two machines cannot "
            u"connect."_s,
            u"Set the same `cluster.secret` on both machines, and run `clustd reload` on the "
            u"one that you changed. If the secrets look alike, the likely cause is stray white "
            u"space or a byte order mark, which `clustd check` names."_s,
            {.isMismatch = true}},
        {u"not-authentic"_s,
            u"A peer failed to authenticate. Either its secret is wrong, or this is an "
            u"intrusion attempt."_s,
            u"If the peer is your machine, check its secret and its address in "
            u"`cluster.machines`. If it is not, block it in the firewall."_s},
        {u"wrong-cluster"_s,
            u"Another machine has a different `cluster.name`, so the two machines do not "
            u"connect."_s,
            u"If that machine belongs to this cluster, correct its `cluster.name`. Otherwise, "
            u"correct the address in `cluster.machines`."_s,
            {.isMismatch = true}},
        {u"revoked"_s,
            u"Another machine no longer accepts connections from this one. Its "
            u"`access.revoked` lists this machine, or a reload has removed the secret that "
            u"this machine uses."_s,
            u"If the machine should be a member, remove it from `access.revoked` on the other "
            u"machine and run `clustd reload` there. Also check that both machines have the "
            u"same secret."_s},
        {u"version"_s,
            u"Another machine runs a version before 0.10.0, or an incompatible network protocol. "
            u"With `election: quorum`, the two machines do not connect."_s,
            u"[Upgrade](UPGRADE.md) the older machine. A version before 0.10.0 must first be "
            u"upgraded to 0.10.0."_s,
            {.isMismatch = true}},
        {u"old-secret"_s,
            u"A connection or an access token still uses a previous cluster secret."_s,
            u"For a machine, give it the current secret and run `clustd reload` there. For a "
            u"token, create a new one: see `clustd token --help`."_s,
            {.isMismatch = true}},
    };
}

QList<AlarmText> electionAlarms()
{
    return {
        {u"two-masters"_s,
            u"A master received a heartbeat from a newer master, so **a split brain may have "
            u"occurred**. clustd has fenced the older master. A clock, a state file or a stop "
            u"command did not behave as [ELECTION.md](ELECTION.md#assumptions) requires."_s,
            u"Run `clustd events --event two-masters` to see when it happened, and check the "
            u"service's data for that period. Look for a state file that was restored from a "
            u"snapshot or backup, or for a virtual machine that was suspended."_s,
            {.rank = AlarmRank::Critical}},
        {u"fence-late"_s,
            u"The machine had not stopped everything when its lease ended, so **a split brain may "
            u"have occurred**. The alarm names what was late. It is raised once that has stopped, "
            u"and clears after an hour, or when you restart clustd on the machine."_s,
            u"Check the service's data. `journalctl -u clustd` on {machine} shows how late "
            u"the stop was. Make the stop faster, or raise `failover_within`."_s,
            // The late fence has already happened, so waiting cannot make it harmless.
            {.rank = AlarmRank::Urgent, .notificationDelay = 0s}},
        {u"invalid-term"_s,
            u"A machine sent an election number (term) that is impossibly high, so its state "
            u"file or its memory is corrupt. clustd drops these messages."_s,
            u"Reset the machine that sent the term. It loses its record of votes, which it "
            u"recovers from the others, and keeps the service's data. Stop clustd on it, delete "
            u"`vote` in its `state_dir`, and start clustd again."_s},
        {u"adopted"_s,
            u"An operator has run `clustd adopt` to declare machines permanently lost. This "
            u"code appears only in the event log, not as a lasting alarm."_s,
            u"Never start those machines again with their old state: that can cause split "
            u"brain. Wipe their `state_dir` before you reuse them."_s},
        {u"etcd-unreachable"_s,
            u"etcd does not answer the machine, or refuses its requests. The machine cannot "
            u"take over. If it is master, it stops the service when its lease expires."_s,
            u"Run `clustd doctor` on {machine}, which queries each etcd member. Restore "
            u"etcd's quorum or the machine's connection to etcd, or correct the endpoints and "
            u"credentials under `cluster.etcd`."_s,
            {.impairment = Impairment::CannotServe}},
        {u"etcd-changed"_s,
            u"The machine was last used with another etcd, prefix or cluster name. Another machine "
            u"may still be master there, so this one cannot become master."_s,
            u"Undo the change, or make sure that no machine runs clustd with the previous "
            u"settings and run `clustd adopt` on {machine}."_s},
        {u"etcd-member-down"_s,
            u"An etcd member does not answer the master, or has no contact with etcd's leader. The "
            u"service stops if etcd loses its quorum."_s,
            u"Start or reconnect that member. If it was removed, correct "
            u"`cluster.etcd.endpoints`."_s},
        {u"etcd-full"_s,
            u"etcd's database has reached three quarters of its quota. A full etcd refuses "
            u"writes, and the cluster then has no master."_s,
            u"Compact and defragment etcd, and start it with `--auto-compaction-retention=1h`. "
            u"If it is already full, also run `etcdctl alarm disarm`. See "
            u"[ETCD.md](ETCD.md#keep-etcd-small)."_s},
        {u"naive-election"_s,
            u"The cluster uses `election: naive`, which does not prevent split brain. If the "
            u"two machines lose contact, both run the service."_s,
            u"If the service must never run on both machines, add a witness as a third machine "
            u"and use `election: quorum`."_s},
        {u"naive-machines"_s,
            u"The cluster uses `election: naive`, which supports only two machines, but more "
            u"are configured. The machine does not start the service."_s,
            u"Use `election: quorum`, or remove the extra machines from `cluster.machines`."_s},
        {u"both-active"_s,
            u"A split brain has occurred under `election: naive`: both machines ran the "
            u"service while they had no contact. clustd has fenced the lower-ranked machine."_s,
            u"Compare the data that the two machines wrote during that time, and reconcile it "
            u"by hand. To prevent a repeat, add a witness and use `election: quorum`."_s,
            {.rank = AlarmRank::Urgent}},
    };
}

QList<AlarmText> assignAlarmGroup(const QString &group, QList<AlarmText> alarms)
{
    for (AlarmText &alarm : alarms)
        alarm.group = group;
    return alarms;
}

} // namespace

const QList<AlarmText> &alarmTable()
{
    static const QList<AlarmText> alarms = assignAlarmGroup(u"The service"_s, serviceAlarms())
        + assignAlarmGroup(u"The virtual IP"_s, virtualIpAlarms())
        + assignAlarmGroup(u"PostgreSQL and PgBouncer"_s, databaseAlarms())
        + assignAlarmGroup(u"The machine"_s, machineAlarms())
        + assignAlarmGroup(u"The configuration"_s, configurationAlarms())
        + assignAlarmGroup(u"Connections to other machines"_s, connectionAlarms())
        + assignAlarmGroup(u"The election"_s, electionAlarms());
    return alarms;
}

AlarmTraits alarmTraitsOf(const QString &code)
{
    const AlarmText *known = findBy(alarmTable(), &AlarmText::code, code);
    return known ? known->traits : AlarmTraits();
}

} // namespace clustd::control
