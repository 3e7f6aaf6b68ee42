"""Types the commands of a tutorial, and compares their output with the page."""

import difflib
import itertools
import os
import re
import shlex
import time

import documented
import tutorial
from rig.checks import Failure, check, until
from rig.hosts import VERSION
from rig.three_hosts import run

TOKEN = re.compile(r"clustd2:[\w.-]+:joiner:\S+")
PASSWORD = "change-me"
NO_ANSWER = "no answer"
# What differs from run to run. Either cm-2 or cm-3 may succeed cm-1.
VARYING = (
    (r"/sync/backup-\S+", "/sync/BACKUP"),
    (r"(\d{4}-\d\d-\d\d )?\d\d:\d\d:\d\d(\.\d+)?Z?", "TIME"),
    (r"\b\d+(\.\d+)? ?(ms|s|min)\b", "DURATION"),
    (r"\b\d+ MB behind", "N MB behind"),
    (r"\bterm \d+", "term N"),
    (r"(?<=cm-\d\|)\d+", "TOKEN"),
    (r"(?<=  )\d+(?=  )", "N"),
    (r"\b(cm-|10\.0\.0\.)[23]\b", r"\1N"),
    (r" \(this\)", ""),
    (r"; \d+ alarms?\b", ""),  # A timer may have been due during a failover. A full status still lists each alarm.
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
    """Follows one tutorial on the lab's running hosts. `substitutes` replaces the commands that cannot run there."""

    def __init__(self, lab, substitutes, is_updating):
        self.substitutes, self.is_updating = substitutes, is_updating
        self.hosts = {host.name: host for host in lab.hosts}
        self.boxes = {host.name: host.box for host in lab.hosts}
        self.exports = dict.fromkeys(self.boxes, "")
        self.tokens = []
        self.loop = None

    def type(self, name, command):
        """Returns the exit code and the output, with join tokens shortened."""
        line = self.substitutes.get(command) or re.sub(r"\b15/main\b", f"{VERSION}/main", command)
        if shown := TOKEN.search(line):
            check("clustd init printed too few join commands", self.tokens)
            line = line.replace(shown[0], self.tokens.pop(0))
        if command.startswith(("clustd init", "clustd join")):  # They ask for confirmation only on a terminal.
            line = f"echo | script --echo never -qec {shlex.quote(line)} /dev/null"
        elif command.startswith("clustd status"):  # Its output is shorter on a terminal.
            line = f"TERM=xterm NO_COLOR=1 script -qec {shlex.quote(line)} /dev/null </dev/null"
        else:  # Without a terminal, the PostgreSQL programs read the password from their input.
            line = f"printf '%s\\n' {PASSWORD} {PASSWORD} | setsid --wait sh -ec {shlex.quote(line)}"
        done = run(self.boxes[name], f"{self.exports[name]}{line} 2>&1", timeout=120)
        self.tokens += TOKEN.findall(done.stdout)
        lines = TOKEN.sub(lambda token: token[0].partition(":joiner:")[0] + ":joiner:...", done.stdout).replace("[Y/n]: ", "[Y/n]:\n").rstrip().splitlines()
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
            is_new = self.is_updating and output.startswith(shown.partition(":")[0]) and time.monotonic() - since > 5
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
        elif step.command.startswith("clustd status") or step.command.endswith('"TABLE progress"'):
            return self.settled_status(step.machines[0], step.command, shown)
        else:
            return "".join(self.succeed(name, step.command) for name in step.machines)
        return ""


class RebootReader(Reader):
    """For hosts that already have the page's packages, and that return after the reboots which the page begins."""

    def type(self, name, command):
        host = self.hosts[name]
        boots = host.boots
        if command.startswith("apt install "):
            command = f"dpkg --status {command.removeprefix('apt install ')} >/dev/null"
        result = super().type(name, command)
        if command.endswith("--reboot"):
            until(f"{name} has rebooted", lambda: host.boots > boots and host.is_on, 900)
        return result


def difference(shown, output):
    return "".join(difflib.unified_diff(shown.splitlines(True), output.splitlines(True), "the page", "the real output"))


def follow_page(page, reader):
    text, page_steps = tutorial.read(page)
    outputs = []
    is_outdated = False
    for step in page_steps:
        shown = text[step.output] if step.output else ""
        try:
            output = reader.follow(step, shown)
            if step.output and comparable(step, output) != comparable(step, shown):
                check(f"the output differs; --update writes it into the page\n{difference(shown, output)}", reader.is_updating)
                is_outdated = True
        except Failure as why:
            raise Failure(f"{step.where}: {step.command}: {why}") from None
        if step.output:
            outputs.append((step.output, output))
    if is_outdated:  # All outputs are replaced, so that the page shows one run.
        for place, output in reversed(outputs):
            text = text[:place.start] + output + text[place.stop:]
        with open(os.path.join(documented.TOP, page), "w", encoding="utf-8") as file:
            file.write(text)
        print(f"updated {page}")
