#!/usr/bin/env python3
"""Does a planned move reset the clients that wait at the virtual IP?"""

import shutil
import sys

import vip_cluster
from rig.network import Network
from tcp_clients import PUBLISHED_ROUTES, SERVICE_ROUTES, await_arrival, await_resets, check_settled
from topology import ETCD, SERVERS, set_forwarding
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
    check_move(cluster, SERVICE_ROUTES, cluster.switch_over)


if __name__ == "__main__":
    sys.exit(vip_cluster.play(__doc__, [set_up, switchover, stop_of_clustd, switchover_with_published_port, switchover_with_etcd], programs=["etcd"]))
