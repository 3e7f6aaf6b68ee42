#!/usr/bin/env python3
"""Does a switchover leave alone the connections that it must not reset?"""

import os
import sys
import time

import vip_cluster
from rig.network import Network
from tcp_clients import SERVICE_ROUTES, Route, await_arrival, await_resets, check_answers, check_open, check_settled
from topology import CLIENT, DUAL_PORT, IPV4_PORT, IPV6_PORT, PUBLISHED_PORT, SERVERS, VIP4, VIP6, address6, inner_addresses
from vip_cluster import COVERED_AGE, TICKLE_WINDOW, set_up

SSH_PORT, OTHER_SSH_PORT = 22, 2222


def switch_back(cluster, master):
    """An idle connection that nobody has touched works again when its address returns."""
    successor = cluster.await_redundancy()
    cluster.switch_over(successor, "--to", f"cm-{master + 1}")


def other_connections(cluster):
    master = cluster.await_redundancy()
    cluster.add_containers()
    sshd = cluster.directory / "sshd"
    sshd.symlink_to(os.path.realpath(sys.executable))
    cluster.spawn_service(master, OTHER_SSH_PORT, program=sshd)
    cluster.spawn_service(master, SSH_PORT)
    cluster.spawn_service(CLIENT, DUAL_PORT)
    staying = cluster.connect([
        Route("IPv4 to the machine's own address", CLIENT, Network.address(master), IPV4_PORT),
        Route("IPv6 to the machine's own address", CLIENT, address6(master), IPV6_PORT),
        Route("published at the machine's own address", CLIENT, Network.address(master), PUBLISHED_PORT),
        Route("only forwarded", CLIENT, inner_addresses(master)[0], DUAL_PORT),
        Route("outgoing from the machine's own address", master, Network.address(CLIENT), DUAL_PORT, Network.address(master))])
    interrupted = cluster.connect([
        Route("outgoing from the virtual IPv4", master, Network.address(CLIENT), DUAL_PORT, VIP4),
        Route("outgoing from the virtual IPv6", master, address6(CLIENT), DUAL_PORT, VIP6),
        Route("IPv4 to sshd", CLIENT, VIP4, OTHER_SSH_PORT),
        Route("IPv6 to sshd", CLIENT, VIP6, OTHER_SSH_PORT),
        Route("port 22", CLIENT, VIP4, SSH_PORT)])
    waiting, reusing = cluster.connect(SERVICE_ROUTES), cluster.connect_again_and_again(SERVICE_ROUTES, keeps_port=True)
    time.sleep(COVERED_AGE)
    successor = cluster.switch_over(master)
    await_resets(waiting)
    await_arrival(reusing, successor)
    time.sleep(TICKLE_WINDOW)
    check_settled(reusing, successor)
    check_open(staying + interrupted)
    check_answers(staying)
    switch_back(cluster, master)
    check_answers(staying + interrupted)


def turned_off(cluster):
    cluster.configure("reset_connections: false")
    for machine in SERVERS:
        cluster.expect(machine, "reload")
    master = cluster.await_redundancy()
    waiting = cluster.connect(SERVICE_ROUTES)
    time.sleep(COVERED_AGE)
    cluster.switch_over(master)
    time.sleep(TICKLE_WINDOW / 2)  # Most tickles would have been sent by now.
    check_open(waiting)
    switch_back(cluster, master)
    check_answers(waiting)


if __name__ == "__main__":
    sys.exit(vip_cluster.play(__doc__, [set_up, other_connections, turned_off]))
