#!/usr/bin/env python3
"""Do the commands of docs/KEEPALIVED.md move a site from Debian's keepalived to clustd and back?

The two servers call their interfaces eth0 and ens18, and their notify script fails or hangs. One run has a witness, and one `election: naive`.
"""

import contextlib
import functools
import re
import sys

from rig import ROOT, debian_host, steps
from rig.checks import check
from rig.checks import run as run_here
from rig.hosts import CONFIG, Lab
from rig.shell import await_master, expect, run, status, until

PAGE = (ROOT / "docs/KEEPALIVED.md").read_text()
PACKAGES = [*debian_host.PACKAGES, "curl", "keepalived", "nginx"]
ELECTIONS = ("quorum", "naive")
VIP = "10.0.0.100"
KEEPALIVED = """vrrp_instance VI_1 {{
    interface {interface}
    virtual_router_id 51
    priority {priority}
    virtual_ipaddress {{
        10.0.0.100/24
    }}
    notify_master "/etc/keepalived/notify MASTER"
    notify_backup "/etc/keepalived/notify BACKUP"
}}
"""
NOTIFY = """#!/bin/sh
echo "$1 $CLUSTD_MASTER" >>/var/lib/clustd/roles
[ ! -e /etc/keepalived/hang ] || { trap "" TERM; sleep 1000; }
exit 1
"""
BROKEN_DRIVER = "  - {name: announce, type: exec, start: /etc/keepalived/announce, stop: /etc/keepalived/announce}"


def section(heading):
    return PAGE.split(f"\n## {heading}\n")[1].split("\n#")[0]


def code_blocks(heading):
    return re.findall(r"(?s)```\w+\n(.*?)\s*```", section(heading))


class Site:
    def __init__(self, lab, election):
        self.is_naive = election == "naive"
        self.servers = [lab.add_host(f"cm-{number}", f"10.0.0.{number}") for number in (1, 2)]
        self.third = lab.add_host("cm-3", "10.0.0.3")  # The client, and the witness if there is one.

    def await_page_of(self, host):
        until(f"{host} serves the client", lambda: run(self.third, f"curl -sm 1 {VIP}").stdout == host.name)

    def master_and_backup(self):
        master = await_master(self.servers)
        return master, next(host for host in self.servers if host is not master)

    def switch_over(self):
        master, backup = self.master_and_backup()
        expect(master, "clustd switchover")
        self.await_page_of(backup)

    def await_notifications(self):
        master, backup = self.master_and_backup()
        for host, role in (master, "MASTER"), (backup, "BACKUP"):
            until(f"the script on {host} learns its role", lambda: (host.read("/var/lib/clustd/roles") or "").endswith(f"{role} {master.name}\n"))


def keepalived_serves(site):
    site.third.boot()
    for host, interface, priority in zip(site.servers, ("eth0", "ens18"), (150, 100)):
        host.boot()
        expect(host, f"ip link set eth0 down; ip link set eth0 name {interface}; ip link set {interface} up")
        expect(host, f"echo '{KEEPALIVED.format(interface=interface, priority=priority)}' >/etc/keepalived/keepalived.conf")
        expect(host, f"echo '{NOTIFY}' >/etc/keepalived/notify; chmod +x /etc/keepalived/notify")
        expect(host, "hostname >/var/www/html/index.html; systemctl enable --now nginx keepalived")
        site.await_page_of(site.servers[0])


@steps.required
def migrates_to_clustd(site):
    first, second = site.servers
    stop_backup, init = code_blocks("Migrate to clustd")
    expect(second, stop_backup)
    joins = re.findall(r"clustd join ws.*", expect(first, init, text="exec sleep infinity"))
    expect(second, joins[0])
    if site.is_naive:
        expect(first, *code_blocks("Run only two machines"))
        for number, command in re.findall(r"On cm-(\d), run `(.*?)`", section("Run only two machines")):
            expect(site.servers[int(number) - 1], command)
        until("both machines run", lambda: [node["link"] for node in status(first).get("nodes", [])].count("down") == 0 and status(second).get("active"))
    else:
        expect(site.third, f"{joins[1]} --witness")
        until("the status is OK", lambda: run(first, "clustd status").stdout.startswith("OK"))
    site.await_page_of(await_master(site.servers))


def a_failing_or_hanging_notify_script_blocks_no_move(site):
    first = site.servers[0]
    expect(first, f"echo '{code_blocks('Notify scripts')[0]}' >>{CONFIG}")
    expect(first, "clustd apply")
    site.await_notifications()
    for host in site.servers:
        expect(host, "touch /etc/keepalived/hang")
    for _ in range(2):
        site.switch_over()
        site.await_notifications()


def a_broken_new_driver_blocks_no_move(site):
    first = site.servers[0]
    for host in site.servers:
        expect(host, "printf '#!/bin/sh\\necho x >/run/state\\n' >/etc/keepalived/announce; chmod +x /etc/keepalived/announce")
    expect(first, f"echo '{BROKEN_DRIVER}' >>{CONFIG}")
    master = await_master(site.servers)
    expect(first, "clustd apply", text="the new driver announce has failed on")
    check("the master has changed", await_master(site.servers) is master)
    site.switch_over()
    expect(first, f"sed -i /announce/d {CONFIG}; clustd apply")
    until("the alarm ends", lambda: all(alarm["code"] != "stop-broken" for alarm in status(first)["alarms"]))


def a_power_cut_fails_over(site):
    first, second = site.servers
    if await_master(site.servers) is not first:
        site.switch_over()
    first.power_off()
    site.await_page_of(second)
    first.boot()
    until("cm-1 could take over", lambda: run(second, "clustd switchover --to cm-1 --dry-run").returncode == 0)


def goes_back_to_keepalived(site):
    first, second = site.servers
    leave, start_backup = code_blocks("Go back to keepalived")
    expect(first, leave)
    expect(second, start_backup)
    site.await_page_of(first)
    first.power_off()
    site.await_page_of(second)


STORY = [keepalived_serves, migrates_to_clustd, a_failing_or_hanging_notify_script_blocks_no_move, a_broken_new_driver_blocks_no_move,
         a_power_cut_fails_over, goes_back_to_keepalived]


def main():
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--election", action="append", choices=ELECTIONS, help="default: both")
    options = parser.parse_args()
    with debian_host.temporary_root(options.program, PACKAGES) as root:
        run_here("chroot", root, "systemctl", "disable", "keepalived", "nginx")
        with contextlib.closing(Lab(root.parent, options.program, host_type=functools.partial(debian_host.DebianHost, root))) as lab:
            for election in options.election or ELECTIONS:
                print(f"election: {election}", flush=True)
                if code := steps.run(STORY, options, Site(lab, election)):
                    for host in lab.hosts:
                        print(f"---- {host} ----\n{host.journal(30)}")
                    return code
                for host in list(lab.hosts):
                    lab.remove_host(host)
    return 0


if __name__ == "__main__":
    sys.exit(main())
