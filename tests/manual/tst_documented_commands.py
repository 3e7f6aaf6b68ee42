#!/usr/bin/env python3
"""Does every command in README and docs work as it stands there? Three hosts with systemd (see tests/rig/sandbox)
live through the pages: set up, look, move, break, repair. A command that is added to a page and to no step here is an error.

    tst_documented_commands.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces).
"""

import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile

import documented
import tutorial
from rig import steps, three_hosts
from rig.checks import Failure, check, until
from rig.three_hosts import FILE, hosts, run, status
from rig.units import UNITS

PAGES = documented.documented()
RAN = set()
# Run by others: the name of the test.
ELSEWHERE = {
    "./dev demo": "tst_demo",
    "./dev demo --auto": "demo_auto",
    "clustd demo": "tst_demo",
    "clustd watch": "tst_terminal_views",
    "clustd maintenance off NAME/ID": "tst_turns_etcd",
    "./dev publish ../site --key 'clustd packages'": "tst_publish",
    "apt upgrade": "tst_site",
    "./dev bench": "bench_link",
    "./dev application wordpress --program $clustd --step master_loses_power --repeat 5": "tst_wordpress",
    "systemctl add-wants UNIT PART": "tst_systemd_gate",
    "clustd sync": "tst_https",
    "clustd sync --dry-run": "tst_https",
    "cp /var/lib/clustd/sync/backup-TIME/etc/app/conf /etc/app/conf": "tst_systemd_sync",
    "clustd sync --dry-run --force /etc/letsencrypt": "tst_https",
    "clustd -i db init --prefer cm-1 --postgresql 15/main": "tst_systemd_instances",
    "clustd -i web init --prefer cm-2 --service nginx --vip 10.0.0.100/24": "tst_systemd_instances",
    "clustd -i db init": "tst_systemd_instances",
    "clustd -i db status": "tst_systemd_instances",
    "clustd status --all": "tst_systemd_instances",
    "clustd maintenance on --all": "tst_systemd_instances",
    "clustd maintenance off --all": "tst_systemd_instances",
    "clustd host may-stop": "tst_systemd_instances",
    "clustd host may-stop --reboot": "tst_systemd_instances",
    "clustd host update": "tst_host_update_turns",
    "systemctl stop clustd-update": "tst_host_update_turns",
    "systemctl start clustd-patch": "tst_patching",
    "clustd host is-back": "tst_systemd_instances",
    "clustd host list": "tst_systemd_instances",
    "clustd init --vip 10.0.0.100/24 --compose /srv/web": "tst_systemd_container",
    "clustd switchover --to ID --accept-loss": "tst_postgresql",
    "clustd switchover --to cm-2 --accept-loss": "tst_postgresql",
    "clustd switchover --to cm-1 --accept-loss": "tst_postgresql_debian",
    "clustd init --vip 10.0.0.100/24 --postgresql 15/main": "tst_systemd_postgresql",
    "clustd init --vip 10.0.0.100/24 --postgresql 15/main --listen-on-all": "tst_patroni",
    "systemctl reload postgresql": "tst_systemd_postgresql",
    "clustd init --service worker --service backup.timer": "tst_systemd_growing",
    "clustd invite cm-2": "tst_daemon_join",
    "clustd apply": "tst_daemon_growing",
    "clustd apply --new-join-key": "tst_daemon_growing",
    "clustd invite --new": "tst_daemon_growing",
    "clustd invite --new cm-3": "tst_daemon_growing",
    "clustd status --wait 1m": "tst_daemon_unattended",
    "clustd join": "tst_daemon_join",
    "clustd leave": "tst_systemd_growing",
    "clustd leave --all": "tst_daemon_growing",
    "clustd pause --for 2h": "tst_postgresql_debian",
    "clustd pause --for 1h": "tst_postgresql_debian",
    "clustd reset-failed cm-2": "tst_daemon_ready",
    "clustd reset-failed": "tst_systemd_preflight",
    "clustd switchover --ignore-preflight": "tst_systemd_preflight",
    "clustd rebuild cm-3": "tst_postgresql_debian",
    "clustd rebuild ID": "tst_postgresql_commits",
    "clustd rebuild cm-1": "tst_postgresql_commits",
    "runuser -u postgres -- pg_dumpall > /root/saved.sql": "tst_postgresql_commits",
    "clustd rebuild": "tst_postgresql_later",
    "clustd stop": "tst_postgresql_debian",
    "clustd init --vip 10.0.0.100/24": "tst_services",
    **{f"clustd init --vip 10.0.0.100/24 --service {words}": "tst_services" for words in (
        "haproxy", "haproxy --everywhere", "dnsmasq", "unbound", "unbound --everywhere", "mosquitto --accept-local-data",
        "postfix --accept-local-data", "redis-server --accept-local-data")},
    "ip address add 10.0.0.100/24 dev eth0": "tst_services",
    "systemctl disable --now redis-server": "tst_services",
    "systemctl enable --now redis-server": "tst_services",
    "systemctl daemon-reload": "tst_services",
    "ip address add": "tst_services",
    "cp -r lib/systemd lib/sysusers.d /usr/local/lib/": "tst_cmake_install",
    "cp -r etc/needrestart /etc/": "tst_cmake_install",
    'ln -sf "$PWD/bin/clustd" /usr/local/bin/': "tst_cmake_install",
    "clustd --version": "tst_cmake_install",
    "clustd gate remove --all": "tst_systemd_gate",
    "clustd gate open": "tst_systemd_gate",
    "mkdir -p /run/clustd && echo manual >/run/clustd/master-start-permit": "tst_systemd_gate",
    "systemctl revert": "tst_systemd_gate",
    "systemctl start": "tst_systemd_gate",
    "systemctl start nginx": "tst_systemd_gate",
    "systemctl disable --now clustd": "tst_systemd_gate",
    "systemctl reload": "tst_systemd_suspension",
} | dict.fromkeys(tutorial.commands() & PAGES.keys(), "tst_tutorials, tst_https, tst_wordpress, tst_patching or tst_kubernetes")
ELSEWHERE |= {command: "tst_engines" for command, where in PAGES.items() if where.startswith(("docs/MARIADB.md", "docs/UPLOADS.md")) and not command.startswith("clustd")}
ELSEWHERE |= {command: "tst_update_hosts" for command in PAGES if command.startswith("/usr/share/clustd/rolling-update ")}
ELSEWHERE |= {command: "tst_major_upgrade" for command in PAGES if command.startswith("/usr/share/clustd/major-upgrade ")}
ELSEWHERE |= {command: "tst_postgresql_recipes" for command, where in PAGES.items() if where.startswith("docs/POSTGRESQL-REPLICAS.md")}
# Run by hand, and why.
BY_HAND = {
    "./dev test": "continuous integration runs it before this",
    "cmake -B build": "builds everything a second time; tst_cmake_install installs the existing build",
    'cmake --build build --parallel "$(nproc)"': "as above",
    "clustd init --name web --vip 10.0.0.100/24 --service nginx --everywhere": "bench/web_bench.py runs it, and tst_tutorials runs it with --drain",
    "./dev demo --monitor": "needs a desktop",
    "./dev package": "builds everything a second time; './dev package --test' tries the result on clean machines",
    "./dev package --portable": "as above",
    "apt install ./clustd_*.deb": "as above",
    "apt install ./clustd-monitor_*.deb": "as above",
    "./dev package --test": "as above",
    "apt purge clustd": "as above",
    "clustd init --vip 10.0.0.100/24 --service nginx --everywhere --replace-keepalived": "'./dev application keepalived' runs it",
    "systemctl disable --now keepalived": "as above",
    "systemctl enable --now keepalived": "as above",
    "./dev application bench galera --program $clustd": "takes minutes",
    "./dev application bench glusterfs --program $clustd": "takes minutes",
    "loginctl enable-linger": "needs a login manager",
    "systemctl --user": "as above",
    "clustd driver test provider check": "needs an account at AWS",
    "ip dscp set cs0": "a statement of nftables, not a command",
    "modprobe softdog": "loads a module into the kernel of this host",
    "systemctl disable postgresql-15": "a unit of Red Hat",
    "systemctl mask nfsdcld": "needs an NFS server, and with it a kernel of its own",
    "systemctl edit clustd-patch.timer": "as the line for clustd itself, which is run",
    "systemctl edit clustd@db": "as the line for clustd itself, which is run",
    "journalctl -u clustd@db": "as above",
}


def quiet_disk():
    """Where the disk is busy with other tests, machines say so, as an alarm that no page has."""
    memory = "/dev/shm"
    room = os.statvfs(memory) if os.path.isdir(memory) else None
    return memory if room and room.f_bavail * room.f_frsize > 512 << 20 else None


SERVICE = """\
#!/usr/bin/python3
import http.server
http.server.ThreadingHTTPServer(("", 8080), http.server.SimpleHTTPRequestHandler).serve_forever()
"""
UNIT = """\
[Unit]
DefaultDependencies=no
[Service]
ExecStart=/bin/sleep infinity
[Install]
WantedBy=clustd-test.target
"""
JOURNAL = """\
[Unit]
DefaultDependencies=no
[Service]
Type=notify
ExecStart=/lib/systemd/systemd-journald
"""
MORE = """\
http: {bind: 127.0.0.1:3080}
notify:
  command: /usr/local/bin/page-the-admin
"""


def program():
    return sys.argv[sys.argv.index("--program") + 1]


def does(box, command, expected=0, says="", given=(), editor=None, answers=None, seconds=None):
    """Types a command of the pages. @param expected the exit code @param says a pattern in what it prints
    @param given (placeholder, what an administrator would put there) @param editor what takes the place of one
    @param answers what is typed on the terminal @param seconds ended after that time @return what it printed"""
    check(f"stands on no page: {command}", command in PAGES)
    line = command
    for placeholder, word in given:
        check(f"no {placeholder} in: {command}", placeholder in line)
        line = line.replace(placeholder, word)
    if editor:
        line = f"SYSTEMD_EDITOR={editor} script -qec {shlex.quote(line)} /dev/null"
    if answers:
        line = f"printf '%s\\n' {answers} | script -qec {shlex.quote(line)} /dev/null"
    if seconds:
        line = f"timeout {seconds} sh -c {shlex.quote(line)}"
    done = run(box, line, timeout=120)
    check(f"{PAGES[command]}: '{line}' ended with {done.returncode}, not {expected}: {done.stdout}{done.stderr}",
        done.returncode == expected)
    check(f"{PAGES[command]}: '{line}' does not say '{says}': {done.stdout}{done.stderr}",
        re.search(says, done.stdout + done.stderr, re.M))
    RAN.add(command)
    return done.stdout


def settles(first_word="OK"):
    """@return the master's host"""
    def says():
        return all(run(box, "clustd status").stdout.startswith(first_word) for box in hosts)

    try:
        until(f"status says {first_word} everywhere", says)
    except Failure as why:
        raise Failure(f"{why}\n" + "\n".join(run(box, "clustd status").stdout for box in hosts)) from why
    return hosts[int(status(hosts[0])["master"][-1]) - 1]


def write(box, path, text, mode="600"):
    box.write("exchange/put", text)
    done = run(box, f"install -D -m {mode} /exchange/put {path}")
    check(f"{path}: {done.stderr}", done.returncode == 0)


def example(page, begin):
    """The first YAML of a page that begins so."""
    with open(os.path.join(documented.TOP, page), encoding="utf-8") as file:
        return next(block for block in re.findall(r"^```yaml\n(.*?)^```", file.read(), re.M | re.S) if block.startswith(begin))


def prepare(box):
    for name, text in UNITS.items():
        box.write(f"units/{name}", text)
    for name in ("web", "nginx"):
        box.write(f"units/{name}.service", UNIT)
    box.write("units/journal.service", JOURNAL)
    box.write("units/clustd.service.d/test.conf", "[Unit]\nDefaultDependencies=no\n")
    os.remove(box.path("programs/clustd.yml"))
    shutil.copy(os.path.join(os.path.dirname(program()), "clustd-monitor"), box.path("programs"))


def three_machines(first):
    three_hosts.connect(first, "10.0.0", prepare)
    for number, box in enumerate(hosts, 1):
        done = run(box, f"hostname cm-{number}; mkdir -p /run/systemd/journal /run/log/journal; "
            "mkdir -p -m 700 /exchange/state /var/lib/clustd && mount --bind /exchange/state /var/lib/clustd && "  # a disk
            "mount -t tmpfs -o mode=755 local /usr/local && mkdir /usr/local/bin && systemctl start journal dbus")
        check(f"host {number}: {done.stderr}", done.returncode == 0)
        write(box, "/usr/local/bin/my-service", SERVICE, "755")
        write(box, "/usr/local/bin/an-editor", "#!/bin/sh\nfor file; do :; done\ncat /exchange/edited > \"$file\"\n", "755")  # After +LINE
        for name in ("backup", "nightly-job", "page-the-admin"):
            write(box, f"/usr/local/bin/{name}", f"#!/bin/sh\necho {name} >> /exchange/did\n", "755")


def joins(first, said, command, placeholder):
    for box, line in zip(hosts[1:], re.findall(r"^ +clustd join (\S+ \S+)$", said, re.M)):
        token = line.split()[1]
        check(f"another address than on the page: {line}", command.split()[2] == line.split()[0])
        does(box, command, given=[(placeholder, token)])
    return settles()


def edits(box, command, text):
    """Of `systemctl edit`."""
    box.write("exchange/edited", text)
    does(box, command, editor="an-editor")


@steps.required
def readme(first):
    """Install, three machines, the service."""
    said = does(first, "clustd init")
    joins(first, said, "clustd join ws://10.0.0.1:3001 clustd2:clustd:joiner:k3f9x2a7:...", "clustd2:clustd:joiner:k3f9x2a7:...")
    text = run(first, f"cat {FILE}").stdout + example("docs/drivers/exec.md", "drivers:") + MORE
    for box in hosts:
        edits(box, "systemctl edit clustd", "[Service]\nReadWritePaths=/exchange\n")
        does(box, "systemctl restart clustd")
        write(box, FILE, text)
        does(box, "clustd check")
        does(box, "clustd reload --dry-run", says="web")
        does(box, "clustd reload")
    settles()
    does(first, "clustd check --peers")
    does(first, "clustd status", says="^web +cm-[123] +exec +started +healthy")


def what_to_do_when(first):
    does(first, "journalctl -u clustd", says="clustd.*started")
    does(first, "clustd switchover --dry-run", says="cm-2|cm-3")
    does(first, "clustd switchover --to cm-2", says="cm-2")
    check("the master did not move", settles() is hosts[1])
    does(hosts[1], "clustd maintenance on", says="cm-2")
    until("cm-2 hands over", lambda: status(first).get("master") in ("cm-1", "cm-3"))
    does(first, "clustd maintenance on ID", says="cm-2", given=[("ID", "cm-2")])
    does(hosts[1], "clustd host is-back --ignore-maintenance --wait 2m", says="is back")
    does(hosts[1], "clustd maintenance off", says="cm-2")
    does(first, "clustd maintenance off ID", says="cm-2", given=[("ID", "cm-2")])
    settles()
    does(first, "clustd switchover")
    settles()
    does(first, "clustd drill", says=" ms")
    settles()
    does(first, "systemctl reset-failed")
    does(first, "clustd events --event two-masters")
    does(first, "ip address show dev eth0", says="10.0.0.1/24")
    does(first, "ip neigh", says="10.0.0.2")
    does(first, "clustd upgrade", says="now runs version")
    settles()
    does(first, "clustd pause")
    settles("PAUSED")
    does(first, "clustd resume")
    master = settles()
    does(master, "clustd explain", says="elected|handed|switchover")
    does(first, "clustd events", says="active")
    does(first, "clustd events --json", says='"event":"active"')
    does(first, "clustd events --since 1h --severity warning")
    does(first, "clustd events --severity warning")
    does(first, "clustd events --stories", says="became master")
    does(first, "clustd links", says=" ms")
    does(first, "clustd whatif cm-1", says="cm-")
    does(first, "clustd status --json", says='"can_lose":1')
    does(first, "clustd status --exit-code")
    does(first, "clustd status --wide", answers="q", says="^MACHINE .* UPTIME")
    does(first, "clustd status --nagios", says="OK")
    does(first, "clustd doctor", says="ok")
    does(first, "clustd report", says=r"\.tar\.gz")
    secret = re.search(r"secret: '(.+)'", run(first, f"cat {FILE}").stdout)[1]
    check("the report has the secret", run(first, f"tar -xzOf *.tar.gz | grep -F '{secret}'").returncode == 1)
    does(first, "clustd notify test")
    check("nobody was told", "page-the-admin" in first.read("exchange/did"))


def scripts(first):
    master = settles()
    other = next(box for box in hosts if box is not master)
    for command, job in (("clustd is-master && /usr/local/bin/backup", "backup"),
            ("curl -fsm1 -o /dev/null http://127.0.0.1:3080/master && /usr/local/bin/nightly-job", "nightly-job")):
        does(master, command)
        check(f"not done on the master: {command}", job in master.read("exchange/did"))
        does(other, command, 1 if job == "backup" else 22)
        check(f"done elsewhere: {command}", job not in other.read("exchange/did"))
    does(first, "curl -N http://127.0.0.1:3080/events", 124, seconds=2)
    does(first, "clustd keygen", says=r"^\S{32,}$")


def tokens(first):
    does(first, "clustd token observer alice > alice.token")
    write(hosts[2], "/root/alice.token", run(first, "cat alice.token").stdout)
    does(hosts[2], "clustd status --connect ws://10.0.0.1:3001 --token-file alice.token", says="^OK")
    does(first, "clustd token", 2, says="NAME")
    does(first, "clustd token --help", says="NAME")
    does(first, "clustd token ROLE NAME", says="^clustd2:", given=[("ROLE", "admin"), ("NAME", "bob")])
    monitor = "clustd-monitor --connect ws://10.0.0.1:3001 --token-file alice.token"
    does(hosts[2], monitor, 124, given=[("clustd-monitor", "QT_QPA_PLATFORM=offscreen clustd-monitor")], seconds=5)
    drawn = run(hosts[2], f"QT_QPA_PLATFORM=offscreen {monitor} --screenshot /exchange/monitor.png")
    check(f"no picture: {drawn.stdout}{drawn.stderr}", drawn.returncode == 0 and os.path.getsize(hosts[2].path("exchange/monitor.png")) > 10000)


def guard_stopped(first):
    """What the alarm guard-unresponsive says."""
    master = settles()
    guard = master.show("MainPID")
    master.kill(signal.SIGSTOP, [guard])
    until("the alarm", lambda: "guard-unresponsive" in run(master, "clustd status").stdout)
    does(master, "kill -CONT", given=[("-CONT", f"-CONT {guard}")])
    settles()


def drivers(first):
    """What the pages of the types of drivers have people type."""
    does(first, "ip link", says="eth0")
    does(first, "clustd driver list-agents", says="^ocf:heartbeat:Filesystem")
    does(first, "clustd driver describe ocf:heartbeat:Filesystem", says="directory")
    does(first, "clustd driver describe AGENT", says="ip", given=[("AGENT", "ocf:heartbeat:IPaddr2")])
    text = run(first, f"cat {FILE}").stdout
    added = (example("docs/drivers/dns.md", "    provider: rfc2136"), example("docs/drivers/webhook.md", "drivers:"))
    for box in hosts:
        does(box, "tsig-keygen clustd > /etc/clustd/dns.key")
        write(box, "/etc/clustd/cloud.token", "abc")
        run(box, "chmod 600 /etc/clustd/dns.key")
        write(box, FILE, text.replace("drivers:\n", "drivers:\n  - name: name\n    type: dns\n    record: www.example.com\n    target: 10.0.0.100\n"
            "    timeouts: {start: 1s}\n" + added[0] + added[1].removeprefix("drivers:\n").replace("web-", "cm-") + "    timeouts: {start: 1s}\n"))
        does(box, "clustd reload")
    # Nobody is there to answer.
    does(first, "clustd driver test name check", 1, says="10.0.0.53")
    until("the service runs", lambda: "web" in run(first, "clustd status | grep started").stdout)
    # Without a master, and with nobody who may become one.
    master = hosts[int(status(first)["master"][-1]) - 1]
    other = next(box for box in hosts if box is not master)
    does(master, "clustd driver test NAME check", given=[("NAME", "web")])
    does(other, "clustd driver test address start", 1, says="master")
    for box in hosts:
        if box is not master:
            does(box, "clustd maintenance on")
    does(first, "clustd pause")
    check("clustd does not stop", run(master, "systemctl stop clustd").returncode == 0)
    does(other, "clustd driver test NAME start", given=[("NAME", "web")])
    does(other, "clustd driver test address start", 1, says="api.example.com")
    does(master, "systemctl start clustd")
    does(other, "clustd resume")
    for box in hosts:
        does(box, "clustd maintenance off")
        write(box, FILE, text)
        does(box, "clustd reload")
    settles()


def another_cluster(first):
    """A floating address and a unit, with the questions and with the options."""
    for command, answers, placeholder in (
            ("clustd init", "'10.0.0.100/24 nginx' n", "clustd2:clustd:joiner:k3f9x2a7:..."),
            ("clustd init --vip 10.0.0.100/24 --service nginx", None, "clustd2:clustd:joiner:k3f9x2a7:..."),
            ("clustd init --vip 10.0.0.100/24 --service nginx --everywhere", None, "clustd2:clustd:joiner:k3f9x2a7:...")):
        for box in hosts:
            does(box, "systemctl disable --now nginx")
            done = run(box, "systemctl disable --now clustd && rm -r /etc/clustd /var/lib/clustd/*")
            check(f"clustd does not stop: {done.stderr}", done.returncode == 0)
        # The neighbour entry of the previous cluster's master must not count as a holder of the address.
        done = run(first, "ip neighbour replace 10.0.0.100 lladdr 02:00:00:00:00:99 nud reachable $(ip route get 10.0.0.2 | grep -o 'dev [^ ]*')")
        check(f"no neighbour entry: {done.stderr}", done.returncode == 0)
        said = does(first, command, answers=answers).replace("\r", "")
        master = joins(first, said, "clustd join ws://10.0.0.1:3001 " + placeholder, placeholder)
        has = [box for box in hosts if " 10.0.0.100/" in run(box, "ip -o address").stdout]
        check(f"the address is on {len(has)} machines", has == [master])
        check("the unit does not run", run(master, "systemctl is-active nginx").returncode == 0)


def permissions_taken_away(first):
    """Of floating addresses; a later `clustd init --vip` gives them again."""
    for command in ("mkdir -p /etc/systemd/system/clustd.service.d",
            "ln -s /dev/null /etc/systemd/system/clustd.service.d/vip.conf", "systemctl daemon-reload && systemctl restart clustd"):
        does(first, command)
    settles()


def units(first):
    """What the page of that type, and others, say of them."""
    edits(first, "systemctl edit nginx", "[Service]\nRestart=no\n")
    check("not edited", "Restart=no" in run(first, "systemctl cat nginx").stdout)
    for command, unit in (("systemctl restart", "web"), ("systemctl stop web", "web"), ("systemctl --no-block stop", "web"),
            ("systemctl disable", "web"), ("journalctl -u …", "web")):
        last = command.split()[-1]
        does(first, command, given=[] if last == unit else [("…", unit)] if last == "…" else [(command, f"{command} {unit}")])
    does(first, "systemctl show -p TimeoutStartUSec nginx", says="^TimeoutStartUSec=")
    does(first, "systemctl is-active", given=[("is-active", "is-active clustd")], says="^active")


def without_systemd(first):
    """Started by hand, by root and by another user."""
    box = hosts[2]
    does(box, "systemctl stop clustd")
    for command in ("clustd run", "clustd run --advise"):
        does(box, command, 124, says="asked to end", seconds=3)
    does(box, "clustd fence", says="nothing")
    check("no user clustd", run(box, "echo clustd:x:900:900::/:/bin/sh >> /etc/passwd; echo clustd:x:900: >> /etc/group; "
        "chown -R clustd /etc/clustd /var/lib/clustd; chmod a+rwx /exchange; id clustd").returncode == 0)
    edits(box, "systemctl edit clustd", "[Service]\nReadWritePaths=/exchange\nUser=clustd\n")
    does(box, "systemctl restart clustd")
    until("it is back", lambda: run(first, "clustd status --exit-code").returncode == 0)
    does(box, "runuser -u clustd -- clustd stop")
    until("it has stopped", lambda: box.show("ActiveState") == "inactive")
    edits(box, "systemctl edit clustd", "[Service]\nReadWritePaths=/exchange\n")
    run(box, "chown -R root /etc/clustd /var/lib/clustd")
    does(box, "systemctl enable --now clustd")
    settles()


def a_machine_is_gone(first):
    """And another one has lost its state: only people know that nobody else can be master."""
    check("clustd does not stop", run(hosts[2], "systemctl disable --now clustd").returncode == 0)
    for command in ("clustd invite", "clustd invite cm-3"):
        does(first, command, says="On 10.0.0.3:")
    check("clustd does not stop", run(first, "systemctl stop clustd && rm /var/lib/clustd/vote && systemctl start clustd").returncode == 0)
    until("it waits", lambda: "recovering" in run(first, "clustd status").stdout)
    does(first, "clustd adopt", answers="yes")
    for box in hosts[:2]:
        check("not taken out", run(box, f"sed -i /10.0.0.3/d {FILE} && clustd reload").returncode == 0)
    until("the service runs", lambda: status(hosts[1]).get("active"))


def installs_the_library(_):
    """For programs that clustd notifies. Outside of the hosts, below a folder of its own."""
    command = "cmake --install build --component app"
    check(f"stands on no page: {command}", command in PAGES)
    with tempfile.TemporaryDirectory(dir=quiet_disk()) as folder:
        # A packaged program is outside the build directory.
        build = os.environ.get("CLUSTD_BUILD_DIR") or os.path.join(os.path.dirname(program()), "..")
        os.symlink(os.path.abspath(build), os.path.join(folder, "build"))
        done = subprocess.run(command.split(), cwd=folder, env=os.environ | {"DESTDIR": folder}, stdin=subprocess.DEVNULL,
            capture_output=True, text=True, timeout=60, check=False)
        check(f"{command}: {done.stdout}{done.stderr}", done.returncode == 0)
        files = {name for _, _, names in os.walk(folder) for name in names}
        check(f"installed: {files}", {"app.h", "clustd-config.cmake"} <= files)
    RAN.add(command)


def every_command(_):
    """Of the pages is in a step here, in another test, or has a reason not to be."""
    missing = [f"{where}: {command}" for command, where in PAGES.items()
        if command not in RAN and command not in ELSEWHERE and command not in BY_HAND]
    check("run by no test:\n" + "\n".join(missing), not missing)
    gone = [command for command in (ELSEWHERE | BY_HAND) if command not in PAGES]
    check(f"on no page any more: {gone}", not gone)


STORY = [three_machines, readme, what_to_do_when, scripts, tokens, guard_stopped, drivers, without_systemd, permissions_taken_away,
    units, another_cluster, a_machine_is_gone, installs_the_library, every_command]


if __name__ == "__main__":
    sys.exit(three_hosts.play(__doc__, STORY, prepare))
