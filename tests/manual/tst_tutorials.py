#!/usr/bin/env python3
"""Do the tutorials work as written, and do they show what the programs print? The test follows each page (see tutorial.py)
on three machines with systemd and a client, all in namespaces of their own (see tests/rig/sandbox).

    tst_tutorials.py --program build/dev/bin/clustd [--update]

With --update, the test writes the real output into each page that is out of date, instead of failing.
The Compose tutorial is for Debian 13. On Debian 12, run the test with `./dev on trixie run` to include it.
The page on HTTPS needs certbot and sshd, and is left to tests/application/tst_https.py.

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, or a missing program).
"""

import os
import shutil
import sys

import stand_in_images
import tutorial
from reader import Reader, follow_page
from rig import debian, hosts, steps
from rig.checks import check
from rig.docker_host import DockerHost
from rig.hosts import VERSION
from rig.nat import Nat

UPDATE = "--update" in sys.argv
# The machines share /usr with this host, so the test only does the rest of what each package does.
INSTALLATIONS = {
    "apt install nginx nftables dbus": "mkdir -p /var/www/html /var/log/nginx /var/lib/nginx && systemctl enable --now nginx",
    # Debian's package enables TLS with a self-signed certificate.
    "apt install postgresql": f"pg_createcluster --start-conf=auto {VERSION} main -- --no-sync && cd {hosts.DATA} && "
                              "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db -keyout server.key -out server.crt -config /dev/null && "
                              f"chown postgres: server.* && pg_conftool {VERSION} main set ssl on && systemctl daemon-reload && systemctl start postgresql@{VERSION}-main",
}


def follows(page, lab):
    machines = [lab.add_host(name, f"10.0.0.{name[-1]}") for name in tutorial.MACHINES]
    for host in machines:
        host.boot()
        host.install("nginx.service", "/etc/nginx")
    follow_page(page, Reader(lab, INSTALLATIONS, UPDATE))
    for host in machines:
        lab.remove_host(host)


def connects_the_client(lab):
    lab.add_host("client", "10.0.0.50").boot()


def web_tutorial(lab):
    follows(tutorial.PAGES[0], lab)


def postgresql_tutorial(lab):
    follows(tutorial.PAGES[1], lab)


def compose_tutorial(lab):
    """No registry is reachable, so the hosts already have stand-ins under the names of the page's images."""
    first, second, nas = machines = [lab.add_host(name, f"10.0.0.{name[-1]}", DockerHost) for name in tutorial.MACHINES]
    for host in machines:
        host.boot()
    for host in (first, second):
        stand_in_images.add_postgrest(host, "v12.2.3", "v12.2.12")
    stand_in_images.add_debian(nas, "13", package="/srv/witness/clustd_1_all.deb")
    follow_page(tutorial.PAGES[3], Reader(lab, {"apt install postgresql docker.io docker-compose": INSTALLATIONS["apt install postgresql"]}, UPDATE))
    check("the application also runs on the previous master", not first.set_up("docker ps --quiet"))
    check("the backup lacks the note", "\nhello\n" in first.read("/root/notes.sql"))
    for host in machines:
        lab.remove_host(host)


def sites_tutorial(lab):
    """Each machine is behind its own NAT, and nobody can connect to the witness. The client's host has the worker's database."""
    nat, database = Nat(lab), lab.hosts[0]
    nat.add(database, "192.0.2.50")
    database.set_up(f"""
        pg_createcluster -o listen_addresses='*' {VERSION} main -- --no-sync
        echo 'host jobs root all trust' >>{hosts.SETTINGS}/pg_hba.conf
        systemctl daemon-reload
        systemctl start {hosts.DATABASE_UNIT}
        {hosts.PSQL} 'CREATE USER root' -c 'CREATE DATABASE jobs OWNER root'""")
    for name, local, public in zip(tutorial.MACHINES, ("10.1.0.1", "10.2.0.2", "192.168.1.3"), ("203.0.113.1", "198.51.100.2", "192.0.2.3")):
        host = lab.add_host(name, local)
        host.boot()
        host.install("worker.service")
        host.set_up("systemctl set-environment PATH=$PATH")  # The worker runs clustd, which is not in /usr here.
        nat.add(host, public, is_forwarded=name != "cm-3")
    follow_page(tutorial.PAGES[2], Reader(lab, {}, UPDATE))


if __name__ == "__main__":
    story = [connects_the_client, web_tutorial, postgresql_tutorial, compose_tutorial, sites_tutorial]
    if debian.host_release() != "trixie":
        story.remove(compose_tutorial)
    parser = steps.parser(__doc__, story)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--service", help="ignored; the other tests of the manual take it")
    parser.add_argument("--update", action="store_true")
    options = parser.parse_args()
    steps.skip_unless(VERSION and os.path.exists("/usr/sbin/nginx") and shutil.which("nft") and shutil.which("jq"), "nginx, PostgreSQL, nftables and jq")
    steps.skip_unless(compose_tutorial not in story or all(map(shutil.which, ("dockerd", "docker-compose", "busybox"))), "Docker, Compose and BusyBox")
    sys.exit(hosts.play(story, options))
