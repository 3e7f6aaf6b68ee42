#!/usr/bin/env python3
"""Does each connection of a drain either work or get its reset in time, while the others continue? Are the counts true?"""

import contextlib
import sys
import time

import vip_cluster
from rig.checks import check, run, until
from rig.network import Network
from rig.switch import mac_of
from tcp_clients import PATIENCE, PUBLISHED_ROUTES, SERVICE_ROUTES, Connection, Route, check_answers, open_socket, routes_from
from topology import CLIENT, ETCD, HOME, ROUTER, SERVERS, VIP4, VIP6, address6, inner_addresses, ip
from tst_drain_hazards import SHORT, DrainCluster, begin_drain, check_reset_in_time, check_served_by, close, roles, set_up


def split_at_router(connections):
    """Returns the connections from behind the router, and the others."""
    return [one for one in connections if one.route.machine == HOME], [one for one in connections if one.route.machine != HOME]


def check_counts(cluster, old, reset, broken):
    ended = cluster.await_event(old, "drain-ended")
    check(f"the counts are wrong: {ended}", (ended["reset"], ended.get("broken", 0)) == (reset, broken))
    return ended


@contextlib.contextmanager
def firewall(cluster, machine, hook, rules):
    cluster.nft(machine, f"table inet step {{ chain rules {{ type filter hook {hook} priority 0; {rules}; }}; }}")
    yield
    cluster.nft(machine, "delete table inet step")


def cached_macs(cluster, machine):
    """Returns the MAC addresses that the machine uses for VIP4 and VIP6."""
    entries = ip(cluster.network, machine, f"neighbour show to {VIP4}", f"neighbour show to {VIP6}").splitlines()
    return [entry.split()[4] for entry in entries]


def clients_on_both_masters(cluster):
    """An IPv6 client on the new master keeps its route to the old one."""
    old, new, _ = roles(cluster)
    on_new, on_old = cluster.connect(routes_from(new)[:1]), cluster.connect(routes_from(old))
    remote = cluster.connect(routes_from(new)[1:]) + begin_drain(cluster, old, new)
    check_reset_in_time(on_new)
    later = cluster.connect(routes_from(old))
    check_answers(on_old + remote)
    close(on_old + remote)
    until("only the new local connections are left", lambda: f"draining, {len(later)} connections left" in cluster.command(old, "status").stdout, 10)
    check_answers(later)
    close(later)
    check_counts(cluster, old, len(on_new), len(on_new))


def idle_clients_behind_a_firewall(cluster):
    """The rule drops only forwarded packets, and only those of some clients."""
    old, new, _ = roles(cluster)
    rules = f"ip saddr {Network.address(ROUTER)} ip ttl < 9 drop; ip6 saddr {address6(ROUTER)} ip6 hoplimit < 9 drop"
    with firewall(cluster, old, "input", rules):
        broken, working = split_at_router(cluster.connect(SERVICE_ROUTES))
        cluster.move(old, new)
        check_reset_in_time(broken)
        check_answers(working)
        close(working)
        check_counts(cluster, old, len(broken), len(broken))


def route_that_is_lost_later(cluster):
    """The requests arrive, but neither a reply nor the kernel's reset can leave."""
    old, new, _ = roles(cluster)
    broken, working = split_at_router(begin_drain(cluster, old, new))
    routes = [f"blackhole {address}" for address in (Network.address(ROUTER), address6(ROUTER))]
    ip(cluster.network, old, *(f"route add {route}" for route in routes))
    for connection in broken:
        connection.send()
    check_reset_in_time(broken)
    check_answers(working)
    close(working)
    check_counts(cluster, old, len(broken), len(broken))
    ip(cluster.network, old, *(f"route delete {route}" for route in routes))


def half_closed_upload_at_the_deadline(cluster):
    old, new, _ = roles(cluster)
    with cluster.configured(old, drain=SHORT):
        uploads = cluster.connect(routes_from(CLIENT))
        for upload in uploads:
            upload.end_replies()
        cluster.move(old, new)
        ended = check_counts(cluster, old, len(uploads), 0)
        check(f"the event does not name the settings: {ended}", "keepalive_timeout 1s" in ended["remedy"] and "http-keep-alive 1s" in ended["remedy"])
        until("the resets", lambda: all(upload.is_reset() for upload in uploads), PATIENCE)


def ports_that_return_with_the_address(cluster):
    """The first master has reset connections with these ports a moment before it gets the address back."""
    old, new, _ = roles(cluster)

    def connect():
        return [Connection(cluster.network, route, 21000 + i) for i, route in enumerate(routes_from(CLIENT))]

    with cluster.configured(old, drain=1):
        earlier = connect()
        cluster.move(old, new)
        check_reset_in_time(earlier)
        close(earlier)
        later = connect()
        cluster.move(new, old)
        for _ in range(2):
            check_answers(later)
        close(later)
        check_counts(cluster, new, 0, 0)


def late_router_and_a_rival(cluster):
    """No connection lasts, but the router keeps sending to the old master. Then another host claims the address once."""
    old, new, _ = roles(cluster)
    ip(cluster.network, ROUTER, f"neighbour replace {VIP4} dev eth0 nud permanent lladdr {mac_of(Network.address(old))}")
    cluster.move(old, new)
    until_time = time.monotonic() + 2

    def is_served_for_long():
        [connection] = cluster.connect(routes_from(HOME)[:1])
        check("a SYN was lost", connection.server == old and not connection.retransmissions())
        connection.close()
        return time.monotonic() > until_time

    until("the router's delay is over", is_served_for_long, PATIENCE)
    [lasting] = cluster.connect(routes_from(HOME)[:1])
    ip(cluster.network, ROUTER, f"neighbour replace {VIP4} dev eth0 nud stale lladdr {mac_of(Network.address(new))}")
    ip(cluster.network, ETCD, f"address add {VIP4}/32 dev lo")
    with open_socket(cluster.network, Route("the rival", ETCD, Network.address(ROUTER), 9, VIP4)) as rival:
        rival.setblocking(False)
        rival.connect_ex((Network.address(ROUTER), 9))  # Its ARP request names the virtual IP.
    ip(cluster.network, ETCD, f"address delete {VIP4}/32 dev lo")
    until("the router knows the master again", lambda: mac_of(Network.address(new)) in ip(cluster.network, ROUTER, f"neighbour show to {VIP4}"), 3)
    check_answers([lasting])
    lasting.close()
    check_counts(cluster, old, 0, 0)


def ipv6_address_that_is_not_yet_accepted(cluster):
    """A routing rule prolongs the moment in which the kernel has the address, but drops its packets."""
    old, new, _ = roles(cluster)
    rule = f"pref 0 iif eth0 to {VIP6} blackhole"
    rules = ["rule add pref 1 lookup local", "rule delete pref 0", f"rule add {rule}"]
    run("ip", "-6", "-n", cluster.network.name(new), "-batch", "-", text="\n".join(rules))
    check_served_by(cluster, old)
    began = time.monotonic()
    cluster.move(old, new)
    macs = until("the IPv4 announcement", lambda: (macs := cached_macs(cluster, CLIENT))[0] == mac_of(Network.address(new)) and macs, PATIENCE)
    check("the IPv6 address was announced too early", macs[1] != macs[0] or time.monotonic() - began > 0.9)  # clustd waits for a second at most.
    run("ip", "-6", "-n", cluster.network.name(new), "rule", "delete", *rule.split())
    until("the IPv6 announcement", lambda: cached_macs(cluster, CLIENT) == [macs[0]] * 2, PATIENCE)
    check_served_by(cluster, new)


def link_that_drops_a_burst(cluster):
    """The old master's keepalives get through at 80 a second, so the last client answers after 2.5 s."""
    old, new, _ = roles(cluster)
    connections = cluster.connect(200 * routes_from(CLIENT)[:1])
    with firewall(cluster, CLIENT, "input", "tcp flags == ack limit rate over 80/second burst 16 packets drop"):
        cluster.move(old, new)
        check("a connection was reset", not connections[-1].has_ended(3))
    check_answers(connections)
    close(connections)
    check_counts(cluster, old, 0, 0)


def published_ports_and_containers(cluster):
    """A firewall drops some of the packets for the old master's container. The new master's container is a client too."""
    cluster.add_containers()
    cluster.record_foreign_rules()
    old, new, _ = roles(cluster)
    inside = cluster.connect(routes_from(len(SERVERS) + new))
    broken, working = split_at_router(cluster.connect(PUBLISHED_ROUTES))
    cluster.move(old, new)
    check_reset_in_time(inside)
    with firewall(cluster, old, "forward", f"ip saddr {Network.address(ROUTER)} drop; ip6 saddr {address6(ROUTER)} drop"):
        for connection in broken:
            connection.send()
        check_reset_in_time(broken)
    check_answers(working)
    close(working)
    check_counts(cluster, old, len(inside + broken), len(inside + broken))


def guests_and_a_download(cluster):
    """The guests have no NAT. The old master's container keeps repeating a reply, because a firewall drops the ACKs."""
    old, new, _ = roles(cluster)
    guest_of_new = len(SERVERS) + new
    for machine in SERVERS:
        cluster.nft(machine, "flush chain inet docker outgoing")
    cluster.record_foreign_rules()
    ip(cluster.network, old, f"route add {inner_addresses(new)[0]} via {Network.address(new)}")
    behind_new, [download], working = cluster.connect(routes_from(guest_of_new)[:1]), cluster.connect(PUBLISHED_ROUTES[:1]), cluster.connect(SERVICE_ROUTES)
    cluster.move(old, new)
    check_reset_in_time(behind_new)
    with firewall(cluster, old, "forward", f"ip saddr {Network.address(CLIENT)} tcp flags == ack drop"):
        download.send()
        download.receive()
        check_reset_in_time([download])
    check_answers(working)
    close(working)
    check_counts(cluster, old, 2, 2)


def client_that_has_gone(cluster):
    """The only other client drops segments without timestamps, as RFC 7323 advises."""
    old, new, _ = roles(cluster)
    gone, strict = cluster.connect(routes_from(HOME)[:1]), cluster.connect(routes_from(CLIENT))
    with firewall(cluster, HOME, "input", "drop"), firewall(cluster, CLIENT, "input", "tcp flags ack tcp option timestamp missing drop"):
        cluster.move(old, new)
        until("the first client is given up", lambda: "draining, 2 connections left" in cluster.command(old, "status").stdout, 10)
        check_answers(strict)
        close(strict)
        check("the event gives no reason", "may have gone" in check_counts(cluster, old, len(gone), len(gone))["why"])


def too_many_drivers(cluster):
    """A reload refuses the file, but a start accepts it, as after an upgrade."""
    master, follower, _ = roles(cluster)
    with cluster.path(follower, "yml").open("a") as file:
        file.writelines(f"  - {{name: more{i}, type: vip, address: 10.99.77.{110 + i}/24, interface: eth0, drain: 5s}}\n" for i in range(10))
    refusal = cluster.command(follower, "reload")
    check(f"the reload was not refused: {refusal}", refusal.returncode != 0 and "11 drivers have this key" in refusal.stderr)
    cluster.stop(follower)
    cluster.start(follower)
    until("the move", lambda: cluster.command(master, "switchover", "--to", f"cm-{follower + 1}").returncode == 0, PATIENCE)
    connections = cluster.connect(SERVICE_ROUTES)
    cluster.move(follower, master)
    check_reset_in_time(connections)
    check("the machine has drained", not cluster.events(follower, "drain-started"))


STORY = [set_up, clients_on_both_masters, idle_clients_behind_a_firewall, route_that_is_lost_later, half_closed_upload_at_the_deadline,
         ipv6_address_that_is_not_yet_accepted, late_router_and_a_rival, client_that_has_gone, link_that_drops_a_burst,
         ports_that_return_with_the_address, published_ports_and_containers, guests_and_a_download, too_many_drivers]

if __name__ == "__main__":
    sys.exit(vip_cluster.play(__doc__, STORY, cluster_type=DrainCluster))
