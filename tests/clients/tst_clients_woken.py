#!/usr/bin/env python3
"""Does the new master wake the waiting clients after a failover, and leave their next connections alone?"""

import sys
import time

import vip_cluster
from rig.checks import until
from tcp_clients import PATIENCE, PUBLISHED_ROUTES, SERVICE_ROUTES, await_arrival, await_resets, check_open, check_settled
from topology import SERVERS
from vip_cluster import COVERED_AGE, TICKLE_WINDOW


def set_up(cluster):
    """The driver `provider` stands for one that routes the address. Its start lasts as long as the file `slow` exists."""
    start = f"while [ -e {cluster.directory}/slow ]; do touch {cluster.directory}/starting; sleep 0.1; done"
    cluster.configure(later_drivers=f"  - {{name: provider, type: exec, start: '{start}', stop: 'true', on_failure: ignore}}\n")
    cluster.start(*SERVERS)
    cluster.await_redundancy()


def check_failover(cluster, routes, fault, watch=0, is_provider_slow=False):
    """The clients that have reused their source port are watched for `watch` seconds. Returns the previous master."""
    master = cluster.await_redundancy()
    waiting, reusing = cluster.connect(routes), cluster.connect_again_and_again(routes, keeps_port=True)
    time.sleep(COVERED_AGE)
    if is_provider_slow:
        (cluster.directory / "slow").touch()
    fault(master)
    successor = cluster.await_master(without=master)
    if is_provider_slow:
        until("the provider's start", (cluster.directory / "starting").exists, PATIENCE)
        check_open(waiting)
        (cluster.directory / "slow").unlink()
    await_resets(waiting)
    await_arrival(reusing, successor)
    time.sleep(watch)
    check_settled(reusing, successor)
    return master


def power_cut(cluster):
    cluster.boot(check_failover(cluster, SERVICE_ROUTES, cluster.power_off, is_provider_slow=True))


def partition(cluster):
    def isolate(master):
        others = [machine for machine in range(cluster.network.machines) if machine != master]
        cluster.network.drop("partition", [pair for other in others for pair in ((master, other), (other, master))])

    check_failover(cluster, SERVICE_ROUTES, isolate)
    cluster.network.heal("partition")


def power_cut_with_published_port_and_all_tickles(cluster):
    cluster.add_containers()
    check_failover(cluster, PUBLISHED_ROUTES + SERVICE_ROUTES, cluster.power_off, watch=TICKLE_WINDOW)


if __name__ == "__main__":
    sys.exit(vip_cluster.play(__doc__, [set_up, power_cut, partition, power_cut_with_published_port_and_all_tickles]))
