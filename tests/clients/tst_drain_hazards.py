#!/usr/bin/env python3
"""Does a drain end in time, leave nothing behind and spare new connections, whatever goes wrong? Do commands wait for it?"""

import contextlib
import json
import re
import shutil
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import vip_cluster
from rig.checks import check, run, until
from rig.network import Network
from rig.processes import remove_cgroups, send_signal
from tcp_clients import SERVICE_ROUTES, Route, await_resets, check_answers, check_open, talking
from topology import CLIENT, DUAL_PORT, IPV4_PORT, IPV6_PORT, SERVERS, VIP4, VIP6, ip
from vip_cluster import COVERED_AGE, SERVICE, VipCluster

LONG, SHORT = 50, 3  # Only a short drain reaches its deadline.
# A drain that fails resets its connections within 2 s. The rest is for a busy host.
RESET_WITHIN = 2 + 2
# A command that did not wait for the drain would have ended by then.
COMMAND_DURATION = 1.5
SECOND_VIP, SECOND_PORT = "10.99.77.101", 7100

CONFIG = """cluster:
  name: {name}
  id: cm-{number}
  secret: '{secret}'
  machines: [{members}]
state_dir: {state}
drivers:
  - {{name: service, type: exec, run_on: all, run: {service}, restarts: 0, check: 'test ! -e {broken}', check_interval: 200ms, retries: 0}}
  - {{name: health, type: check, check: 'test ! -e {sick}', check_interval: 200ms, retries: 0}}
  - {{name: {driver}, type: vip, address: {addresses}, interface: eth0{keys}}}
"""
# The second name only resembles those of clustd.
FOREIGN_RULES = """
table inet firewall { chain incoming { type filter hook input priority 0; tcp dport 23 drop; }; }
table netdev clustd_drain_mine { chain incoming { type filter hook ingress device eth0 priority 5; tcp dport 23 drop; }; }
table arp neighbours { chain outgoing { type filter hook output priority 0; }; }
"""


class DrainCluster(VipCluster):
    """On each machine, a script takes the place of nft, so that a test can remove or change that program."""

    port, addresses = 3001, [f"{VIP4}/24", f"{VIP6}/64"]
    listeners = [f"ipv4:{IPV4_PORT}", f"ipv6:{IPV6_PORT}", f"dual:{DUAL_PORT}"]
    foreign_rules = ()
    since = 0.0  # Events before this time of the boot clock belong to earlier steps.

    def write_config(self, machine, drain=LONG, driver="address", keys=""):
        self.path(machine, "yml").touch(0o600)
        self.path(machine, "yml").write_text(CONFIG.format(
            name=self.name, number=machine + 1, secret=self._secret, state=self.path(machine, "state"),
            members=", ".join(f"{{id: cm-{i + 1}, uri: 'ws://{Network.address(i)}:{self.port}'}}" for i in SERVERS),
            service=[sys.executable, SERVICE, str(machine), *self.listeners], broken=self.path(machine, "broken"), sick=self.path(machine, "sick"),
            driver=driver, addresses=self.addresses, keys=keys + (f", drain: {drain}s" if drain else "")))

    @contextlib.contextmanager
    def configured(self, machine, **settings):
        self.write_config(machine, **settings)
        self.expect(machine, "reload")
        yield
        self.write_config(machine)
        self.expect(machine, "reload")

    def replace_nft(self, machine, script='exec "$nft" "$@"'):
        """Without a script, the program is missing."""
        self.path(machine, "nft").write_text(f"#!/bin/sh\nnft={self.directory}/nft\n{script}\n")
        self.path(machine, "nft").chmod(0o755 if script else 0o644)

    def start(self, *machines):
        for machine in machines:
            self.guards[machine] = self.spawn(machine, "unshare", "--mount", "sh", "-ec", 'mount --bind "$0" "$1"; shift; exec "$@"',
                                              self.path(machine, "nft"), shutil.which("nft"), self.program, "run", "--config", self.path(machine, "yml"))

    def launch(self):
        shutil.copy(shutil.which("nft"), self.directory / "nft")
        for machine in SERVERS:
            self.write_config(machine)
            self.replace_nft(machine)
        self.start(*SERVERS)

    def nft(self, machine, *words, text=""):
        return run(*self.network.enter(machine), "nft", *words, text=text)

    def record_foreign_rules(self):
        self.foreign_rules = [self.nft(machine, "list", "ruleset") for machine in SERVERS]

    def drain_tables(self, machine):
        return re.findall(r"table (\w+ clustd_drain_\d+)", self.nft(machine, "list", "tables"))

    def kept_addresses(self, machine):
        listed = run("ip", "-n", self.network.name(machine), "address", "show", "lo")
        return [address for address in (VIP4, VIP6, SECOND_VIP) if f" {address}/" in listed]

    def events(self, machine, name):
        """Returns the details of the events that the machine itself has recorded in this step."""
        lines = (self.path(machine, "state") / "events.jsonl").read_text().split("\n")[:-1]
        return [event["detail"] for event in map(json.loads, lines)
                if event["event"] == name and event["node"] == f"cm-{machine + 1}" and event["boot_ms"] >= 1000 * self.since]

    def await_event(self, machine, name, why=""):
        return until(f"cm-{machine + 1} records {name} {why}", lambda: [one for one in self.events(machine, name) if why in one.get("why", "")], 10)[0]

    def move(self, master, successor):
        self.expect(master, "switchover", "--to", f"cm-{successor + 1}")

    def finish_step(self):
        """Every step must leave each machine as it was."""
        super().finish_step()
        for machine in SERVERS:
            until(f"nothing of a drain is left on cm-{machine + 1}", lambda: not self.drain_tables(machine) and not self.kept_addresses(machine), 10)
            check("the rules of others have changed", self.nft(machine, "list", "ruleset") == self.foreign_rules[machine])
        self.since = time.clock_gettime(time.CLOCK_BOOTTIME)


class SecondInstance(DrainCluster):
    port, addresses, listeners = 3002, [f"{SECOND_VIP}/24"], [f"dual:{SECOND_PORT}"]

    def close(self):
        for machine in self.guards:
            self.stop(machine)
        remove_cgroups(self.name)


def set_up(cluster):
    for machine in SERVERS:
        cluster.nft(machine, "-f", "-", text=FOREIGN_RULES)
    cluster.record_foreign_rules()
    cluster.launch()
    cluster.await_redundancy()


def roles(cluster):
    """Returns the master, and the two other machines."""
    master = cluster.await_redundancy()
    return master, (master + 1) % 3, (master + 2) % 3


def begin_drain(cluster, old, new):
    """Returns the connections that the old master still serves."""
    connections = cluster.connect(SERVICE_ROUTES)
    cluster.move(old, new)
    check_answers(connections)
    check_served_by(cluster, new)
    return connections


def check_served_by(cluster, machine):
    connections = cluster.connect(SERVICE_ROUTES)
    check(f"cm-{machine + 1} does not get all new connections", {connection.server for connection in connections} == {machine})
    close(connections)


def close(connections):
    for connection in connections:
        connection.close()


def check_reset_in_time(connections):
    begin = time.monotonic()
    await_resets(connections)
    waited = time.monotonic() - begin
    print(f"    reset after {waited:.2f} s")
    check(f"the resets have taken {waited:.1f} s", waited < RESET_WITHIN)


def check_failing_drain(cluster, old, new, why):
    connections = cluster.connect(SERVICE_ROUTES)
    cluster.move(old, new)
    check_served_by(cluster, new)
    check_reset_in_time(connections)
    cluster.await_event(old, "drain-failed", why)


def check_drain_is_over(cluster, old, connections):
    """If the old master is elected again before it has noticed the fault, it simply keeps its connections."""
    ends = until("the drain ends", lambda: cluster.events(old, "drain-ended") + cluster.events(old, "drain-failed"), RESET_WITHIN)
    if "master again" in ends[0]["why"]:
        check_answers(connections)
    else:
        check_reset_in_time(connections)


def check_waits(connections, command):
    """The command must last as long as the connections, which must keep working."""
    with ThreadPoolExecutor() as pool:
        result = pool.submit(command)
        try:
            with talking(connections):
                time.sleep(COMMAND_DURATION)
            check("the command has not waited for the drain", not result.done())
        finally:
            close(connections)
        result.result()


def status_and_endless_stream(cluster):
    old, new, third = roles(cluster)
    with cluster.configured(old, drain=SHORT):
        connections = begin_drain(cluster, old, new)
        until("the status shows the drain", lambda: f"draining, {len(connections)} connections left" in cluster.command(third, "status").stdout, SHORT)
        await_resets(connections)
        ended = cluster.await_event(old, "drain-ended")
        check(f"the drain has not ended at its deadline: {ended}", ended["reset"] == len(connections) and 0 <= ended["duration_ms"] / 1000 - SHORT < 2)
        until("the status shows no drain", lambda: "draining" not in cluster.command(third, "status").stdout, 10)


def three_moves_in_a_ring(cluster):
    first, second, third = roles(cluster)
    draining = begin_drain(cluster, first, second)
    for old, new in (second, third), (third, first):
        following = cluster.connect(SERVICE_ROUTES)
        check_waits(draining, lambda: cluster.move(old, new))
        draining = following
    check_answers(draining)
    check_served_by(cluster, first)
    close(draining)
    for machine in SERVERS:
        check("a connection was reset", cluster.await_event(machine, "drain-ended")["reset"] == 0 and not cluster.events(machine, "drain-failed"))


def maintenance_waits(cluster):
    old, _, _ = roles(cluster)
    check_waits(cluster.connect(SERVICE_ROUTES), lambda: cluster.expect(old, "maintenance", "on"))
    cluster.expect(old, "maintenance", "off")
    old, new, third = roles(cluster)
    check_waits(cluster.connect(SERVICE_ROUTES), lambda: cluster.expect(third, "maintenance", "on", f"cm-{old + 1}"))
    cluster.expect(old, "maintenance", "off")
    old, new, _ = roles(cluster)
    check_waits(begin_drain(cluster, old, new), lambda: cluster.expect(new, "maintenance", "on"))
    cluster.expect(new, "maintenance", "off")


def stop_waits(cluster):
    old, _, _ = roles(cluster)
    check_waits(cluster.connect(SERVICE_ROUTES), lambda: cluster.expect(old, "stop"))
    cluster.start(old)
    old, new, _ = roles(cluster)
    check_waits(begin_drain(cluster, old, new), lambda: cluster.stop(new))
    cluster.start(new)


def drill_waits(cluster):
    old, _, _ = roles(cluster)
    check_waits(cluster.connect(SERVICE_ROUTES), lambda: cluster.expect(old, "drill"))


def both_forward_to_each_other(cluster):
    """The old master gets a mirror image of the new master's table, as if that were left from an earlier move."""
    old, new, _ = roles(cluster)
    connections = begin_drain(cluster, old, new)
    table = cluster.nft(new, "--stateless", "list", "table", *cluster.drain_tables(new)[0].split())
    mirror = re.sub(r"ether daddr set (\S+) ether saddr set (\S+)", r"ether daddr set \2 ether saddr set \1", table)
    check("the table forwards nothing", mirror != table)
    cluster.nft(old, "-f", "-", text=re.sub(r"clustd_drain_\d+", "mirror", mirror))
    check_answers(connections)
    check_served_by(cluster, new)
    check("packets were sent back", "packets 0 " in cluster.nft(old, "list", "counter", "netdev", "mirror", "forwarded"))
    cluster.nft(old, "delete", "table", "netdev", "mirror")


def source_address_filter(cluster):
    """The switch lets the new master send only from its own and the virtual addresses. The clients are idle."""
    old, new, _ = roles(cluster)
    switch = ["nsenter", f"--net=/run/netns/{cluster.network.bridge}", "nft"]
    run(*switch, f"""table bridge spoofing {{ chain frames {{ type filter hook prerouting priority 0
        iifname p{new} ip saddr != {{ {Network.address(new)}, {VIP4} }} drop
        iifname p{new} meta l4proto tcp ip6 saddr != {VIP6} drop; }}; }}""")
    check_failing_drain(cluster, old, new, "do not reach the old master")
    run(*switch, "delete table bridge spoofing")


def missing_nft(cluster):
    old, new, third = roles(cluster)
    cluster.replace_nft(new, script="")
    check_failing_drain(cluster, old, new, "the new master cannot forward: the program nft is missing")
    check_failing_drain(cluster, new, third, "the program nft is missing")
    cluster.replace_nft(new)


def hanging_nft(cluster):
    old, new, _ = roles(cluster)
    cluster.replace_nft(new, "exec sleep 60")
    check_failing_drain(cluster, old, new, "the new master cannot forward")
    cluster.replace_nft(new)


def full_table(cluster):
    old, new, _ = roles(cluster)
    cluster.replace_nft(new, f'''exec "$nft" "$(echo "$1" | sed 's/size [0-9]*/size {len(SERVICE_ROUTES)}/')"''')
    connections = begin_drain(cluster, old, new)
    later = cluster.connect(3 * SERVICE_ROUTES)
    check_reset_in_time(connections)
    check_answers(later)
    cluster.await_event(old, "drain-failed", "is full")
    cluster.replace_nft(new)


def successor_without_the_key(cluster):
    old, new, _ = roles(cluster)
    with cluster.configured(new, drain=0):
        check_failing_drain(cluster, old, new, "lacks the key")


def successor_that_ignores_the_messages(cluster):
    """An older release does that, and so does a driver with another name."""
    old, new, _ = roles(cluster)
    with cluster.configured(new, driver="other"):
        check_failing_drain(cluster, old, new, "older release")


def firewall_reload(cluster):
    """Debian's nftables.conf begins with `flush ruleset`."""
    for is_on_old_master in True, False:
        old, new, _ = roles(cluster)
        connections = begin_drain(cluster, old, new)
        cluster.nft(old if is_on_old_master else new, "-f", "-", text="flush ruleset" + FOREIGN_RULES)
        check_reset_in_time(connections)
        check_served_by(cluster, new)
        cluster.await_event(old, "drain-failed", "another program has deleted")


def reload_that_replaces_the_driver(cluster):
    old, new, _ = roles(cluster)
    connections = begin_drain(cluster, old, new)
    with cluster.configured(old, keys=", label: 'eth0:web'"):
        check_waits(connections, lambda: cluster.expect(old, "maintenance", "on"))
    cluster.expect(old, "maintenance", "off")


def no_drain_after_a_fault(cluster):
    for fault in "sick", "broken":
        old, _, _ = roles(cluster)
        connections = cluster.connect(SERVICE_ROUTES)
        cluster.path(old, fault).touch()
        cluster.await_master(without=old)
        until("the connections end", lambda: all(connection.has_ended() for connection in connections), RESET_WITHIN)
        check(f"a {fault} master has drained", not cluster.events(old, "drain-started"))
        cluster.path(old, fault).unlink()


def no_drain_after_a_fence(cluster):
    old, *others = roles(cluster)
    connections = cluster.connect(SERVICE_ROUTES)
    time.sleep(COVERED_AGE)
    cluster.network.drop("partition", [pair for other in others for pair in ((old, other), (other, old))])
    cluster.await_master(without=old)
    check_reset_in_time(connections)
    check("a fenced master has drained", not cluster.events(old, "drain-started") and not cluster.kept_addresses(old))
    cluster.network.heal("partition")


def failing_old_master(cluster):
    old, new, _ = roles(cluster)
    connections = begin_drain(cluster, old, new)
    cluster.path(old, "sick").touch()
    check_reset_in_time(connections)
    cluster.await_event(old, "drain-failed", "fails on the old master")
    cluster.path(old, "sick").unlink()


def death_of_the_old_service(cluster):
    old, new, _ = roles(cluster)
    connections = begin_drain(cluster, old, new)
    listener = run(*cluster.network.enter(old), "ss", "-Hltnp", f"sport = {DUAL_PORT}")
    send_signal([int(re.search(r"pid=(\d+)", listener)[1])], signal.SIGKILL)
    until("the connections end", lambda: all(connection.has_ended() for connection in connections), RESET_WITHIN)
    until("the drain ends", lambda: not cluster.drain_tables(new), RESET_WITHIN)


def old_master_loses_its_cable(cluster):
    """The two masters still talk over a cable of their own. The clients are idle."""
    old, new, _ = roles(cluster)
    ip(cluster.network, old, f"link add direct up type veth peer name direct netns {cluster.network.name(new)}")
    for one, other in (new, old), (old, new):
        ip(cluster.network, one, "link set direct up", f"route add {Network.address(other)} dev direct")
    connections = begin_drain(cluster, old, new)
    cluster.network.unplug(old, False)
    check_reset_in_time(connections)
    cluster.await_event(old, "drain-failed", "has lost its link")
    cluster.network.unplug(old, True)
    ip(cluster.network, old, "link delete direct")


def failing_successor(cluster):
    old, new, _ = roles(cluster)
    connections = begin_drain(cluster, old, new)
    cluster.path(new, "broken").touch()
    master = cluster.await_master(without=new)
    check_drain_is_over(cluster, old, connections)
    check_served_by(cluster, master)
    cluster.path(new, "broken").unlink()


def power_cut_of_the_old_master(cluster):
    old, new, _ = roles(cluster)
    connections = begin_drain(cluster, old, new)
    later = cluster.connect(SERVICE_ROUTES)
    with talking(later):
        cluster.power_off(old)
        check_reset_in_time(connections)
    cluster.await_event(new, "drain-failed", "the old master no longer answers")
    cluster.boot(old)


def power_cut_of_the_new_master(cluster):
    old, new, _ = roles(cluster)
    connections = begin_drain(cluster, old, new)
    later = cluster.connect(SERVICE_ROUTES)
    time.sleep(COVERED_AGE)
    cluster.power_off(new)
    master = cluster.await_master(without=new)
    check_reset_in_time(later)
    check_drain_is_over(cluster, old, connections)
    check_served_by(cluster, master)
    cluster.boot(new)


def kill_of_all_processes(cluster):
    old, new, _ = roles(cluster)
    cluster.write_config(old, drain=SHORT)
    cluster.expect(old, "reload")
    connections = begin_drain(cluster, old, new)
    pids = [*cluster.network.pids(old), *cluster.network.pids(new)]
    send_signal(pids, signal.SIGSTOP)
    send_signal(pids, signal.SIGKILL)
    check("the drain has ended too early for this test", cluster.kept_addresses(old) and cluster.drain_tables(new))
    until("the kernel removes the kept addresses", lambda: not cluster.kept_addresses(old), 10)
    for machine in old, new:
        until("the kernel ends the rules", lambda: "expires" not in cluster.nft(machine, "list", "ruleset"), 15)
    close(connections)
    cluster.expect(new, "fence")
    check("clustd fence has left a table", not cluster.drain_tables(new))
    cluster.write_config(old)
    cluster.start(old, new)


def two_instances(cluster):
    """The end of one drain, and `clustd fence` for its instance, must leave the other drain alone."""
    old, new, _ = roles(cluster)
    (cluster.directory / "second").mkdir()
    with contextlib.closing(SecondInstance(cluster.network, cluster.directory / "second", cluster.program)) as second:
        second.name += "-second"
        second.launch()
        if (master := second.await_redundancy()) != old:
            second.move(master, old)
            second.await_event(master, "drain-ended")
        route = Route("the second instance", CLIENT, SECOND_VIP, SECOND_PORT)
        others = second.connect([route])
        second.move(old, new)
        connections = begin_drain(cluster, old, new)
        check_answers(others + connections)
        close(others)
        second.stop(old)
        second.expect(old, "fence")
        check(f"lo has {cluster.kept_addresses(old)}", cluster.kept_addresses(old) == [VIP4, VIP6])
        run("ip", "-n", cluster.network.name(CLIENT), "neighbour", "flush", "all")
        check_served_by(cluster, new)
        check_open(connections)
        check_answers(connections)


STORY = [set_up, status_and_endless_stream, three_moves_in_a_ring, maintenance_waits, stop_waits, drill_waits, both_forward_to_each_other,
         source_address_filter, missing_nft, hanging_nft, full_table, successor_without_the_key, successor_that_ignores_the_messages,
         firewall_reload, reload_that_replaces_the_driver, two_instances, failing_old_master, death_of_the_old_service, old_master_loses_its_cable,
         power_cut_of_the_old_master, power_cut_of_the_new_master, kill_of_all_processes,
         no_drain_after_a_fence, failing_successor, no_drain_after_a_fault]

if __name__ == "__main__":
    sys.exit(vip_cluster.play(__doc__, STORY, cluster_type=DrainCluster))
