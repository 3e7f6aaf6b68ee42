#!/usr/bin/env python3
"""Does docs/UPGRADE.md take a cluster with PostgreSQL from an earlier release to this one, under clients and without a lost commit? As root:

    tst_database_upgrade.py --packages build/package --earlier PACKAGE [--witness] [--drain]

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import contextlib
import functools
import glob
import json
import os
import pathlib
import shutil
import sys
import tempfile

from cluster import all_at_once, package_parser
from machines import needs_of
from rig import checks, debian, hosts, steps
from rig.checks import check
from rig.debian_host import DebianHost
from rig.shell import await_master, expect, invite, run, status, until
from shop_clients import Shoppers
from update_clients import DatabaseClient, connected, create_database, expect_all_commits

PACKAGES = ["nftables", "nginx", "postgresql", "procps", "python3-minimal"]
DATABASE_VIP, WEB_VIP = f"{hosts.NETWORK}.100", f"{hosts.NETWORK}.101"
# nginx has the manual's settings for a drain. It answers only after the whole request, because it passes that to a second server.
PREPARE = """
cat >/etc/nginx/sites-available/default <<END
server { listen 80; keepalive_time 2s; keepalive_timeout 5s; client_header_timeout 5s; location / { proxy_pass http://127.0.0.1:8000; } }
server { listen 127.0.0.1:8000; return 200 'served'; }
END
systemctl disable e2scrub_reap
rm -f /usr/sbin/policy-rc.d
rm -r /etc/postgresql/* /var/lib/postgresql/* # A host could not rename a directory of the shared layer.
"""
PAUSE_MAX = 30  # Seconds without a commit, on a busy host


class Site:
    """The first machine is the database's master, and the second is that of the instance web."""

    def __init__(self, lab):
        checks.run("ip", "address", "add", f"{hosts.NETWORK}.250/24", "dev", "side0")
        self.machines = [lab.add_host() for _ in range(3)]
        self.commands = ["clustd", *["clustd -i web"] * OPTIONS.drain]
        all_at_once(self.machines, DebianHost.boot)

    def await_rest(self):
        for host in self.machines:
            for clustd in self.commands:
                expect(host, f"{clustd} status --wait 100s", text="can lose 1 more machine")

    def primary(self):
        return await_master([host for host in self.machines if host.is_on])

    def switch_over(self, target, clustd="clustd"):
        expect(target, f"{clustd} switchover --to {target.name} --if-needed --wait 1m; {clustd} is-master")
        self.await_rest()

    def upgrade(self, host):
        self.await_rest()
        expect(host, "DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends /new.deb")
        self.await_rest()
        until(f"{host} runs only the new program", lambda: "deleted" not in run(host, "for pid in $(pgrep -x clustd); do readlink /proc/$pid/exe; done").stdout)

    def cut_power_of_primary(self):
        with self.writing():
            host = self.primary()
            host.power_off()
            self.primary()
        host.boot()
        until(f"{host} runs clustd", lambda: all(run(host, f"{clustd} status --json").stdout.startswith("{") for clustd in self.commands))
        self.await_rest()

    @contextlib.contextmanager
    def writing(self):
        with connected([DatabaseClient], DATABASE_VIP, PAUSE_MAX):
            yield
        expect_all_commits(self.primary())

    @contextlib.contextmanager
    def serving(self):
        """No commit may be lost during the block, and no web request may fail."""
        if not OPTIONS.drain:
            with self.writing():
                yield
            return
        with Shoppers(WEB_VIP) as shoppers, self.writing():
            until("the first requests are answered", lambda: len(shoppers.confirmed) > 30 or shoppers.failures)
            yield
        print(f"  {len(shoppers.failures)} of {len(shoppers.confirmed) + len(shoppers.failures)} requests failed; the slowest took {shoppers.slowest:.1f} s")
        check(f"requests have failed: {shoppers.failures}", not shoppers.failures)


def the_earlier_release_serves(site):
    first, second, third = site.machines
    cluster = create_database(site.machines[:2 if OPTIONS.witness else 3])
    expect(first, f"clustd init --yes --vip {DATABASE_VIP}/24 --postgresql {cluster}")
    expect(second, f"{invite(first)} --yes")
    expect(third, f"{invite(first)} --yes {'--witness' * OPTIONS.witness}")
    if OPTIONS.drain:
        expect(second, f"clustd -i web init --yes --vip {WEB_VIP}/24 --service nginx --everywhere --drain 15s")
        for host in (first, third):
            expect(host, f"{invite(second, '--new -i web')} --yes")
    site.await_rest()


@steps.required
def replication_is_made_synchronous(site):
    expect(site.machines[0], f"sed -i -e '/^ *synchronous:/d' -e '/type: postgresql/a\\    synchronous: true' {hosts.CONFIG}; clustd apply")
    until("replication is synchronous", lambda: status(site.primary()).get("synchronous"))


@steps.required
def the_followers_are_upgraded(site):
    term = status(site.primary())["term"]
    with site.serving():
        for host in site.machines[:0:-1]:
            site.upgrade(host)
    check("the database has moved", status(site.machines[0])["term"] == term)


def the_services_move_between_the_releases(site):
    old, new, _ = site.machines
    with site.serving():
        for clustd in site.commands:
            for target in (new, old, new, old):
                site.switch_over(target, clustd)


def a_primary_of_each_release_loses_power(site):
    for _ in range(2):
        site.cut_power_of_primary()
    for clustd in site.commands:
        site.switch_over(site.machines[0], clustd)


@steps.required
def the_master_is_upgraded(site):
    with site.serving():
        site.upgrade(site.machines[0])
    check("replication is no longer synchronous", status(site.primary()).get("synchronous"))


def the_upgraded_cluster_is_maintained_and_fails_over(site):
    with site.serving():
        for host in site.machines:
            expect(host, "clustd host update --wait 100s true")
            for clustd in site.commands:
                check(f"{host} has alarms", not json.loads(expect(host, f"{clustd} check >&2; {clustd} status --json --wait 1m"))["alarms"])
    site.cut_power_of_primary()


STORY = [the_earlier_release_serves, replication_is_made_synchronous, the_followers_are_upgraded, the_services_move_between_the_releases,
         a_primary_of_each_release_loses_power, the_master_is_upgraded, the_upgraded_cluster_is_maintained_and_fails_over]


def main():
    steps.skip_unless(os.geteuid() == 0 and shutil.which("mmdebstrap"), "root and mmdebstrap")
    package, = glob.glob(f"{OPTIONS.packages}/clustd_*.deb")
    OPTIONS.program = "/bin/false"  # The lab must not provide clustd.
    with tempfile.TemporaryDirectory(prefix="clustd-upgrade-") as name:
        base = pathlib.Path(name, "base")
        debian.unpack_base(OPTIONS.release, sorted({*PACKAGES, *needs_of(OPTIONS.earlier), *needs_of(package)}), base)
        shutil.copy(OPTIONS.earlier, base / "earlier.deb")
        shutil.copy(package, base / "new.deb")
        checks.run("chroot", base, "sh", "-ec", f"dpkg --install /earlier.deb{PREPARE}")
        return hosts.play(STORY, OPTIONS, Site, host_type=functools.partial(DebianHost, base))


if __name__ == "__main__":
    parser = package_parser(__doc__, STORY)
    parser.add_argument("--earlier", required=True, help="the package of the earlier release")
    parser.add_argument("--witness", action="store_true", help="make the third machine a witness")
    parser.add_argument("--drain", action="store_true", help="add an instance for nginx, whose virtual IP has a drain")
    OPTIONS = parser.parse_args()
    sys.exit(main())
