#!/usr/bin/env python3
"""Does the packaged script rolling-update keep nginx and PostgreSQL available on hosts with systemd and sshd? As root:

    tst_update_hosts.py --packages build/package --earlier PACKAGE [--only web|witness|database|instances|upgrade]

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import functools
import glob
import http.server
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import threading

from cluster import all_at_once, package_parser
from machines import needs_of
from rig import ROOT, checks, debian, hosts, steps
from rig.checks import check
from rig.debian_host import RebootingHost
from rig.shell import await_master, expect, invite, run, status, until
from update_clients import DatabaseClient, StreamClient, WebClient, connected, create_database, expect_all_commits

SCRIPT = "/usr/share/clustd/rolling-update"
PACKAGES = ["curl", "nginx", "openssh-server", "postgresql", "procps", "python3-minimal", "sudo", "systemd-sysv"]
VIP = f"{hosts.NETWORK}.100"
PREPARE = """
useradd --create-home --password '*' admin
echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/test-key
install -D -m 644 /etc/ssh/test-key.pub /home/admin/.ssh/authorized_keys
echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/etc/ssh/ssh_known_hosts
printf 'User admin\\nIdentityFile /etc/ssh/test-key\\n' >/etc/ssh/ssh_config.d/test.conf
echo 'server { listen 80 default_server; root /var/www/html; location /stream { limit_rate 1k; sendfile off; } }' >/etc/nginx/sites-available/default
echo site >/var/www/html/index.html
truncate -s 10M /var/www/html/stream
printf '[Service]\\nExecStartPre=/bin/sh /etc/release\\nExecStart=/bin/sleep infinity\\n' >/etc/systemd/system/worker.service
echo true >/etc/release
systemctl disable nginx e2scrub_reap
rm -r /etc/postgresql/* /var/lib/postgresql/* # A host could not rename a directory of the shared layer.
"""
PUBLISH = """
cd /repository
mkdir -p shop/DEBIAN shop/etc
echo /etc/shop.conf >shop/DEBIAN/conffiles
for version in 1 2; do
    printf 'Package: shop\\nVersion: %s\\nArchitecture: all\\nMaintainer: none\\nDescription: test\\n' $version >shop/DEBIAN/control
    echo $version >shop/etc/shop.conf
    dpkg-deb --build shop
    [ $version = 2 ] || dpkg --install shop.deb
done
echo edited >>/etc/shop.conf
for file in *.deb; do
    dpkg-deb --field $file
    printf 'Filename: ./%s\\nSize: %s\\nSHA256: %.64s\\n\\n' $file $(stat -c %s $file) "$(sha256sum $file)"
done >Packages
rm -f /etc/apt/sources.list.d/* /usr/sbin/policy-rc.d
echo 'deb [trusted=yes] file:/repository ./' >/etc/apt/sources.list
"""
TUNE = "sed -i -e '/^cluster:/a\\  failover_within: 6s' -e 's|http://127.0.0.1:80/|tcp://127.0.0.1:80|'"  # Only --verify sends a request.
LATE_START = "[Service]\nExecStartPre=/bin/sleep 8\n"  # SSH is up long before clustd.
BREAK_NGINX = "echo 'removed_directive on;' >/etc/nginx/conf.d/old.conf"
REPAIR_NGINX = "rm -f /etc/nginx/conf.d/old.conf"
FAIL_REQUESTS = "sed -i 's/root /return 500; &/' /etc/nginx/sites-available/default"
SERVE_REQUESTS = "sed -i 's/return 500; //g' /etc/nginx/sites-available/default"
REPLACE_POSTGRESQL = "cd /usr/lib/postgresql/*/bin; cp postgres new; mv new postgres"
VERIFY = f"--verify 'curl -fsS -m 2 http://{VIP}/'"
DATABASE_VIP = f"{hosts.NETWORK}.101"
web_clients = functools.partial(connected, [WebClient, StreamClient], VIP)


class Pager(http.server.BaseHTTPRequestHandler):
    """Receives the notifications of all instances."""

    subjects = []

    def do_POST(self):
        self.subjects.append(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["subject"])
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


class Site:
    def __init__(self, lab):
        checks.run("ip", "address", "add", f"{hosts.NETWORK}.250/24", "dev", "side0")
        self.machines = [lab.add_host() for _ in range(3)]
        self.instances = []
        threading.Thread(target=http.server.HTTPServer((f"{hosts.NETWORK}.250", 8080), Pager).serve_forever, daemon=True).start()
        self.workstation = lab.add_host("workstation")
        all_at_once(lab.hosts, RebootingHost.boot)

    def form(self, options, has_witness):
        first, second, third = self.machines
        expect(first, f"clustd init --yes --vip {VIP}/24 {options}")
        expect(first, f"{TUNE} {hosts.CONFIG}; systemctl restart clustd; clustd status --wait 1m --for served")
        expect(second, f"{invite(first)} --yes")
        expect(third, f"{invite(first)} --yes {'--witness' * has_witness}")
        expect(first, "clustd status --wait 100s")

    def add_instance(self, name, first, options):
        clustd = f"clustd -i {name}"
        expect(first, f"{clustd} init --yes {options}")
        expect(first, f"{TUNE} /etc/clustd/{name}.yml; systemctl restart clustd@{name}; {clustd} status --wait 1m --for served")
        for host in self.machines:
            if host is not first:
                expect(host, f"{invite(first, f'--new -i {name}')} --yes")
        expect(first, f"{clustd} status --wait 100s")
        self.instances.append(name)

    def statuses(self):
        """Returns the status of each named instance."""
        return {name: json.loads(expect(self.machines[0], f"clustd -i {name} status --json --wait 100s")) for name in self.instances}

    def master_of(self, instance):
        master = self.statuses()[instance]["master"]
        return next(host for host in self.machines if host.name == master)

    def roles(self):
        master = await_master(self.machines)
        return [master, *(host for host in self.machines if host is not master)]

    def start(self, command, machines, options=""):
        self.workstation.box.write("exchange/command", command)
        line = f'env --default-signal=INT {SCRIPT} {options} "$(cat /exchange/command)" {" ".join(host.address for host in machines)}'
        return self.workstation.start(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def finish(self, script, code=0, text=""):
        output = script.communicate(timeout=900)[0]
        if OPTIONS.verbose:
            print(output, flush=True)
        check(f"the script has exited with {script.returncode}:\n{output}", script.returncode == code and text in output)

    def update(self, command, machines, options="", code=0, text=""):
        self.finish(self.start(command, machines, options), code, text)

    def update_all(self):
        """Checks that each machine is updated and rebooted once, and that the service moves once."""
        boots, term = [host.boots + 1 for host in self.machines], status(self.roles()[0])["term"]
        self.update("id -u >/etc/updated", self.machines)
        for host in self.machines:
            expect(host, "grep -x 0 /etc/updated; rm /etc/updated; clustd status --exit-code")
        check("a host was not rebooted once", [host.boots for host in self.machines] == boots)
        check("the service did not move once", status(self.roles()[0])["term"] == term + 1)
        self.expect_maintenance([])

    def expect_maintenance(self, machines):
        nodes = status(self.roles()[0])["nodes"]
        check(f"the maintenance differs: {nodes}", [node["id"] for node in nodes if node["maintenance"]] == [host.name for host in machines])


def phase_of(host):
    return json.loads(host.read("/var/lib/clustd-update/job.json") or "{}").get("phase")


def is_watching(host):
    """Returns whether the host's update watches its successor."""
    return phase_of(host) == "leaving" and "Watching" in (host.read("/var/lib/clustd-update/log") or "")


def three_hosts_run_nginx(site):
    expect(site.machines[0], "systemctl start nginx")
    site.form("--service nginx", has_witness=False)


def they_are_updated(site):
    """With open streams, nginx takes 5 s to stop."""
    late, drop_in = site.machines[1], "/etc/systemd/system/clustd.service.d/late.conf"
    expect(late, f"mkdir -p $(dirname {drop_in}); printf '{LATE_START}' >{drop_in}")
    with web_clients(10):
        site.update_all()
    expect(late, f"rm {drop_in}; systemctl daemon-reload")


def a_broken_configuration_stops_the_script(site):
    """A stream may pause for 2 s without any fault, because nginx limits its rate."""
    master, follower, _ = site.roles()
    with web_clients(4):
        for options in ("", "--no-reboot"):
            site.update(BREAK_NGINX, site.machines, f"--timeout 40 {options}", 1, f"stopped at {follower.address}")
            site.expect_maintenance([follower])
            site.update(REPAIR_NGINX, [follower], "--no-reboot")
    check("the service has moved", site.roles()[0] is master)


def the_virtual_ip_is_no_host(site):
    follower = site.roles()[1]
    expect(site.workstation, f"{SCRIPT} true {follower.address} {VIP}", 1, f"{VIP}: this is a virtual IP")
    site.expect_maintenance([])


def a_release_that_fails_every_request_is_stopped(site):
    master = site.roles()[0]
    site.update(FAIL_REQUESTS, site.machines, f"--no-reboot {VERIFY}", 1, f"{master.address} is left as master, not in maintenance")
    expect(site.workstation, f"curl -fsS http://{VIP}/", text="site")
    expect(master, "! grep 500 /etc/nginx/sites-available/default")
    site.update(SERVE_REQUESTS, site.machines, f"--no-reboot {VERIFY}")


def ctrl_c_during_a_move_returns_to_the_old_release(site):
    master, follower, _ = site.roles()
    script = site.start(FAIL_REQUESTS, [follower, master], f"--no-reboot {VERIFY}")
    until("the service has moved", lambda: status(follower).get("master") == follower.name)
    os.killpg(script.pid, signal.SIGINT)
    site.finish(script, 1, f"{master.address} is left as master, not in maintenance")
    expect(site.workstation, f"curl -fsS http://{VIP}/", text="site")
    expect(follower, SERVE_REQUESTS)


def an_invalid_configuration_prevents_the_reboot(site):
    follower = site.roles()[1]
    boots = follower.boots
    site.update(f"echo 'typo: 1' >>{hosts.CONFIG}", [follower], "--timeout 10", 1, "could not start after a reboot")
    check("the host was rebooted", follower.boots == boots)
    site.update(f"sed -i /^typo:/d {hosts.CONFIG}", [follower], "--no-reboot")


def a_host_does_not_return(site):
    master, follower, other = site.roles()
    follower.returns, boots = False, (master.boots, other.boots)
    with web_clients(4):
        site.update("true", site.machines, "--timeout 30", 1, f"stopped at {follower.address}")
        follower.returns = True
        follower.boot()
        site.update("true", [follower], "--no-reboot")
    check("another host was rebooted", (master.boots, other.boots) == boots)
    site.expect_maintenance([])


def the_script_outlasts_a_hung_connection(site):
    follower = site.roles()[1]
    script = site.start("until [ -e /exchange/end ]; do echo working; sleep 1; done", [follower])
    until("the command runs", lambda: phase_of(follower) == "command")
    follower.set_cut_off(True)
    until("the script reconnects", lambda: "ssh: connect" in script.stdout.readline())
    follower.set_cut_off(False)
    follower.box.write("exchange/end", "")
    site.finish(script)


def a_second_run_completes_a_killed_one(site):
    with web_clients(10):
        for is_due in (is_watching, lambda host: phase_of(host) == "command", lambda host: not host.is_on, lambda host: phase_of(host) == "testing"):
            master = site.roles()[0]
            script = site.start("sleep 2", [master])
            until("the update has come far enough", functools.partial(is_due, master))
            os.killpg(script.pid, signal.SIGKILL)
            script.communicate()
            until("the host has finished by itself", lambda host=master: phase_of(host) == "ended")
            boots = master.boots
            site.update("touch /etc/updated", [master])
            expect(master, "rm /etc/updated; clustd status --exit-code")
            check("the host was not rebooted", master.boots > boots)
            site.expect_maintenance([])


def two_hosts_and_a_witness_run_nginx(site):
    expect(site.machines[0], "systemctl start nginx")
    site.form("--service nginx", has_witness=True)


def without_a_preflight_the_service_returns(site):
    master, follower, _ = site.roles()
    expect(master, f"sed -i /preflight:/d {hosts.CONFIG}; clustd apply --sudo; clustd status --wait 1m")
    with connected([WebClient], VIP, 10):
        site.update(BREAK_NGINX, site.machines, "--no-reboot", 1, f"stopped at {master.address}")
    check("the service has not returned", site.roles()[0] is master)
    site.expect_maintenance([])
    site.update(REPAIR_NGINX, [master, follower], "--no-reboot")


def two_hosts_and_a_witness_run_postgresql(site):
    site.form(f"--postgresql {create_database(site.machines[:2])}", has_witness=True)
    until("replication is synchronous", lambda: status(site.machines[0]).get("synchronous"))


def no_commit_is_lost(site):
    with connected([DatabaseClient], VIP, 20):
        site.update_all()
    expect_all_commits(site.roles()[0])


def a_replaced_postgresql_is_restarted(site):
    site.update(REPLACE_POSTGRESQL, site.machines[:2], "--no-reboot")
    for host in site.machines[:2]:
        expect(host, "readlink /proc/$(pgrep -xo postgres)/exe | grep -v deleted")


def a_primary_with_a_replaced_program_is_named(site):
    primary, replica, _ = site.roles()
    script = site.start("true", site.machines[:2], "--no-reboot")
    until("the replica is promoted", lambda: is_watching(primary))
    expect(replica, REPLACE_POSTGRESQL)
    site.finish(script, text=f"PostgreSQL on {replica.address} still runs the replaced program")


def three_hosts_run_two_instances(site):
    first, second, _ = site.machines
    expect(first, "systemctl start nginx")
    site.add_instance("web", first, f"--service nginx --vip {VIP}/24")
    expect(second, "systemctl start worker")
    site.add_instance("jobs", second, "--service worker")


def three_hosts_run_three_instances(site):
    """Each host is master of one instance."""
    three_hosts_run_two_instances(site)
    site.add_instance("db", site.machines[2], f"--postgresql {create_database(site.machines[::-1])} --vip {DATABASE_VIP}/24")
    until("replication is synchronous", lambda: site.statuses()["db"].get("synchronous"))


@steps.required
def they_send_notifications(site):
    for name in site.instances:
        expect(site.machines[0], f"echo 'notify: {{webhook: {{url: \"http://{hosts.NETWORK}.250:8080/\"}}}}' >>/etc/clustd/{name}.yml; clustd -i {name} apply --sudo")


def each_instance_moves_at_most_twice(site):
    Pager.subjects.clear()
    boots, before = [host.boots + 1 for host in site.machines], site.statuses()
    with web_clients(10), connected([DatabaseClient], DATABASE_VIP, 20):
        site.update("touch /etc/updated", site.machines, VERIFY)
    moves = {name: now["term"] - before[name]["term"] for name, now in site.statuses().items()}
    print(f"  moves: {moves}")
    check(f"an instance has moved too often: {moves}", max(moves.values()) <= 2)
    check("a host was not rebooted once", [host.boots for host in site.machines] == boots)
    for host in site.machines:
        expect(host, "rm /etc/updated")
    expect_all_commits(site.master_of("db"))
    check(f"somebody was paged: {Pager.subjects}", Pager.subjects and all("nothing to do" in subject for subject in Pager.subjects))


def a_stopped_run_is_reported(site):
    site.update("false", site.machines[:1], "--no-reboot", 1, "the command has failed")
    until("somebody is paged", lambda: any("a rolling update has left" in subject for subject in Pager.subjects))
    site.update("true", site.machines[:1], "--no-reboot")


def a_failed_test_returns_the_instances(site):
    site.update(FAIL_REQUESTS, site.machines, f"--no-reboot {VERIFY}", 1, "has failed on its new master")
    expect(site.workstation, f"curl -fsS http://{VIP}/", text="site")
    for host in site.machines:
        expect(host, SERVE_REQUESTS)


def a_broken_worker_stops_the_script(site):
    site.update("echo false >/etc/release", site.machines, "--no-reboot --instance web", 1, "could not leave the service")
    until("the worker runs", lambda: any(run(host, "systemctl is-active worker").returncode == 0 for host in site.machines))
    site.update("echo true >/etc/release", site.machines, "--no-reboot")


def a_second_run_completes_all_instances(site):
    """The first run is killed when only some instances are in maintenance, and the second after its move."""
    with web_clients(10), connected([DatabaseClient], DATABASE_VIP, 20):
        for is_due in (lambda host: "rolling-update" in run(host, "clustd host list").stdout, is_watching):
            host = site.master_of("db")
            script = site.start("true", [host])
            until("the script has come far enough", functools.partial(is_due, host))
            os.killpg(script.pid, signal.SIGKILL)
            script.communicate()
        site.update("true", [host], VERIFY)
    expect(host, "! clustd host list | grep maintenance")
    expect_all_commits(site.master_of("db"))


def older_hosts_are_refused(site):
    expect(site.workstation, "dpkg --install /repository/clustd.deb")
    site.update("touch /etc/updated", site.machines, code=1, text="too old for this script")
    for host in site.machines[::-1]:
        expect(host, "test ! -e /etc/updated; dpkg --install /repository/clustd.deb; clustd host is-back --wait 100s")


def the_manuals_command_upgrades_clustd(site):
    """The upgrade also brings a new version of a configuration file that the administrator has edited."""
    line, = re.findall(r"rolling-update ('apt-get update.*)", (ROOT / "docs/MAINTENANCE.md").read_text())
    for host in site.machines:
        expect(host, f"cd /repository; dpkg-deb -R clustd.deb next; sed -i '/^Version/s/$/+1/' next/DEBIAN/control; dpkg-deb -Znone -b next clustd.deb{PUBLISH}")
    with web_clients(10):
        site.update(shlex.split(line)[0], site.machines, VERIFY)
    for host in site.machines:
        expect(host, "clustd host is-back; grep edited /etc/shop.conf; grep 2 /etc/shop.conf.dpkg-dist")


STORIES = {
    "web": [three_hosts_run_nginx, they_are_updated, the_virtual_ip_is_no_host, a_release_that_fails_every_request_is_stopped,
            ctrl_c_during_a_move_returns_to_the_old_release, an_invalid_configuration_prevents_the_reboot, a_host_does_not_return,
            the_script_outlasts_a_hung_connection, a_second_run_completes_a_killed_one],
    "witness": [two_hosts_and_a_witness_run_nginx, a_broken_configuration_stops_the_script, without_a_preflight_the_service_returns],
    "database": [two_hosts_and_a_witness_run_postgresql, no_commit_is_lost, a_replaced_postgresql_is_restarted,
                 a_primary_with_a_replaced_program_is_named],
    "instances": [three_hosts_run_three_instances, they_send_notifications, each_instance_moves_at_most_twice, a_stopped_run_is_reported,
                  a_failed_test_returns_the_instances, a_broken_worker_stops_the_script, a_second_run_completes_all_instances],
    "upgrade": [three_hosts_run_two_instances, older_hosts_are_refused, the_manuals_command_upgrades_clustd],
}


def play(story):
    steps.skip_unless(os.geteuid() == 0 and shutil.which("mmdebstrap"), "root and mmdebstrap")
    package, = glob.glob(f"{OPTIONS.packages}/clustd_*.deb")
    OPTIONS.program = "/bin/false"  # The lab must not provide clustd.
    with tempfile.TemporaryDirectory(prefix="clustd-update-") as name:
        base = pathlib.Path(name, "base")
        debian.unpack_base(OPTIONS.release, [*PACKAGES, *needs_of(package)], base)
        shutil.copy(OPTIONS.earlier if story is STORIES["upgrade"] else package, base / "installed.deb")
        os.mkdir(base / "repository")
        shutil.copy(package, base / "repository/clustd.deb")
        checks.run("chroot", base, "sh", "-ec", f"dpkg --install /installed.deb{PREPARE}")
        return hosts.play(story, OPTIONS, Site, host_type=functools.partial(RebootingHost, base))


if __name__ == "__main__":
    parser = package_parser(__doc__, sum(STORIES.values(), []))
    parser.add_argument("--only", choices=STORIES, help="run only this story")
    parser.add_argument("--earlier", required=True, help="the package of an earlier release, for the story 'upgrade'")
    parser.add_argument("--verbose", action="store_true", help="print the output of the script")
    OPTIONS = parser.parse_args()
    # A lab takes over the namespaces of its process.
    sys.exit(play(STORIES[OPTIONS.only]) if OPTIONS.only else max(subprocess.call([*sys.argv, "--only", name]) for name in STORIES))
