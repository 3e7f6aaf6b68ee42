#!/usr/bin/env python3
"""Do the tutorials work as written, and do they show what the programs print? The test follows each page (see tutorial.py)
on three machines with systemd and a client, all in namespaces of their own (see tests/rig/sandbox).

    tst_tutorials.py --program build/dev/bin/clustd [--update]

With --update, the test writes the real output into each page that is out of date, instead of failing.

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, no nginx, no PostgreSQL).
"""

import difflib
import itertools
import os
import re
import shlex
import sys
import time

import documented
import tutorial
from rig import hosts, steps
from rig.checks import Failure, check, until
from rig.hosts import VERSION
from rig.three_hosts import run

UPDATE = "--update" in sys.argv
TOKEN = re.compile(r"clustd2:clustd:joiner:\S+")
SHORT_TOKEN = "clustd2:clustd:joiner:..."
PASSWORD = "change-me"
NO_ANSWER = "no answer"
# The machines share /usr with this host, so the test only does the rest of what each package does.
INSTALLATIONS = {
    "apt install nginx dbus": "mkdir -p /var/www/html /var/log/nginx /var/lib/nginx && systemctl enable --now nginx",
    "apt install postgresql": f"pg_createcluster --start-conf=auto {VERSION} main -- --no-sync && systemctl daemon-reload && systemctl start postgresql@{VERSION}-main",
}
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


class Reader:
    """Follows one tutorial on new machines."""

    def __init__(self, lab):
        self.hosts = {name: lab.add_host(name, f"10.0.0.{name[-1]}") for name in tutorial.MACHINES}
        self.boxes = {host.name: host.box for host in lab.hosts}
        self.exports = dict.fromkeys(self.boxes, "")
        self.tokens = []
        self.loop = None
        for host in self.hosts.values():
            host.boot()
            host.install("nginx.service", "/etc/nginx")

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
            self.hosts["cm-1"].power_off()
        elif step.command == tutorial.POWER_ON:
            self.hosts["cm-1"].boot()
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


def follows(page, lab):
    text, page_steps = tutorial.read(page)
    reader = Reader(lab)
    outputs = []
    is_outdated = False
    for step in page_steps:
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
    for host in reader.hosts.values():
        lab.remove_host(host)
    if is_outdated:  # All outputs are replaced, so that the page shows one run.
        for place, output in reversed(outputs):
            text = text[:place.start] + output + text[place.stop:]
        with open(os.path.join(documented.TOP, page), "w", encoding="utf-8") as file:
            file.write(text)
        print(f"updated {page}")


def connects_the_client(lab):
    lab.add_host("client", "10.0.0.50").boot()


def web_tutorial(lab):
    follows(tutorial.PAGES[0], lab)


def postgresql_tutorial(lab):
    follows(tutorial.PAGES[1], lab)


if __name__ == "__main__":
    story = [connects_the_client, web_tutorial, postgresql_tutorial]
    parser = steps.parser(__doc__, story)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--service", help="ignored; the other tests of the manual take it")
    parser.add_argument("--update", action="store_true")
    options = parser.parse_args()
    steps.skip_unless(VERSION and os.path.exists("/usr/sbin/nginx"), "nginx and PostgreSQL")
    sys.exit(hosts.play(story, options))
