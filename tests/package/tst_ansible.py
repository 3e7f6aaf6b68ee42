#!/usr/bin/env python3
"""Does the packaged playbook set up, change and upgrade a cluster around a live service, and what downtime does a client see?

Clean machines, each with a systemd of its own. Ansible runs here and reaches them through a stand-in for ssh. As root:

    tst_ansible.py --packages build/package [--only web|database] [--login root] [--ansible-playbook PROGRAM]

Ansible logs in as a user with sudo. The web cluster uses pipelining, and the database cluster does not.

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import contextlib
import functools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

from cluster import CONFIG, DROP_IN, HERE, package_parser, play, repacked
from machines import Machine, needs_of
from rig import network, steps
from rig.checks import check, run, until

VIP = "10.99.77.100"
CLIENT = "10.99.77.200"
# The last two arguments of ssh are the host and the command. Exit code 255 means that the host is unreachable.
SSH = """\
#!/bin/bash
read -r pid user home <"${0%/*}/init-of-${*: -2:1}" && [ "$pid" != 0 ] || { echo "No route to host" >&2; exit 255; }
exec nsenter --target "$pid" --mount --pid --uts --ipc --net --cgroup --root --wd=/ \\
    setpriv --reuid="$user" --regid="$user" --init-groups env -i -C "$home" HOME="$home" PATH=/usr/sbin:/usr/bin sh -c "${*: -1}"
"""
STAMP = {"name": "stamp", "type": "exec", "run": "/programs/stamp_service /exchange/stamps"}


class Server(Machine):
    @staticmethod
    def needs(package):
        return needs_of(package) + ["nginx-light", "postgresql", "python3", "python3-apt", "sudo"]


def without(unit):
    """Both stories share one root, which has both services."""
    return lambda root: os.remove(os.path.join(root, "etc/systemd/system/multi-user.target.wants", unit))


class Site:
    """The inventory of a cluster, the playbook from its package, and a client of its virtual IP."""

    login = "deploy"
    ansible_playbook = "/usr/bin/ansible-playbook"

    def __init__(self, cluster, protocol, options):
        for machine in cluster.machines:
            machine.enter("sh", "-c", f"useradd --create-home deploy; echo 127.0.1.1 {machine.name} >>/etc/hosts")
            machine.put("/etc/sudoers.d/deploy", "deploy ALL=(ALL) NOPASSWD: ALL\n")
        self.cluster = cluster
        self.protocol = protocol
        self.folder = pathlib.Path(cluster.folder)
        self.machines = {machine.name: machine for machine in cluster.machines}
        self.hosts = {name: {} for name in list(self.machines)[:3]}
        self.variables = {"clustd_deb": os.path.abspath(cluster.package), "clustd_first": "cm-2", "clustd_wait": 90,
            "clustd_init_options": f"--vip {VIP}/24 {options}"}
        self.bridge = network.Network(0).bridge
        run("dpkg-deb", "-x", cluster.package, str(self.folder / "unpacked"))
        (self.folder / "ssh").write_text(SSH)
        (self.folder / "ssh").chmod(0o755)
        run("ip", "-n", self.bridge, "address", "add", f"{CLIENT}/24", "dev", "br0")
        self.machines["cm-2"].enter("ip", "address", "add", f"{VIP}/24", "dev", "eth0")

    @contextlib.contextmanager
    def client(self):
        """Yields a list, which afterwards holds (time, success) of each request from the first success on."""
        log = self.folder / "requests"
        requests = []

        def read():
            return [(float(line.split()[0]), line.endswith("1")) for line in log.read_text().split("\n")[:-1]]

        def await_answer():
            now = time.monotonic()
            return until("the client gets an answer", lambda: next((at for at, is_good in read() if is_good and at > now), None))

        with open(log, "wb") as file, subprocess.Popen(["nsenter", f"--net=/run/netns/{self.bridge}", sys.executable,
                os.path.join(HERE, "downtime_client.py"), self.protocol, VIP], stdout=file) as process:
            try:
                first = await_answer()
                yield requests
                await_answer()
            finally:
                process.kill()
        requests += [request for request in read() if request[0] >= first]

    def run_playbook(self, options):
        addresses = {name: network.Network.address(i) for i, name in enumerate(self.machines)}
        for name, machine in self.machines.items():
            (self.folder / f"init-of-{addresses[name]}").write_text(f"{machine.init} {self.login} {'/root' if self.login == 'root' else '/home/deploy'}\n")
        hosts = {name: {"ansible_host": addresses[name], **own} for name, own in self.hosts.items()}
        (self.folder / "inventory.json").write_text(json.dumps({"clustd": {"hosts": hosts, "vars": self.variables}}))
        environment = {"PATH": "/usr/sbin:/usr/bin", "LC_ALL": "C.UTF-8", "HOME": str(self.folder), "ANSIBLE_REMOTE_USER": self.login,
            "ANSIBLE_SSH_EXECUTABLE": str(self.folder / "ssh"), "ANSIBLE_SSH_TRANSFER_METHOD": "piped", "ANSIBLE_PIPELINING": str(self.protocol == "http"),
            "ANSIBLE_PYTHON_INTERPRETER": "/usr/bin/python3"}
        # Extra variables outrank those of the role, as the results that a user's playbook registers do.
        names = "status machines present absent entries uris ids unknown lost secrets inviter inviters invitation harmless".split()
        return subprocess.run([self.ansible_playbook, "-e", json.dumps(dict.fromkeys(names, [])), "-vvv", "--diff", "-i", self.folder / "inventory.json", *options,
            self.folder / "unpacked/usr/share/clustd/ansible/clustd.yml"], env=environment, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=900, check=False)

    def apply(self, what, *options, fails_with=None, changes=True, downtime_max=0, failures_max=None):
        """Runs the playbook under the eyes of the client. @param downtime_max seconds; 0: no request may fail @return its output"""
        begun = time.monotonic()
        with self.client() as requests:
            done = self.run_playbook(options)
            output = done.stdout
            failures = "\n".join(re.findall(r"^(?:fatal|ERROR!).*?(?=^\S*$)", output, re.M | re.S))[-6000:]
            check(f"{what}: exit code {done.returncode}: {failures}", (done.returncode != 0) == bool(fails_with))
        check(f"{what}: the failure does not say '{fails_with}': {failures}", not fails_with or fails_with in failures)
        changed = sum(map(int, re.findall(r" changed=(\d+) +unreachable", output)))
        check(f"{what}: {changed} tasks changed something", (changed > 0) == changes)
        self.check_secrets(what, output)
        answers = [at for at, is_good in requests if is_good]
        longest = max(later - earlier for earlier, later in zip(answers, answers[1:]))
        failed = len(requests) - len(answers)
        row = (what, f"{failed} of {len(requests)} requests failed", f"longest pause {longest * 1000:.0f} ms in {time.monotonic() - begun:.0f} s")
        self.cluster.rows.append(row)
        print("  " + ", ".join(row), flush=True)
        check(", ".join(row), longest < downtime_max if downtime_max else failed == 0)
        check(", ".join(row), failures_max is None or failed <= failures_max)
        return output

    def check_secrets(self, what, output):
        """Ansible logs the arguments of its modules to the journal of each machine."""
        running = [machine for machine in self.machines.values() if machine.init]
        logs = output + "".join(machine.enter("journalctl", "--no-pager", "--all").stdout for machine in running)
        check(f"{what}: a join token was logged", ":joiner:" not in logs)
        for machine in running:
            for secret in re.findall(r"^ +secret: '?([^'\n]+)", machine.enter("cat", CONFIG).stdout, re.M):
                check(f"{what}: the secret was logged", secret not in logs)

    def status(self, name="cm-1"):
        return json.loads(self.machines[name].clustd("status", "--json").stdout)

    def files(self, *names):
        """Inode, time of the last change, mode and checksum of the configuration of each machine."""
        return [self.machines[name].enter("sh", "-c", f"stat -c '%i %z %a' {CONFIG}; sha256sum {CONFIG}").stdout for name in names]

    def expect_members(self, *names):
        for name in names:
            found = sorted(node["id"] for node in self.status(name)["nodes"])
            check(f"{name} knows {found}, not {names}", found == sorted(names))
        files = self.files(*names)
        check(f"the files differ or are writable: {files}", len({file.split(None, 4)[4] for file in files}) == 1 and " 400\n" in files[0])


def takes_over_a_web_server(cluster):
    """The first run fails at a machine without nginx, and the second one finishes the job."""
    site = cluster.site = Site(cluster, "http", "--service nginx --everywhere")
    for machine in cluster.machines:
        machine.put("/etc/systemd/system/clustd.service.d/paths.conf", DROP_IN)
    nginx = functools.partial(site.machines["cm-2"].systemctl, "show", "-P", "MainPID", "nginx")
    before = nginx().stdout
    site.machines["cm-3"].systemctl("mask", "--now", "nginx")
    # A starting clustd has no lease, so the virtual IP is absent until the first election has ended.
    # A busy host also causes pauses, but no failed requests, so their number is the tighter limit: 20 requests take 0.4 s.
    site.apply("set-up that fails on cm-3", fails_with="nginx", downtime_max=2, failures_max=20)
    site.machines["cm-3"].systemctl("unmask", "nginx")
    site.apply("the same run again")
    site.expect_members("cm-1", "cm-2", "cm-3")
    check("nginx was restarted", nginx().stdout == before)


def changes_nothing(cluster):
    site = cluster.site
    before = site.files(*site.hosts), site.status()["term"]
    site.apply("second run", changes=False)
    check("a file or the term has changed", (site.files(*site.hosts), site.status()["term"]) == before)


def takes_drivers_and_settings(cluster):
    site = cluster.site
    site.variables["clustd_settings"] = {"log": {"level": "nonsense"}}
    site.apply("invalid setting", fails_with="log.level", changes=False)
    site.variables["clustd_settings"] = {"http": {"bind": "127.0.0.1:3080"}}
    site.variables["clustd_drivers"] = [{"name": "db", "type": "postgresql", "data_dir": "/srv/db"}]
    site.apply("unstated risk", fails_with="has no 'connection'", changes=False)
    site.variables["clustd_drivers"] = [{"name": "nginx", "type": "systemd", "unit": "nginx", "run_on": "all"},
        {"name": "address", "type": "vip", "address": f"{VIP}/24", "ports": ["80/tcp"]}, STAMP]
    before = site.files(*site.hosts)
    plan = site.apply("--check", "--check")
    check("--check does not name the new driver", "drivers.stamp: is new" in plan)
    check("the virtual IP differs from the one that 'init' wrote, so it would restart", "drivers.address" not in plan)
    check("--check has changed a file", site.files(*site.hosts) == before)
    site.apply("own driver and setting")
    check("the new driver does not run on the master", cluster.settled().name == "cm-2")
    check("the setting has no effect", ":3080" in site.machines["cm-1"].enter("ss", "-ltn").stdout)


def rotates_the_secret(cluster):
    site = cluster.site
    first = site.machines["cm-1"]
    old = re.search(r"^ +secret: '?([^'\n]+)", first.enter("cat", CONFIG).stdout, re.M)[1]
    new = first.done("keygen").strip()
    site.variables["clustd_settings"]["cluster"] = {"secret": new, "previous_secrets": [old]}
    check("the old secret was logged", old not in site.apply("new secret"))
    # The next run drops previous_secrets.
    site.variables["clustd_settings"]["cluster"] = {"secret": new}
    check("the file lacks the new secret", new in first.enter("cat", CONFIG).stdout)


def adds_a_machine(cluster):
    cluster.site.hosts["cm-4"] = {}
    cluster.site.apply("add cm-4")
    cluster.site.expect_members("cm-1", "cm-2", "cm-3", "cm-4")


def refuses_another_build_of_the_same_version(cluster):
    site = cluster.site
    version = site.machines["cm-1"].enter("dpkg-query", "-W", "-f", "${Version}", "clustd").stdout
    installed = site.variables["clustd_deb"]
    site.variables["clustd_deb"] = repacked(cluster.package, version, cluster.folder, [("usr/bin/clustd", "/bin/true")])
    site.apply("another build of the same version", fails_with="has the same version")
    site.variables["clustd_deb"] = installed


def upgrades_the_master_last(cluster):
    site = cluster.site
    site.variables["clustd_deb"] = repacked(cluster.package, "99.1", cluster.folder)
    site.machines["cm-4"].done("pause")
    site.variables["clustd_wait"] = 2
    site.apply("upgrade of a paused cluster", fails_with="the cluster is paused")
    check("a machine was upgraded", not any("99.1" in machine.enter("dpkg-query", "-W", "clustd").stdout for machine in cluster.machines))
    site.machines["cm-4"].done("resume")
    site.variables["clustd_wait"] = 90
    lives = len(cluster.lives())
    output = site.apply("upgrade")
    order = re.findall(r"^TASK \[clustd : Upgrade the package on (\S+)\]", output, re.M)
    check(f"the order was {order}", order == ["cm-1", "cm-3", "cm-4", "cm-2"])
    check("a machine was not upgraded", all("99.1" in machine.enter("dpkg-query", "-W", "clustd").stdout for machine in cluster.machines))
    check("the service was restarted", len(cluster.lives()) == lives)


def clustd_leaves_the_files_alone(cluster):
    """clustd would remove a machine that leaves from writable files."""
    site = cluster.site
    before = site.files("cm-1", "cm-2", "cm-3")
    site.machines["cm-4"].done("leave", "--yes")
    until("all have heard of it", lambda: sum(alarm["code"] == "admission-waits" for alarm in site.status()["alarms"]) >= 3)
    check("clustd has changed a file", site.files("cm-1", "cm-2", "cm-3") == before)


def replaces_the_master(cluster):
    """cm-4 comes back in place of cm-2. Its join is interrupted first, after it has written the file."""
    site = cluster.site
    del site.hosts["cm-2"]
    site.apply("cm-2 missing from the inventory", fails_with="the inventory lacks: cm-2", changes=False)
    site.hosts["cm-2"] = {"clustd_state": "dead"}
    site.apply("cm-2 wrongly declared dead", fails_with="cm-2 is not dead", changes=False)
    site.hosts["cm-2"] = {"clustd_state": "absent"}
    obstacle = "/etc/systemd/system/clustd.service.d/obstacle.conf"
    site.machines["cm-4"].put(obstacle, "[Service]\nExecStartPre=/bin/false\nRestart=no\n")
    site.machines["cm-4"].systemctl("daemon-reload")
    site.apply("join that stays unfinished", fails_with="clustd join ended with 7")
    site.machines["cm-4"].enter("sh", "-c", f"rm {obstacle}; systemctl daemon-reload")
    site.apply("replace the master", downtime_max=3)
    check("the join is still unfinished", "unfinished" not in site.status("cm-4"))
    site.expect_members("cm-1", "cm-3", "cm-4")


def restarts_for_a_setting(cluster):
    site = cluster.site
    master = cluster.settled().name
    site.variables["clustd_settings"]["cluster"] = {"failover_within": "3s"}
    output = site.apply("setting that needs a restart", downtime_max=3)
    order = re.findall(r"^TASK \[clustd : Restart clustd on (\S+)\]", output, re.M)
    check(f"the order was {order}", len(order) == 3 and order[-1] == master)
    check("the setting has no effect", site.status()["failover_within_ms"] == 3000)


def waits_for_redundancy(cluster):
    """Restarts and removals wait while a redundancy check fails, but a corrected check is applied."""
    site = cluster.site
    copies = {"name": "copies", "type": "check", "check": "exit 1", "redundancy": True, "on_failure": "ignore"}
    site.variables["clustd_drivers"].append(copies)
    site.variables["clustd_settings"]["cluster"] = {"failover_within": "4s"}
    site.variables["clustd_wait"] = 3
    output = site.apply("restart without redundancy", fails_with="redundancy check")
    check("a machine was restarted", "TASK [clustd : Restart clustd" not in output)
    site.hosts["cm-4"] = {"clustd_state": "absent"}
    output = site.apply("removal without redundancy", fails_with="--ignore-redundancy")
    check("the removal has not waited", re.search("RETRYING.*Leave the cluster", output))
    site.hosts["cm-4"] = {}
    copies["check"] = "exit 0"
    site.variables["clustd_wait"] = 90
    site.apply("corrected check", downtime_max=3)


def removes_a_dead_machine(cluster):
    site = cluster.site
    master = cluster.settled().name
    dead, other = [name for name in ("cm-1", "cm-3", "cm-4") if name != master]
    site.machines[dead].power_off()
    site.apply("a machine is down", fails_with=f"{dead} is unreachable", changes=False)
    site.hosts[dead] = {"clustd_state": "dead"}
    site.apply("remove the dead machine")
    site.expect_members(master, other)


def takes_over_a_database(cluster):
    """With a witness. init restarts the database once."""
    version = cluster.machines[0].enter("ls", "/etc/postgresql").stdout.strip()
    site = cluster.site = Site(cluster, "postgresql", f"--postgresql {version}/main")
    site.hosts["cm-3"] = {"clustd_role": "witness"}
    site.hosts["cm-2"] = {"clustd_priority": 200}
    first = site.machines["cm-2"]
    # The machines share one root, so their databases have the same system identifier.
    # That root is the lower layer of an overlay, whose directories cannot be renamed, so cm-1 copies its own up.
    copy_up = (f"systemctl stop postgresql@{version}-main && cd /var/lib/postgresql/{version} && "
               f"cp -a main copy && rm -r main && mv copy main && systemctl start postgresql@{version}-main")
    done = site.machines["cm-1"].enter("sh", "-c", copy_up)
    check(f"cm-1 has no data directory of its own: {done.stderr}", done.returncode == 0)
    until("the database runs", lambda: sql(first, "select 1").returncode == 0)
    for statement in ("create table kept as select 42", "alter system set listen_addresses = '*'"):
        check(f"failed: {statement}", sql(first, statement).returncode == 0)
    first.enter("sh", "-c", f"echo host all all {CLIENT}/32 scram-sha-256 | tee -a /etc/postgresql/*/main/pg_hba.conf; systemctl restart 'postgresql@*'")
    site.apply("set-up around a database", downtime_max=20)
    site.expect_members("cm-1", "cm-2", "cm-3")
    roles = {node["id"]: node["role"] for node in site.status()["nodes"]}
    check(f"the roles are {roles}", roles == {"cm-1": "voter", "cm-2": "voter", "cm-3": "witness"})
    check("the replica lacks the table", sql(site.machines["cm-1"], "table kept").stdout == "42\n")
    check("the priority has no effect", 200 in [node["priority"] for node in site.status()["nodes"]])
    # From here on, the role must keep what the inventory no longer states.
    site.hosts = {name: {} for name in site.hosts}


def waits_for_the_restart_of_the_primary(cluster):
    site = cluster.site
    version = cluster.machines[0].enter("ls", "/etc/postgresql").stdout.strip()
    # New parameters alone would restart only the replica, so max_lag changes too.
    site.variables["clustd_drivers"] = [
        {"name": "db", "type": "postgresql", "cluster": f"{version}/main", "parameters": {"shared_buffers": "64MB"}, "max_lag": "32MB"},
        {"name": "address", "type": "vip", "address": f"{VIP}/24", "interface": "eth0"}]
    check("--check does not name the restart", re.search(r"drivers.db: .*restarted", site.apply("--check", "--check")))
    site.apply("restart of the database", downtime_max=20)
    for name in ("cm-2", "cm-1"):
        check(f"{name} has not restarted yet", sql(site.machines[name], "show shared_buffers").stdout == "64MB\n")
    until("replication is synchronous without the key", lambda: "ANY 1" in sql(site.machines["cm-1"], "show synchronous_standby_names").stdout)
    check("the list of drivers has ended the encryption", "channel_binding=require" in sql(site.machines["cm-1"], "show primary_conninfo").stdout
          + sql(site.machines["cm-2"], "show primary_conninfo").stdout)


def keeps_manual_settings(cluster):
    """The role takes over a file that it has not written only if no setting gets lost."""
    site = cluster.site
    site.machines["cm-1"].enter("sed", "-i", "1c log: {level: info}", CONFIG)
    site.apply("setting made by hand", fails_with="clustd_settings lacks: log", changes=False)
    site.variables["clustd_settings"] = {"log": {"level": "info"}}


def upgrades_under_the_database(cluster):
    cluster.site.variables["clustd_deb"] = repacked(cluster.package, "99.1", cluster.folder)
    cluster.site.apply("upgrade")


def sql(machine, statement):
    return machine.enter("env", "-C", "/", "runuser", "-u", "postgres", "--", "psql", "-Atc", statement)


STORIES = {
    "web": ([takes_over_a_web_server, changes_nothing, takes_drivers_and_settings, rotates_the_secret, adds_a_machine,
        refuses_another_build_of_the_same_version, upgrades_the_master_last,
        clustd_leaves_the_files_alone, replaces_the_master, restarts_for_a_setting, waits_for_redundancy, removes_a_dead_machine], "postgresql.service", 4),
    "database": ([takes_over_a_database, changes_nothing, keeps_manual_settings, upgrades_under_the_database,
        waits_for_the_restart_of_the_primary], "nginx.service", 3),
}


def main():
    parser = package_parser(__doc__, [step for story, _, _ in STORIES.values() for step in story])
    parser.add_argument("--only", choices=STORIES, help="run one of the two clusters")
    parser.add_argument("--login", choices=("deploy", "root"), default=Site.login, help="the user that Ansible logs in as")
    parser.add_argument("--ansible-playbook", default=Site.ansible_playbook, help="the program of another version of ansible-core")
    options = parser.parse_args()
    Site.login, Site.ansible_playbook = options.login, options.ansible_playbook
    steps.skip_unless(shutil.which(Site.ansible_playbook), "ansible-core")
    for name in [options.only] if options.only else STORIES:
        story, unused, count = STORIES[name]
        if steps.select(story, options) and (code := play(story, options, prepare=without(unused), kind=Server, count=count)):
            return code
    return 0


if __name__ == "__main__":
    sys.exit(main())
