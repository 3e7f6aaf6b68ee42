#!/usr/bin/env python3
"""Can three fresh hosts with the previous release upgrade from the site of ./dev publish under a client, and then survive a power cut? As root:

    tst_site_upgrade.py --packages build/package --earlier clustd_0.10.0_amd64.deb

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import os
import re
import shutil
import sys
import time

from cluster import package_parser
from machines import needs_of
from package_site import VIP, all_requests_answered, live_upgrade, play
from rig import steps
from rig.checks import check
from rig.shell import await_master, expect, run, status, until


def runner_protocol(host):
    return expect(host, "grep -z ^CLUSTD_DAEMON_LANGUAGE= /proc/$(pgrep -xo clustd)/environ")


def three_hosts_run_the_earlier_release(site):
    site.client = site.add_host("client", 50)
    first, *others = site.machines = [site.add_host(f"cm-{number}", number) for number in (1, 2, 3)]
    for host in site.machines:
        shutil.copy(OPTIONS.earlier, host.box.path("exchange/earlier.deb"))
        expect(host, f"apt-get install /exchange/earlier.deb; echo {host.name} >/var/www/html/index.html")
    output = expect(first, f"clustd init --yes --name web --vip {VIP}/24 --service nginx")
    for host, line in zip(others, re.findall(r"^ +(clustd join .*)$", output, re.M), strict=True):
        expect(host, f"{line} --yes")
    expect(first, "clustd status --wait 1m")


@steps.required
def they_upgrade_from_the_site(site):
    site.publisher.add_key("owner", "rsa3072")
    site.publish(site.packages)
    repository = expect(site.client, ". /etc/os-release; echo $ID$VERSION_ID")
    version = next(site.root.glob(f"apt/{repository}/clustd_*.deb")).name.split("_")[1]
    master, *followers = site.machines

    def upgrade(host):
        site.install(host, f"apt-{repository}")
        expect(host, "clustd status --wait 1m; dpkg-query -W clustd", text=version)

    with all_requests_answered(site.client, master.name):
        for host in followers:
            upgrade(host)
        if runner_protocol(master) == runner_protocol(followers[0]):
            with live_upgrade([master]):
                upgrade(master)
            return
    # The previous runner cannot run the new daemon, so the package restarts clustd.
    upgrade(master)
    successor = await_master(site.machines)
    check("the master did not switch over", successor is not master)
    check("the master still runs the previous release", runner_protocol(master) == runner_protocol(successor))
    until("the successor answers", lambda: run(site.client, f"curl -s -m 0.3 http://{VIP}/").stdout == successor.name)


def the_service_survives_a_power_cut(site):
    master = await_master(site.machines)
    others = {host.name for host in site.machines if host is not master}
    began = time.monotonic()
    master.power_off()
    until("another machine answers", lambda: run(site.client, f"curl -s -m 0.3 http://{VIP}/").stdout in others)
    print(f"  another machine answered after {time.monotonic() - began:.1f} s")
    master.boot()
    expect(master, "clustd status --wait 1m")
    check("the former master runs nginx too", run(master, "systemctl is-active nginx").returncode and status(master)["master"] in others)


STORY = [three_hosts_run_the_earlier_release, they_upgrade_from_the_site, the_service_survives_a_power_cut]

if __name__ == "__main__":
    parser = package_parser(__doc__, STORY)
    parser.add_argument("--earlier", required=True, type=os.path.abspath, help="the package of the previous release")
    OPTIONS = parser.parse_args()
    sys.exit(play(STORY, OPTIONS, needs_of(OPTIONS.earlier)))
