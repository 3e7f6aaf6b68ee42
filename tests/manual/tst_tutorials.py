#!/usr/bin/env python3
"""Do the tutorials work as written, and do they show what the programs print? The test follows each page (see tutorial.py)
on three machines with systemd and a client, all in namespaces of their own (see tests/systemd/sandbox).

    tst_tutorials.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service [--update]

With --update, the test writes the real output into each page that is out of date, instead of failing.

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, no nginx, no PostgreSQL).
"""

import difflib
import itertools
import os
import re
import shlex
import shutil
import sys
import tempfile
import time

import documented
import tutorial

sys.path.insert(0, os.path.join(documented.TOP, "tests", "systemd"))
import three_hosts  # noqa: E402
import tst_systemd_driver  # noqa: E402
import tst_systemd_init  # noqa: E402
from three_hosts import hosts, ip, run  # noqa: E402
from tst_documented_commands import quiet_disk  # noqa: E402
from tst_systemd import SKIP, Failure, Sandbox, check, until  # noqa: E402
from tst_systemd_postgresql import VERSION  # noqa: E402

UPDATE = "--update" in sys.argv
TOKEN = re.compile(r"clustd2:clustd:joiner:\S+")
SHORT_TOKEN = "clustd2:clustd:joiner:..."
PASSWORD = "change-me"
NO_ANSWER = "no answer"
# The machines share /usr with this host, so the test only does the rest of what each package does.
INSTALLATIONS = {
    "apt install nginx dbus": "cp -a /exchange/nginx /etc && mkdir -p /var/www/html /var/log/nginx /var/lib/nginx && systemctl enable --now nginx",
    "apt install postgresql": "install -d -o postgres -g postgres /etc/postgresql /var/lib/postgresql /var/log/postgresql && "
        f"pg_createcluster --start-conf=auto {VERSION} main -- --no-sync && systemctl daemon-reload && systemctl start postgresql@{VERSION}-main",
}
# The root of a sandbox is lost with its power. /etc and /var are therefore kept in /exchange/disk.
BOOT = """set -e
if [ ! -d /exchange/disk ]; then
    mkdir /exchange/disk
    ln -s /run /var/run
    echo 127.0.0.1 localhost >/etc/hosts
    cp -a /etc /var /exchange/disk
fi
mount --bind /exchange/disk/etc /etc
mount --bind /exchange/disk/var /var
install -d -o postgres -g postgres /run/postgresql
systemctl daemon-reload
systemctl start dbus
for unit in /etc/systemd/system/multi-user.target.wants/*; do
    [ ! -L "$unit" ] || systemctl start --no-block "${unit##*/}"
done
"""
# What differs from run to run. Either cm-2 or cm-3 may succeed cm-1.
VARYING = (
    (r"(\d{4}-\d\d-\d\d )?\d\d:\d\d:\d\d(\.\d+)?Z?", "TIME"),
    (r"\b\d+(\.\d+)? ?(ms|s|min)\b", "DURATION"),
    (r"\bterm \d+", "term N"),
    (r"(?<=  )\d+(?=  )", "N"),
    (r"\b(cm-|10\.0\.0\.)[23]\b", r"\1N"),
    (r" \(this\)", ""),
    (r"; lease .*", ""),  # Only the master has a lease.
    (r"(?<=:3001)  .*", ""),  # The reason why a machine is unreachable
    (rf"\b(15|{VERSION})\b", "VERSION"),
    (r" +", " "),
)


def normalized(output):
    """Returns the lines without the details that vary. They are sorted, because the successor may be in either row of a table."""
    for pattern, replacement in VARYING:
        output = re.sub(pattern, replacement, output)
    return sorted(line.strip() for line in output.splitlines())


def answers(output):
    """Returns the different answers that the client's loop received, in order."""
    return [line for line, _ in itertools.groupby(normalized(line) for line in output.splitlines() if line != NO_ANSWER)]


def comparable(step, output):
    """Returns the part of a step's output that is the same in every run."""
    if step.command == tutorial.INTERRUPT:
        return answers(output)
    if step.command.startswith(("clustd drill", "clustd switchover")):
        # Progress notes depend on timing, and so does whether a probe saw the start of the downtime.
        output = re.sub(r"(?m)^(clustd: .*|  .* ms)\n", "", output)
    return normalized(output)


def prepare(box):
    tst_systemd_init.prepare(box)
    for name, text in tst_systemd_driver.UNITS.items():
        box.write(f"units/{name}", text)
    for unit in ("nginx", "postgresql@"):
        os.mkdir(box.path(f"units/{unit}.service.d"))
        box.write(f"units/{unit}.service.d/test.conf", "[Unit]\nDefaultDependencies=no\n")
    shutil.copytree("/etc/nginx", box.path("exchange/nginx"), symlinks=True)


class Reader:
    """Follows one tutorial on new machines. The client holds the bridge, so that the network outlives cm-1."""

    ports = itertools.count()

    def __init__(self, client):
        self.boxes = {"client": client, **dict(zip(tutorial.MACHINES, hosts[1:]))}
        self.exports = dict.fromkeys(self.boxes, "")
        self.tokens = []
        self.loop = None
        self.port = {}
        for name in tutorial.MACHINES:
            shutil.rmtree(self.boxes[name].path("exchange/disk"), ignore_errors=True)
            self.power_on(name)

    def power_on(self, name):
        box, client = self.boxes[name], self.boxes["client"]
        number = name[-1]
        box.start()
        port = self.port[name] = f"port{next(self.ports)}"
        ip(client, f"link add {port} type veth peer name eth0 address 02:00:00:00:00:0{number} netns {box.init}")
        ip(client, f"link set {port} master eth0 up")
        ip(box, "link set eth0 up")
        ip(box, f"addr add 10.0.0.{number}/24 dev eth0")
        booted = run(box, f"hostname {name}; {BOOT}")
        check(f"{name} does not boot: {booted.stderr}", booted.returncode == 0)

    def power_off(self, name):
        # The machine leaves the bridge first, so that its kernel cannot tell the other machines that it closes the connections.
        ip(self.boxes["client"], f"link set {self.port[name]} nomaster")
        self.boxes[name].power_off()

    def type(self, name, command):
        """Returns the exit code and the output, with join tokens shortened."""
        line = INSTALLATIONS.get(command) or re.sub(r"\b15/main\b", f"{VERSION}/main", command)
        if SHORT_TOKEN in line:
            check("clustd init printed too few join commands", self.tokens)
            line = line.replace(SHORT_TOKEN, self.tokens.pop(0))
        if command.startswith(("clustd init", "clustd join")):  # They ask for confirmation only on a terminal.
            line = f"echo | script --echo never -qec {shlex.quote(line)} /dev/null"
        else:  # Without a terminal, the PostgreSQL programs read the password from their input.
            line = f"printf '%s\\n' {PASSWORD} {PASSWORD} | setsid --wait sh -c {shlex.quote(line)}"
        done = run(self.boxes[name], f"{self.exports[name]}{line} 2>&1", timeout=120)
        self.tokens += TOKEN.findall(done.stdout)
        lines = TOKEN.sub(SHORT_TOKEN, done.stdout).replace("[Y/n]: ", "[Y/n]:\n").rstrip().splitlines()
        return done.returncode, "".join(line.rstrip() + "\n" for line in lines)

    def succeed(self, name, command):
        code, output = self.type(name, command)
        check(f"exit code {code} on {name}:\n{output}", code == 0)
        return output

    def settled_status(self, name, command, shown):
        """Machines report their state a moment after it changes, so this waits for the state that the page shows.
        With --update it also accepts a state with the same first word that has lasted for five seconds."""
        output, since = "", time.monotonic()

        def is_settled():
            nonlocal output, since
            previous, (code, output) = output, self.type(name, command)
            if normalized(output) != normalized(previous):
                since = time.monotonic()
            is_new = UPDATE and output.startswith(shown.partition(":")[0]) and time.monotonic() - since > 5
            return code == 0 and (is_new or normalized(output) == normalized(shown))

        try:
            until("the status that the page shows", is_settled)
        except Failure as why:
            raise Failure(f"{why}\n{difference(shown, output)}") from None
        return output

    def await_answers(self):
        """Waits until the client's loop has received three more answers."""
        def count():
            return sum(line != NO_ANSWER for line in self.boxes["client"].read("exchange/loop").splitlines())

        before = count()
        until("the client receives answers", lambda: count() >= before + 3)

    def follow(self, step, shown):
        """Returns the output of the step."""
        client = self.boxes["client"]
        if step.command == tutorial.POWER_OFF:
            self.power_off("cm-1")
        elif step.command == tutorial.POWER_ON:
            self.power_on("cm-1")
        elif step.command == tutorial.INTERRUPT:
            self.await_answers()
            run(client, f"kill -TERM -{self.loop}")
            return client.read("exchange/loop")
        elif step.command.startswith("while "):
            client.write("exchange/loop", "")
            self.loop = int(self.succeed("client", f"setsid sh -c {shlex.quote(step.command)} </dev/null >>/exchange/loop 2>&1 & echo $!"))
            self.await_answers()
        elif step.command.startswith("export "):
            self.exports[step.machines[0]] += f"{step.command}; "
        elif "pg_stat_wal_receiver" in step.command:  # The page tells the reader to repeat this command.
            return until("the replica streams", lambda: "streaming" in (output := self.succeed(step.machines[0], step.command)) and output)
        elif step.command.startswith("clustd switchover"):  # A machine needs a moment to become eligible after a change.
            until("the machine is eligible", lambda: self.type(step.machines[0], f"{step.command} --dry-run")[0] == 0)
            return self.succeed(step.machines[0], step.command)
        elif step.command.startswith("clustd status"):
            return self.settled_status(step.machines[0], step.command, shown)
        else:
            return "".join(self.succeed(name, step.command) for name in step.machines)
        return ""


def difference(shown, output):
    return "".join(difflib.unified_diff(shown.splitlines(True), output.splitlines(True), "the page", "the real output"))


def follows(page, client):
    text, steps = tutorial.read(page)
    reader = Reader(client)
    outputs = []
    is_outdated = False
    for step in steps:
        shown = text[step.output] if step.output else ""
        try:
            output = reader.follow(step, shown)
            if step.output and comparable(step, output) != comparable(step, shown):
                check(f"the output differs; --update writes it into the page\n{difference(shown, output)}", UPDATE)
                is_outdated = True
        except Failure as why:
            raise Failure(f"{step.where}: {step.command}: {why}") from None
        if step.output:
            outputs.append((step.output, output))
    for name in tutorial.MACHINES:
        reader.power_off(name)
    if is_outdated:  # All outputs are replaced, so that the page shows one run.
        for place, output in reversed(outputs):
            text = text[:place.start] + output + text[place.stop:]
        with open(os.path.join(documented.TOP, page), "w", encoding="utf-8") as file:
            file.write(text)
        print(f"updated {page}")


def connects_the_client(client):
    hosts.append(client)
    for words in ("link add eth0 address 02:00:00:00:00:50 type bridge", "link set eth0 up", "addr add 10.0.0.50/24 dev eth0"):
        ip(client, words)
    for _ in tutorial.MACHINES:
        hosts.append(Sandbox(client.path("programs/clustd"), client.path("programs/stamp_service")))
        prepare(hosts[-1])


def web_tutorial(client):
    follows(tutorial.PAGES[0], client)


def postgresql_tutorial(client):
    follows(tutorial.PAGES[1], client)


if __name__ == "__main__":
    if not VERSION or not os.path.exists("/usr/sbin/nginx"):
        print("skipped: needs nginx and PostgreSQL")
        sys.exit(SKIP)
    if UPDATE:
        sys.argv.remove("--update")
    tempfile.tempdir = quiet_disk()
    sys.exit(three_hosts.play(__doc__, [connects_the_client, web_tutorial, postgresql_tutorial], tst_systemd_init.prepare))
