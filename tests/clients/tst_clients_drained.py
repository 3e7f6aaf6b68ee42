#!/usr/bin/env python3
"""With `drain`, do the connections of a planned move finish on the old master, while new ones go to the new master at once?"""

import contextlib
import json
import random
import re
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import topology
import vip_cluster
from rig.checks import Failure, check, run, until
from rig.network import Network
from rig.switch import mac_of
from tcp_clients import PATIENCE, PUBLISHED_ROUTES, SERVICE_ROUTES, Connection, check_answers, check_none, talking
from topology import CLIENT, HOME, ROUTER, SERVERS, VIP4, VIP6

# clustd's own links are exempt, because they are older than the firewall.
FIREWALL = """
table inet strict {
    chain incoming {
        type filter hook input priority 0; policy drop
        tcp dport 3001 accept; tcp sport 3001 accept
        ct state invalid drop; ct state established,related accept; iif lo accept; meta l4proto ipv6-icmp accept
        tcp flags syn / syn,ack,rst,fin accept
    }
    chain outgoing { type filter hook output priority 0; tcp dport != 3001 tcp sport != 3001 ct state invalid drop; }
}
"""
NGINX = """daemon off; user root; pid {files}/nginx-{number}.pid; error_log stderr; events {{}}
http {{ server {{
    listen 80; listen [::]:80; listen 443 ssl http2; listen [::]:443 ssl http2;
    ssl_certificate {files}/site.crt; ssl_certificate_key {files}/site.key;
    keepalive_time 2s; access_log off; root {files}; client_body_temp_path {files}/nginx-{number};
    location = /name {{ return 200 {number}; }}
    location = /big {{ limit_rate 100k; }}
    location /uploads/ {{ dav_methods PUT; create_full_put_path on; }}
}} }}
"""
BIG_FILE = random.Random(1).randbytes(800_000)  # Its transfer takes 8 s.
SITES = (f"http://{VIP4}", f"http://[{VIP6}]", f"https://{VIP4}", f"https://[{VIP6}]")


def set_up(cluster):
    """No step reaches the drain's deadline. The key forbids the master-only driver of the other tests."""
    cluster.configure(vip_keys="drain: 60s")
    for machine in SERVERS:
        file = cluster.path(machine, "yml")
        file.write_text(re.sub(r".*name: worker.*\n", "", file.read_text()).replace("cluster:\n", "cluster:\n  failover_within: 6s\n"))
        topology.ip(cluster.network, machine, f"route add default via {Network.address(ROUTER)}", f"route add default via {topology.address6(ROUTER)}")
    cluster.start(*SERVERS)
    cluster.await_redundancy()


def drain_results(cluster, machine):
    lines = (cluster.path(machine, "state") / "events.jsonl").read_text().split("\n")[:-1]
    return [event for event in map(json.loads, lines) if event["event"] in ("drain-ended", "drain-failed") and event["node"] == f"cm-{machine + 1}"]


@contextlib.contextmanager
def clean_drain(cluster):
    """Yields the master. After the block, its drain must end by itself, with no connection left to reset."""
    master = cluster.await_redundancy()
    earlier = len(drain_results(cluster, master))
    yield master
    [result] = until("the drain ends", lambda: drain_results(cluster, master)[earlier:], PATIENCE)
    check(f"the drain has not ended cleanly: {result}", result["event"] == "drain-ended" and result["detail"]["reset"] == 0)


@contextlib.contextmanager
def connecting(cluster, routes):
    """Keeps opening short connections during the block. Each of them must get its answer."""
    is_over = threading.Event()

    def connect(route):
        while not is_over.wait(0.02):
            try:
                Connection(cluster.network, route).close()
            except OSError as error:
                raise Failure(f"a new connection of the client {route.name} has failed: {error}") from error

    with ThreadPoolExecutor(len(routes)) as pool:
        clients = pool.map(connect, routes)
        try:
            yield
        finally:
            is_over.set()
        list(clients)


def check_move(cluster, routes=SERVICE_ROUTES, disturb=lambda successor: None):
    with connecting(cluster, routes), clean_drain(cluster) as master:
        busy, idle = cluster.connect(routes), cluster.connect(routes)
        with talking(busy):
            successor = cluster.switch_over(master)
            disturb(successor)
            new = cluster.connect(routes)
            check_none("the new master does not serve", [connection for connection in new if connection.server != successor])
        check_answers(busy + idle + new)
        for connection in busy + idle:
            connection.close()
    check_answers(new)


def ipv4_and_ipv6(cluster):
    check_move(cluster)


def emptied_neighbour_caches(cluster):
    """The old master must neither answer for the virtual IPs, nor use them in its own requests."""
    def empty_caches(successor):
        for machine in (CLIENT, ROUTER, *SERVERS) * 3:
            topology.ip(cluster.network, machine, "neighbour flush dev eth0")
            check_none("the new master does not serve", [one for one in cluster.connect(SERVICE_ROUTES) if one.server != successor])
            for client in CLIENT, ROUTER:
                cache = topology.ip(cluster.network, client, f"neighbour show to {VIP4}", f"neighbour show to {VIP6}")
                check(f"a client has cached another machine: {cache}", set(re.findall(r"lladdr (\S+)", cache)) == {mac_of(Network.address(successor))})
        until("the status is OK", lambda: cluster.status(successor)["verdict"] == "OK", PATIENCE)

    check_move(cluster, disturb=empty_caches)


def switch_that_filters_mac_addresses(cluster):
    nft = ["nsenter", f"--net=/run/netns/{cluster.network.bridge}", "nft"]
    rules = "".join(f"iifname p{machine} ether saddr != {mac_of(Network.address(machine))} drop; " for machine in SERVERS)
    run(*nft, f"table bridge ports {{ chain incoming {{ type filter hook prerouting priority 0; {rules}}}; }}")
    check_move(cluster)


def nginx_and_curl(cluster):
    """Downloads, uploads and busy keep-alive connections, also with TLS and HTTP/2."""
    files = cluster.files
    (files / "big").write_bytes(BIG_FILE)
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=web", "-keyout", files / "site.key", "-out", files / "site.crt")
    for machine in SERVERS:
        cluster.path(machine, "nginx").write_text(NGINX.format(files=files, number=machine))
        cluster.spawn(machine, "nginx", "-e", "stderr", "-c", cluster.path(machine, "nginx"))
        until("nginx listens", lambda: run(*cluster.network.enter(machine), "ss", "-Hltn", "sport = 443"), PATIENCE)

    def curl(*words):
        done = subprocess.run([*cluster.network.enter(HOME), "curl", "-vfsSk", "--noproxy", "*", "-m", str(PATIENCE), "--fail-early", *words],
                              capture_output=True, check=False)
        check(f"curl {words}: {done.stderr[-1000:]}", done.returncode == 0 and b"retrying" not in done.stderr)
        return done.stdout

    def count_connections(machine):
        return len(run(*cluster.network.enter(machine), "ss", "-Htn", "state", "established", "( sport = 80 or sport = 443 )").splitlines())

    with ThreadPoolExecutor(3 * len(SITES)) as pool, clean_drain(cluster) as master:
        downloads = [pool.submit(curl, f"{site}/big") for site in SITES]
        uploads = [pool.submit(curl, "--limit-rate", "100k", "-T", files / "big", f"{site}/uploads/{number}") for number, site in enumerate(SITES)]
        series = [pool.submit(curl, "--rate", "10/s", f"{site}/name?[1-80]") for site in SITES]
        until("all requests are in flight", lambda: count_connections(master) == 3 * len(SITES), PATIENCE)
        successor = cluster.switch_over(master)
        check("the transfers have ended before the move", not any(transfer.done() for transfer in downloads + uploads))
        check("a download is damaged", all(download.result() == BIG_FILE for download in downloads))
        for number, upload in enumerate(uploads):
            upload.result()
            check("an upload is damaged", (files / f"uploads/{number}").read_bytes() == BIG_FILE)
        for names in series:
            check(f"a keep-alive client has not moved once: {names.result()}", re.fullmatch(f"{master}+{successor}+", names.result().decode()))


def strict_firewall_and_routed_clients(cluster):
    """The router stops translating addresses, so the servers use their route to its clients."""
    network = cluster.network
    run(*network.enter(ROUTER), "nft", "flush chain inet router outgoing")
    for machine in SERVERS:
        run(*network.enter(machine), "nft", "-f", "-", text=FIREWALL)
        run(*network.enter(machine), "sysctl", "net.ipv4.conf.all.rp_filter=1", "net.netfilter.nf_conntrack_tcp_loose=0")
    # The new firewall stalls clustd's links. `host may-stop` asks every other machine, so it succeeds once they work again.
    for machine in SERVERS:
        until("the links work", lambda: cluster.command(machine, "host", "may-stop").returncode == 0, PATIENCE)
    check_move(cluster)


def port_that_docker_publishes(cluster):
    """The old master has no socket for these connections."""
    cluster.add_containers()
    check_move(cluster, PUBLISHED_ROUTES)


def links_that_stall_at_the_move(cluster):
    """The old master reaches only its successor, and only over a new link. cm-3, which comes last in the order, is cut off from it."""
    master = cluster.await_redundancy()
    connections = cluster.connect(SERVICE_ROUTES)
    links = run(*cluster.network.enter(master), "ss", "-Htn", "state", "established", "( sport = 3001 or dport = 3001 )")
    ports = ", ".join(set(re.findall(r"\.\d+\]?:(\d+)", links)) - {"3001"})
    rules = (f"tcp sport 3001 tcp dport {{ {ports} }} drop; tcp dport 3001 tcp sport {{ {ports} }} drop; "
             f"ip daddr {Network.address(SERVERS[-1])} meta l4proto tcp drop")
    run(*cluster.network.enter(master), "nft", f"table inet stall {{ chain outgoing {{ type filter hook output priority 0; {rules}; }}; }}")
    cluster.switch_over(master)
    check_answers(connections)


if __name__ == "__main__":
    sys.exit(vip_cluster.play(__doc__, [set_up, ipv4_and_ipv6, emptied_neighbour_caches, switch_that_filters_mac_addresses, nginx_and_curl,
                                        strict_firewall_and_routed_clients, port_that_docker_publishes, links_that_stall_at_the_move],
                              programs=["nginx", "curl", "openssl"]))
