#include "control/alarm_table.h"

namespace clustd::control {

using namespace Qt::Literals::StringLiterals;

const QList<AlarmText> &alarmTable()
{
    static const QList<AlarmText> alarms{
        // Alarms about the service
        {u"service-unhealthy"_s,
            u"the service fails, and the role cannot move to a machine that could run it; or "
            u"it has stopped during a pause"_s,
            u"read what the driver printed (`journalctl -u clustd`); after a pause, `clustd "
            u"resume`"_s},
        {u"driver-down"_s,
            u"a driver with `on_failure: ignore`, or one outside the master, is down"_s,
            u"read what the driver printed"_s},
        {u"failback-waits"_s,
            u"the service has failed on this preferred machine, so `failback` waits: a minute the "
            u"first time, then 5, 25 ... up to a day"_s,
            u"repair the machine, then `clustd maintenance off` there"_s},
        {u"cannot-serve"_s,
            u"something that the drivers need is missing here, so this machine cannot take over"_s,
            u"as the text says; clustd checks again within 60 s. If the text is wrong, `clustd "
            u"driver test NAME start` shows it"_s},
        {u"replica-not-whole"_s,
            u"the copy of the data on this machine is being rewound or fetched anew, or is another "
            u"database; it does not become master until that is over"_s,
            u"wait; if it does not end, as the text says"_s},
        {u"replica-not-streaming"_s,
            u"the replica on this machine has received nothing from the master's database for "
            u"10 s, so new writes are not copied to it"_s,
            u"as the text says, which has the reason that the master's server gives"_s},
        {u"replay-held-up"_s,
            u"the replica receives what is written, but does not get on with replaying it: this "
            u"machine would take over late"_s,
            u"end what the text names"_s},
        {u"settings-differ"_s,
            u"a replica has smaller settings than the primary; it runs with the larger ones"_s,
            u"set them alike on all machines"_s},
        {u"differs-from-primary"_s,
            u"a replica lacks lines of the primary's `pg_hba.conf`, or has another port, archive "
            u"or "
            u"preloaded libraries: that would show at the next failover"_s,
            u"make alike what the text names"_s},
        {u"collation-differs"_s,
            u"this machine sorts text otherwise than the database's indexes are sorted"_s,
            u"see [Upgrades](drivers/postgresql.md#upgrades)"_s},
        {u"slot-lost"_s,
            u"a replication slot of another program has not survived the change of the primary"_s,
            u"create it there; otherwise the alarm ends after an hour"_s},
        {u"slot-unused"_s, u"WAL is kept for a replication slot that nobody reads"_s,
            u"start its program, or drop the slot"_s},
        {u"pooler-settings"_s,
            u"a PgBouncer has settings with which clients suffer from a failover"_s,
            u"change what the text names"_s},
        {u"second-primary"_s, u"somebody has promoted a replica during a pause"_s,
            u"end the pause: what it wrote since is taken back"_s},
        {u"replicas-refused"_s,
            u"`pg_hba.conf` lacks the lines for replicas, and clustd cannot write them"_s,
            u"add them to whatever writes the file"_s},
        {u"unsafe-commits"_s,
            u"with `synchronous: true`, somebody has set that commits do not wait for replicas"_s,
            u"reset it where the text says"_s},
        {u"archive-fails"_s,
            u"the database could not archive its WAL for ten minutes; it keeps all of it, until "
            u"the disk is full"_s,
            u"repair the archive"_s},
        {u"disk-nearly-full"_s, u"a disk of the database has less than a tenth free"_s,
            u"make room"_s},
        {u"disk-hangs"_s,
            u"a disk of the database has not taken a write within `timeouts.check`; after twice "
            u"that time a primary gives up the role"_s,
            u"look at the storage, or for a backup that has frozen it"_s},
        {u"data-damaged"_s, u"a page of the primary has failed its checksum"_s,
            u"as the text says; `pg_stat_reset()` in that database ends the alarm"_s},
        {u"pending-restart"_s,
            u"the primary runs with former settings, or with the PostgreSQL or the libraries "
            u"from before an upgrade; replicas restart by themselves"_s,
            u"as the text says: usually `clustd switchover`, at a moment that suits you"_s},
        {u"no-synchronous-standby"_s,
            u"no replica confirms what the database writes, so its clients wait"_s,
            u"see in `clustd status` why the replicas do not run"_s},
        {u"stop-failed"_s,
            u"not even a forced stop ended the service. No other machine takes over; clustd "
            u"tries again within a minute"_s,
            u"**stop it by hand, or reset the machine.** If the stop command is wrong, correct "
            u"the program that it calls; a changed configuration counts only after a restart "
            u"of clustd"_s},
        {u"stop-broken"_s,
            u"a `stop` fails although nothing is running: the role could not leave this "
            u"machine, and after a crash it could not rejoin"_s,
            u"correct the command, which is tried every minute; after a change of the "
            u"configuration, restart clustd"_s},
        {u"cleanup-incomplete"_s, u"something of a previous run may still be running here"_s,
            u"stop what the text names; clustd looks again every 10 s"_s},
        {u"address-conflict"_s,
            u"another machine also answers for a floating address: one that does not run clustd, "
            u"or where it cannot be removed"_s,
            u"run the command of the text there, or use another address; the alarm clears some "
            u"seconds later"_s},
        {u"assignment-unconfirmed"_s,
            u"a provider's API does not confirm that the address is assigned to the master"_s,
            u"check the provider's status, its request limit and the token; clustd keeps trying, "
            u"and does not move the service"_s},
        {u"job-failed"_s, u"the most recent run of a timer's job failed; the timer keeps running"_s,
            u"read the job's log in systemd's journal; the alarm clears when a run succeeds, or "
            u"after "
            u"`systemctl reset-failed`"_s},
        {u"job-skipped"_s,
            u"a timer was due around a change of master, so that run may have been skipped or "
            u"interrupted"_s,
            u"if the previous master did not complete the run, start the job on the master; the "
            u"alarm clears with the next run, or after 5 minutes"_s},
        {u"address-unreachable"_s,
            u"the master has a virtual IP, but another machine gets no answer from it, so clients "
            u"probably get none either"_s,
            u"if the network filters ARP, as most providers do, move the address with the "
            u"provider's API; if only clustd's port is blocked at that address, open it or set "
            u"`probe: false`"_s},
        // Alarms about this machine
        {u"recovering"_s,
            u"first start, or the state file is lost: this machine waits for the ones named"_s,
            u"start them; `clustd adopt` if they are gone for good"_s},
        {u"state-disk"_s,
            u"`state_dir` or the directory of the fence plan is full (less than 64 KiB free), "
            u"read-only, hung or moved, or its files were deleted. The machine hands over and "
            u"cannot be master. After a deletion, or if a vote cannot be stored, clustd "
            u"restarts there"_s,
            u"as the text says"_s},
        {u"settings-lost"_s, u"maintenance and pause could not be read or stored"_s,
            u"repair the disk of `state_dir`; set maintenance again"_s},
        {u"journal-failed"_s,
            u"events are only kept in memory until their file can be written again"_s,
            u"free up disk space, or change `log.journal`"_s},
        {u"slow-disk"_s,
            u"storing the vote took longer than `timing.write`, and has not been faster since"_s,
            u"use a faster disk for `state_dir`, or a higher `failover_within`"_s},
        {u"near-miss"_s,
            u"within the last hour, a stall of the master or of the network used more than half of "
            u"the tolerated stall. The service was not moved, and `clustd status` still says OK"_s,
            u"remove the cause, or set the `failover_within` that the alarm names"_s},
        {u"http-failed"_s,
            u"clustd cannot listen on `http.bind` or `http.agent`, so load balancers take this "
            u"machine for down"_s,
            u"as the text says; clustd tries again every 5 s"_s},
        {u"notify-failed"_s,
            u"this machine cannot notify people in one of the configured ways; the others do it"_s,
            u"as the text says, then `clustd notify test`"_s},
        {u"certificate-expires"_s,
            u"a certificate of the configuration, or of etcd, expires within two weeks (one "
            u"that is valid for less than three days: in the last quarter of that time)"_s,
            u"renew it in its place"_s},
        {u"guard-unresponsive"_s,
            u"the guard does not answer, so this machine hands over and cannot be master"_s,
            u"`kill -CONT` if it was stopped, else restart clustd"_s},
        {u"guard-refused"_s, u"the guard did not accept the fence plan, so nothing starts here"_s,
            u"see its line in the log; usually `state_dir` is not writable"_s},
        {u"advise"_s, u"clustd runs with `--advise` here: as master it would start nothing"_s,
            u"restart it without; until then, `clustd maintenance on`"_s},
        {u"upgrade-failed"_s,
            u"the installed version does not take over; the previous one keeps running"_s,
            u"as the text says"_s},
        // Alarms about the configuration
        {u"config-invalid"_s,
            u"the configuration has errors, or a renewed certificate, password or token cannot "
            u"be used. The last valid version is in use"_s,
            u"`clustd check`, correct the file, `clustd reload`"_s},
        {u"restart-required"_s, u"keys were changed that only a restart applies"_s,
            u"restart clustd there, on one machine after the other, the master last"_s},
        {u"single-voter"_s,
            u"the cluster has one voter so far, so nobody takes over if that fails"_s,
            u"`clustd invite`, for three machines in all; a small host will do as a witness"_s},
        {u"leave-unfinished"_s, u"`clustd leave` has begun on a machine and has not finished"_s,
            u"run it again there, or cancel it with `clustd maintenance off`"_s},
        {u"synchronous-differs"_s,
            u"`synchronous` in a machine's configuration is not what the cluster has committed to; "
            u"the committed setting stays in force"_s,
            u"run `clustd apply` with the configuration that you want"_s},
        {u"admission-waits"_s,
            u"a machine has joined or left, and clustd cannot write that into the file here"_s,
            u"make the change that the alarm shows, and reload"_s},
        {u"job-ended"_s, u"the program of `run` has ended with 0, and is not run again"_s,
            u"use a [timer](drivers/systemd.md); for a service, set `restarts` or `check`"_s},
        {u"reload-waits"_s,
            u"a reload has brought a database, another `data_dir` or another `run_on`, which wait "
            u"for the other machines; the former drivers go on meanwhile. A restart of the "
            u"database also waits until the server before it replicates again"_s,
            u"copy the file to those named, and reload there; or repair that server"_s},
        {u"missed-apply"_s,
            u"a `clustd apply` was interrupted or left this machine out, so it runs an older "
            u"configuration"_s,
            u"`clustd apply` on the machine named. If the difference is intended, delete "
            u"`revision` in `state_dir` here, and reload"_s},
        {u"drivers-mismatch"_s, u"a driver's `run_on` differs between machines"_s,
            u"make the files agree, and reload"_s},
        {u"unknown-preference"_s,
            u"`cluster.prefer` names a machine that this cluster does not have"_s,
            u"correct it in every file, and reload"_s},
        {u"voter-set-mismatch"_s,
            u"the files name different voters; the current voter set stays in force"_s,
            u"make `machines` and `role` agree, and reload"_s},
        {u"timing-mismatch"_s,
            u"`failover_within` or `timing` differs from the master's, whose times count for all"_s,
            u"make them alike, and restart clustd where they were changed, the master last"_s},
        {u"unlisted-master"_s,
            u"the master is missing in `machines` here, so a replica on this machine does not "
            u"follow it"_s,
            u"add it, and reload"_s},
        {u"access-mismatch"_s,
            u"`access.revoked` differs, so a revoked token still works somewhere"_s,
            u"make the lists agree, and reload"_s},
        {u"id-mismatch"_s, u"the machine at an address has another id than configured"_s,
            u"correct the `id` or `uri` of that entry"_s},
        {u"role-mismatch"_s, u"a machine has another role here than in its own file"_s,
            u"make the files agree"_s},
        {u"duplicate-entry"_s, u"two entries of `machines` lead to one machine"_s, u"remove one"_s},
        {u"own-id"_s, u"an address in `machines` leads to this machine, or to one with its id"_s,
            u"correct the address; give each machine its own `id`"_s},
        // Alarms about other machines
        {u"duplicate-id"_s, u"two machines with one id are running"_s,
            u"stop one and change its `id`; never run a copy of a machine"_s},
        {u"cloned-machine"_s, u"one daemon connects from two addresses"_s,
            u"harmless if the machine has two; else it was cloned: stop the copy"_s},
        {u"unknown-machine"_s,
            u"a machine has the secret, but no file names it, so it is ignored"_s,
            u"a new one: add it to `machines` everywhere, and reload. A removed one: stop "
            u"clustd there. Not yours: [change the secret](SECURITY.md#change-the-secret), as "
            u"after a theft"_s},
        {u"foreign-state"_s,
            u"a machine has the state of another cluster, because of a moved disk, a copied "
            u"`state_dir` or a wrong address. It is ignored"_s,
            u"usually nothing: it sets that state aside (`vote.foreign`) and joins. Without a "
            u"master, or if it has its own: stop it, delete its `vote` and `commitment`, start it"_s},
        {u"unknown-key"_s, u"a machine uses another secret"_s, u"use the same secret on both"_s},
        {u"not-authentic"_s, u"a machine failed to authenticate, or somebody is trying"_s,
            u"check its secret and address"_s},
        {u"wrong-cluster"_s, u"a machine has another `cluster.name`"_s,
            u"correct the name or the address"_s},
        {u"revoked"_s, u"that machine refuses this one"_s,
            u"remove it from `access.revoked` there"_s},
        {u"version"_s, u"the other side does not speak this version of the protocol"_s,
            u"upgrade it"_s},
        {u"old-secret"_s,
            u"a connection or token still uses an earlier secret, or an older release that "
            u"does not protect a weak one"_s,
            u"reload or upgrade that machine; create the token again"_s},
        // Alarms about the election
        {u"two-masters"_s,
            u"a master heard a newer one: a clock, a state file or a stop did not behave as "
            u"[assumed](ELECTION.md#assumptions). The older one has stopped by force"_s,
            u"look for a restored state file or a suspended virtual machine"_s},
        {u"invalid-term"_s,
            u"a machine sent a term that no election can reach: its state file or memory is "
            u"damaged"_s,
            u"stop it, delete its `vote`, start it"_s},
        {u"adopted"_s, u"only an event: an operator declared machines gone for good"_s,
            u"they must never come back with their old state"_s},
        {u"etcd-unreachable"_s,
            u"etcd does not answer this machine, or refuses it. It cannot take over; a master "
            u"stops at the end of its lease"_s,
            u"as the text says; `clustd doctor` asks each member of etcd"_s},
        {u"etcd-full"_s,
            u"etcd's database takes three quarters of its quota; a full etcd refuses writes, "
            u"and then there is no master"_s,
            u"see [Keep etcd small](ETCD.md#keep-etcd-small)"_s},
        {u"naive-election"_s, u"`election: naive` is in use: two masters are possible"_s,
            u"add a witness and use `quorum`, if that must not happen"_s},
        {u"naive-machines"_s, u"`naive` only: there is a third machine"_s,
            u"use `quorum`, or remove one"_s},
        {u"both-active"_s,
            u"`naive` only: both machines were active while they had no contact. The later in "
            u"order has stopped by force"_s,
            u"reconcile what both have written"_s},
    };
    return alarms;
}

} // namespace clustd::control
