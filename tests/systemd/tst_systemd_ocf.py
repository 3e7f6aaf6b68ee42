#!/usr/bin/env python3
"""Do the agents Filesystem and IPaddr2 work together with nginx's own unit, when clustd runs under its packaged unit?

    tst_systemd_ocf.py --program build/dev/bin/clustd [--step switchover]

The shared disk is one loop device. All hosts share its superblock, so a double mount is visible but harmless.
Exit codes: 0 passed, 1 failed, 77 not possible here.
"""

import os
import pathlib
import re
import shutil
import sys

from rig import ROOT, checks, hosts, steps
from rig.checks import check
from rig.shell import expect, invite, run, status, until
from rig.switch import mac_of

VIP = f"{hosts.NETWORK}.100"
DROP_INS = ROOT / "resources/systemd"
DISK = "  - {name: disk, type: ocf, agent: 'ocf:heartbeat:Filesystem', parameters: {device: /dev/shared, directory: /var/web, fstype: ext4}}\n"
WEB = "  - {name: web, type: systemd, unit: nginx}\n"
ADDRESS = f"  - {{name: address, type: ocf, agent: 'ocf:heartbeat:IPaddr2', parameters: {{ip: {VIP}, cidr_netmask: 24, nic: eth0}}}}\n"
# The page is the log, so it shows which hosts have written to the shared disk.
NGINX = """pid /run/nginx.pid;
events {}
http {
    log_format host $hostname;
    server { listen 80; root /var/web; access_log /var/web/visits host; }
}
"""
SUPERVISOR = """[Unit]
DefaultDependencies=no
[Service]
ExecStart=sleep infinity
ExecStop=sh -c 'systemctl show -P ActiveState clustd >/var/clustd-state'
"""


class Site:
    def __init__(self, lab):
        self.lab = lab
        self.servers = [lab.add_host() for _ in range(3)]
        self.client = lab.add_host("client")
        self.loop = None

    def master(self, among=None):
        return until("a master serves", lambda: next(
            (host for host in among or self.servers if (seen := status(host)).get("active") and seen.get("master") == host.name), None))

    def settle(self):
        until("all machines report OK", lambda: all((seen := status(host)).get("verdict") == "OK" and seen.get("can_lose") for host in self.servers))
        master = self.master()
        until("a switchover is possible", lambda: run(master, "clustd switchover --dry-run").returncode == 0)
        return master

    def others(self, host):
        return [other for other in self.servers if other is not host]

    def expect_visit(self, host):
        until(f"the page shows a visit to {host}", lambda: host.name in run(self.client, f"curl -fsS -m 2 {VIP}/visits").stdout.split())


def held_by(host):
    """Returns what process 1 of the host sees of the service."""
    proc = pathlib.Path(f"/proc/{host.box.init}")
    return {name for name, file, text in (("disk", "mounts", " /var/web "), ("address", "net/fib_trie", f" {VIP}\n")) if text in (proc / file).read_text()}


def alarms(host):
    return {(alarm["code"], alarm["node"]) for alarm in status(host).get("alarms", [])}


def apply_drivers(host, drivers, code=0, text=""):
    rest = re.sub(r"(?m)^drivers:.*\n(?:[ #-].*\n|\n)*", "", host.read(hosts.CONFIG))
    host.write("/var/new.yml", f"{rest}drivers:\n{drivers}")
    expect(host, "clustd apply --yes /var/new.yml", code, text)


def set_up(site):
    image = site.lab.memory / "shared.img"
    checks.run("mkfs.ext4", "-q", image, "32M")
    site.loop = open(checks.run("losetup", "--find", "--show", image).strip(), "rb")
    checks.run("losetup", "--detach", site.loop.name)  # This takes effect when the last user is gone.
    device = os.fstat(site.loop.fileno()).st_rdev
    for host in site.servers:
        host.box.write("units/clustd.service.d/vip.conf", (DROP_INS / "vip.conf").read_text())
        host.boot()
        host.install("nginx.service", "/etc/nginx", "/var/lib/nginx", "/var/log/nginx")
        host.write("/etc/nginx/nginx.conf", NGINX)
        # On a real machine, systemd shares the mounts, and systemd-tmpfiles creates the agents' directory.
        host.set_up(f"mount --make-rshared /; mkdir -p /var/web /run/resource-agents; mknod /dev/shared b {os.major(device)} {os.minor(device)}")
    site.client.boot()
    expect(site.servers[0], "systemctl start nginx; clustd init --yes --service nginx")


@steps.required
def runs_with_an_alarm_without_the_drop_in(site):
    first = site.servers[0]
    apply_drivers(first, WEB + ADDRESS)
    until("the alarm", lambda: ("agent-confined", first.name) in alarms(first))
    apply_drivers(first, DISK + WEB + ADDRESS, 3, "add 'last_resort: reset'")
    expect(first, f"echo 'last_resort: alarm' >>{hosts.CONFIG}")
    apply_drivers(first, DISK + WEB + ADDRESS, 1, "other units would not see a mount")
    expect(first, "systemctl restart clustd")
    site.expect_visit(first)
    check("the restart has cleared the alarm", ("agent-confined", first.name) in alarms(first))


@steps.required
def follows_the_manual(site):
    """The drop-in must also undo postgresql.conf. The other machines get it from `join`."""
    first = site.servers[0]
    first.write("/var/ocf.conf", (DROP_INS / "ocf.conf").read_text())
    first.box.write("exchange/disk/etc/systemd/system/clustd.service.d/postgresql.conf", (DROP_INS / "postgresql.conf").read_text())
    expect(first, f"sed -i '/^  failover_within:/d; /^cluster:/a\\  failover_within: 12s' {hosts.CONFIG}")  # The agents need time to stop.
    commands = re.search(r"## Install the drop-in\n.*?```sh\n(.*?)```", (ROOT / "docs/drivers/ocf.md").read_text(), re.S)[1]
    expect(first, commands.replace("/usr/share/doc/clustd/examples/systemd/", "/var/"))
    site.master([first])
    expect(first, "rm /var/web/visits")
    apply_drivers(first, DISK + WEB + ADDRESS)
    until("process 1 sees the mount", lambda: held_by(first) == {"disk", "address"})
    expect(first, "systemctl reload nginx")
    for host in site.servers[1:]:
        expect(host, invite(first))
    site.expect_visit(site.settle())


def the_daemon_stays_unprivileged(site):
    master = site.settle()
    pid = re.search(r"pid=(\d+)", expect(master, "ss -Hltnp sport = :3001"))[1]
    fields = dict(re.findall(r"(\w+):\s+(\S+)", expect(master, f"cat /proc/{pid}/status")))
    check(f"the daemon has privileges: {fields}", fields["Uid"] != "0" and int(fields["CapPrm"], 16) == 0 and fields["NoNewPrivs"] == "1")


def switchover(site):
    previous = site.settle()
    site.expect_visit(previous)
    expect(previous, "clustd switchover")
    master = site.master(site.others(previous))
    # The client sends nothing meanwhile, so only the agent's announcement can change this entry.
    until("the client learns of the move", lambda: mac_of(master.address) in expect(site.client, f"ip neighbour show {VIP}"))
    check("the previous master holds something", not held_by(previous))
    site.expect_visit(master)
    site.expect_visit(previous)


def second_copy(site):
    master = site.settle()
    follower = site.others(master)[0]
    expect(follower, "mount /dev/shared /var/web")
    until("the alarm", lambda: alarms(master) == {("second-copy", follower.name)})
    expect(master, "clustd status", 0, "disk: its check finds the service running")
    expect(follower, "umount /var/web")
    site.settle()


def partition(site):
    previous = site.settle()
    previous.set_cut_off(True)
    until("another machine mounts the disk", lambda: any(held_by(host) for host in site.others(previous)), interval=0.02)
    check("the partitioned master still holds something", not held_by(previous))
    site.expect_visit(site.master(site.others(previous)))
    previous.set_cut_off(False)


def stops_before_a_service_manager(site):
    master = site.settle()
    master.write("/etc/systemd/system/supervisor.service", SUPERVISOR)
    # systemctl queues one job at a time. As at shutdown, clustd's job must exist before the manager's can run.
    expect(master, "systemctl daemon-reload; systemctl start supervisor; systemctl stop --no-block clustd supervisor")
    state = until("the manager stops", lambda: master.read("/var/clustd-state"))
    check(f"clustd was {state}", state.strip() == "inactive")


STORY = [set_up, runs_with_an_alarm_without_the_drop_in, follows_the_manual, the_daemon_stays_unprivileged, switchover, second_copy, partition,
         stops_before_a_service_manager]


def main():
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--program", required=True, help="clustd")
    options = parser.parse_args()
    steps.skip_unless(os.path.exists("/usr/lib/ocf/resource.d/heartbeat/Filesystem") and os.path.exists("/dev/loop-control")
                      and all(map(shutil.which, ("nginx", "mkfs.ext4", "modprobe", "fuser"))), "resource-agents, nginx, e2fsprogs, kmod, psmisc and loop devices")
    return hosts.play(STORY, options, Site)


if __name__ == "__main__":
    sys.exit(main())
