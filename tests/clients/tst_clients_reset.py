#!/usr/bin/env python3
"""Does a planned move reset the clients that wait at the virtual IP?"""

import shutil
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import vip_cluster
from rig.checks import check, run
from rig.network import Network
from tcp_clients import PATIENCE, PUBLISHED_ROUTES, SERVICE_ROUTES, await_arrival, await_resets, check_settled, routes_from
from topology import CONTAINERS, ETCD, SERVERS, set_forwarding
from vip_cluster import ETCD_URL, set_up


def check_move(cluster, routes, move):
    """The connections are new, because a planned move covers those too."""
    master = cluster.await_redundancy()
    waiting, eager = cluster.connect(routes), cluster.connect_again_and_again(routes)
    move(master)
    successor = cluster.await_master(without=master)
    await_resets(waiting)
    await_arrival(eager, successor)
    check_settled(eager, successor)
    return master


def switchover(cluster):
    check_move(cluster, SERVICE_ROUTES, cluster.switch_over)


def reconnection_without_tickles(cluster):
    """The old master must reset each client, and only when the client's next SYN reaches the new master."""
    master = cluster.await_redundancy()
    for machine in SERVERS:
        run(*cluster.network.enter(machine), "nft",
            "table inet tickles { chain outgoing { type filter hook output priority 0; tcp flags ack tcp sequence 0 drop; }; }")

    def reconnect(connection):
        check(f"no reset has reached the client {connection.route.name}", connection.has_ended(PATIENCE))
        is_early = time.monotonic() - began < 0.8  # The old master does not wait for a slower successor.
        [again] = cluster.connect([connection.route])
        check(f"the client {connection.route.name} has reached the old master again", again.server != master)
        check(f"the client {connection.route.name} has repeated its SYN", not (is_early and again.retransmissions()))

    connections, began = cluster.connect(SERVICE_ROUTES + routes_from(master) + routes_from(CONTAINERS[master])), time.monotonic()
    with ThreadPoolExecutor(len(connections)) as pool:
        reconnections = pool.map(reconnect, connections)
        cluster.switch_over(master)
        list(reconnections)
    for machine in SERVERS:
        run(*cluster.network.enter(machine), "nft", "delete table inet tickles")


def stop_of_clustd(cluster):
    cluster.start(check_move(cluster, SERVICE_ROUTES, cluster.stop))


def switchover_with_published_port(cluster):
    cluster.add_containers()
    check_move(cluster, PUBLISHED_ROUTES + SERVICE_ROUTES, cluster.switch_over)


def switchover_with_etcd(cluster):
    for machine in SERVERS:
        cluster.stop(machine)
        shutil.rmtree(cluster.path(machine, "state"))
        set_forwarding(cluster.network, machine, False)
    peer = f"http://{Network.address(ETCD)}:2380"
    cluster.spawn(ETCD, "etcd", "--data-dir", cluster.files / "etcd", "--listen-client-urls", ETCD_URL, "--advertise-client-urls", ETCD_URL,
                  "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", f"default={peer}", "--unsafe-no-fsync")
    cluster.configure(has_etcd=True)
    cluster.start(*SERVERS)
    master = cluster.await_redundancy()
    on_followers = cluster.connect([route for machine in SERVERS if machine != master for route in routes_from(machine)])
    check_move(cluster, SERVICE_ROUTES, cluster.switch_over)
    await_resets(on_followers)


if __name__ == "__main__":
    sys.exit(vip_cluster.play(__doc__, [set_up, switchover, stop_of_clustd, switchover_with_published_port,
                                        reconnection_without_tickles, switchover_with_etcd], programs=["etcd"]))
