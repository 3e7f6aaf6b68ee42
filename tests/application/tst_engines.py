#!/usr/bin/python3
"""Do the manual's recipes for Galera and GlusterFS keep every acknowledged write, and is "can lose 1" true with them?

    tst_engines.py --program build/dev/bin/clustd galera|glusterfs [--witness] [--rounds N] [--minutes M]

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, not Debian, no mmdebstrap, no namespaces, no FUSE).
"""

import itertools
import sys
import time

from rig import steps
from rig.checks import check
from rig.data_host import data_lab
from rig.engine import on_each
from rig.galera import Galera
from rig.glusterfs import GlusterFs, await_peers
from rig.shell import expect, run, status, until

ENGINES = {"galera": Galera, "glusterfs": GlusterFs}
MISSED_DEADLINE = "not everything has stopped"


class Story:
    def __init__(self, engine, options):
        self.engine, self.options = engine, options

    def survive(self, fault, repair=lambda: None):
        with self.engine.writing():
            print(f"downtime {self.engine.downtime_of(fault):.1f} s")
            self.engine.audit()
            repair()
            self.engine.await_redundancy()

    def judge(self):
        self.engine.await_redundancy()
        print(f"all {self.engine.audit()} acknowledged writes are present")
        for host in self.engine.machines:
            check(f"{host} has missed a fence deadline", MISSED_DEADLINE not in expect(host, "journalctl --merge --unit=clustd"))

    def set_up(self):
        self.engine.set_up()
        with self.engine.writing():
            expect(self.engine.master(), "clustd status --wait 100s")

    def only_the_machines_are_admitted(self):
        for host in self.engine.machines:
            expect(host, "systemctl restart nftables; systemctl reload nftables")
            self.engine.check_firewall(host)

    def switchover(self):
        self.survive(lambda: expect(self.engine.master(), "clustd switchover"))

    def partition(self):
        master = self.engine.master()
        self.survive(lambda: master.set_cut_off(True), lambda: master.set_cut_off(False))

    def network_outages(self):
        def interrupt():
            self.engine.lab.unplug_all()
            time.sleep(seconds)
            self.engine.lab.plug_in_all()

        for seconds in (1, 20):
            self.survive(interrupt)

    def all_lose_power(self):
        def cut():
            self.engine.lab.switches[0].detach(*(host.port for host in self.engine.machines))
            on_each(self.engine.machines, lambda host: host.power_off())
            on_each(self.engine.machines, lambda host: host.boot())

        self.survive(cut)
        self.engine.check_firewall(self.engine.machines[0])

    def all_shut_down(self):
        def restart():
            for host in self.engine.machines:
                host.shut_down()
            on_each(self.engine.machines, lambda host: host.boot())
            self.engine.start_after_shutdown()

        self.survive(restart)

    def rolling_upgrade(self):
        """Restarts the engine as its package does."""
        def upgrade():
            for host in self.engine.machines:
                expect(host, "clustd status --wait 100s")
                restart = f"systemctl restart {self.engine.unit_of(host)}"
                expect(host, restart if host is self.engine.witness else f"clustd maintenance on; {restart}; clustd maintenance off")

        self.survive(upgrade)

    def await_complete_copies(self):
        self.engine.await_redundancy()
        self.engine.audit_copies()

    def machine_is_replaced(self):
        with self.engine.writing():
            self.engine.replace_machine(self.engine.witness or self.engine.master())
            self.await_complete_copies()

    def disk_is_replaced(self):
        with self.engine.writing():
            self.engine.replace_disk(self.engine.master())
            self.await_complete_copies()

    def rejoin_waits_for_a_slow_peer(self):
        """The script's last restart must not interrupt a peer's handshake. A private mount hides the brick, so that this machine counts as new."""
        working, slow, new = self.engine.machines
        expect(slow, "systemctl reset-failed glusterd; systemctl stop glusterd")
        expect(slow, "systemd-run --on-active=20s --timer-property=AccuracySec=1s systemctl start glusterd")
        rejoin = f"sh /usr/share/doc/clustd/examples/glusterfs/rejoin-pool {working.address}"
        new.set_up(f"unshare --mount sh -ec 'umount --lazy /srv/brick; {rejoin}'")
        check("the script has ended before the slow peer was back", run(slow, "systemctl is-active glusterd").returncode == 0)
        on_each(self.engine.machines, await_peers)

    def full_brick_is_named(self):
        full = self.engine.servers[1]
        expect(full, "fallocate --length $(($(stat -f -c '(%a - %b / 200) * %S' /srv/brick))) /srv/brick/filler")
        until("an alarm names the cause", lambda: "the brick is full" in run(full, "clustd status").stdout)
        expect(full, "rm /srv/brick/filler")

    def abandoned_sessions_end(self):
        master, sessions = self.engine.master(), self.engine.open_sessions(20)
        count = "mariadb -Nse \"SELECT COUNT(*) FROM information_schema.processlist WHERE user = 'app'\""
        before = int(expect(master, count))
        expect(master, "clustd switchover")
        until("the previous master drops the sessions", lambda: int(expect(master, count)) <= before - len(sessions), patience=60, interval=1)

    def bootstrap_without_a_dead_server(self):
        dead, *others = self.engine.machines
        self.engine.lab.switches[0].detach(*(host.port for host in self.engine.machines))
        on_each(self.engine.machines, lambda host: host.power_off())
        on_each(others, lambda host: host.boot())
        until("an alarm names the remedy", lambda: "Bootstrap in MARIADB.md" in run(others[0], "clustd status").stdout)
        self.engine.start_after_shutdown()
        with self.engine.writing():
            self.engine.replace_machine(dead)
            self.await_complete_copies()

    def can_lose_one_is_true(self):
        """Breaks and repairs one copy, and cuts another machine's power as soon as the status allows it."""
        engine = self.engine
        for number, (broken, victim) in zip(range(self.options.rounds), itertools.cycle(itertools.permutations(engine.machines, 2))):
            with engine.writing():
                with engine.broken_copy(broken):
                    until("can_lose falls to 0", lambda: status(victim)["can_lose"] == 0)
                    engine.await_writes(20)
                until("the status says 'can lose 1'", lambda: status(victim)["can_lose"] == 1, patience=300)
                victim.power_off()
                engine.await_writes()
            print(f"round {number + 1}: {broken.name} was repaired, {victim.name} is off, and all {engine.audit()} writes are present", flush=True)
            victim.boot()
            engine.await_redundancy()

    def steady_writing_raises_no_alarm(self):
        master = self.engine.master()
        alarms = "clustd events --json --event alarm --since 1h"
        with self.engine.writing():
            expect(master, "clustd status --wait 100s")
            before = expect(master, alarms).count("redundancy-lost")
            end = time.monotonic() + 60 * self.options.minutes
            while time.monotonic() < end:
                self.engine.await_writes()
                expect(master, "clustd status --exit-code")
            check("a false alarm", expect(master, alarms).count("redundancy-lost") <= before)

    STEPS = [set_up, only_the_machines_are_admitted, switchover, partition, network_outages, all_lose_power, all_shut_down, rolling_upgrade, machine_is_replaced, can_lose_one_is_true,
             steady_writing_raises_no_alarm]
    STEPS_OF_ENGINE = {"galera": [abandoned_sessions_end, bootstrap_without_a_dead_server],
                       "glusterfs": [disk_is_replaced, rejoin_waits_for_a_slow_peer, full_brick_is_named]}


def main():
    parser = steps.parser(__doc__, sum(Story.STEPS_OF_ENGINE.values(), Story.STEPS))
    parser.add_argument("engine", choices=ENGINES)
    parser.add_argument("--program", required=True)
    parser.add_argument("--witness", action="store_true", help="the third machine is an arbitrator and clustd's witness")
    parser.add_argument("--rounds", type=int, default=6, help="repairs that are followed by a power cut (default: %(default)s)")
    parser.add_argument("--minutes", type=float, default=1, help="of steady writing (default: %(default)s)")
    options = parser.parse_args()
    engine_steps = Story.STEPS + Story.STEPS_OF_ENGINE[options.engine]
    if foreign := set(options.step or options.through or []) - {step.__name__ for step in engine_steps}:
        parser.error(f"{options.engine} has no step {', '.join(sorted(foreign))}")
    with data_lab(options.program) as lab:
        story = Story(ENGINES[options.engine](lab, options.witness), options)
        if code := steps.run(engine_steps, options, story, story.judge):
            for host in story.engine.machines:
                if host.is_on:
                    print(f"---- {host} ----\n{run(host, 'clustd status').stdout}\n{host.journal(60)}")
        return code


if __name__ == "__main__":
    sys.exit(main())
