"""Types commands on hosts, classifies how they end, and writes the transcript."""

import contextlib
import dataclasses
import json
import os
import re
import tempfile
import time

import config_text
from history import Command, Outcome
from observer import now
from rig.hosts import CONFIG

# The codes of `--json` that mean that nothing was changed.
REFUSALS = ("refused", "no-master", "no-quorum", "busy", "forbidden", "usage", "config", "not-found")
CHANGING = ("init", "join", "leave", "purge", "apply", "cancel")


@dataclasses.dataclass(eq=False)
class Job:
    """Something that the administrator wants done. Its command is typed again until it is finished."""

    kind: str
    host: object
    line: str
    prepare: object = None  # Called before each attempt.
    cancels: object = None  # The unfinished job that this one takes back.
    attempts: int = 0
    outcome: Outcome = None  # Of the latest attempt.
    reply: dict = None

    def __str__(self):
        return re.sub(r"clustd2:\S+", "TOKEN", self.line)


class Transcript:
    def __init__(self, lab):
        self._lab = lab
        self._path = lab.directory / "transcript"

    def say(self, text):
        """The line also goes into each host's log, where it shows what the daemon was reacting to."""
        line = f"{now():6.1f} {time.strftime('%H:%M:%S', time.gmtime())}  {text}"
        print(line, flush=True)
        for path in [self._path, *(host.box.path("exchange/log") for host in self._lab.hosts)]:
            with open(path, "a", encoding="utf-8") as file:
                file.write(("" if path == self._path else "### ") + line + "\n")


class Attempt:
    """One run of a job's command."""

    def __init__(self, job, transcript):
        self.job, self._transcript = job, transcript
        self.is_interrupted = False
        job.attempts += 1
        transcript.say(f"{job.host}# {job}" + ("   (again)" if job.attempts > 1 else ""))
        self._boot, self._has_daemon = job.host.boots, not job.host.is_stopped
        self._output, self._errors = (tempfile.TemporaryFile("w+", errors="replace") for _ in range(2))
        self.begin = now()
        self._process = job.host.start(f"exec {job.line} --json", stdout=self._output, stderr=self._errors)

    def is_running(self):
        """What the command has started through ssh may outlive it."""
        return any(process.poll() is None for process in [self._process, *self.job.host.ssh_sessions])

    def interrupt(self, number):
        """Sends a signal, as the terminal does. Returns False if the command has ended already."""
        if self._process.poll() is not None:
            return False
        self.is_interrupted = True
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._process.pid, number)
        return True

    def was_cut_short(self):
        host = self.job.host
        return self.is_interrupted or self._process.returncode < 0 or not host.is_on or host.boots != self._boot

    def finish(self):
        """Sets the job's outcome, and returns the record for the history."""
        job, code = self.job, self._process.returncode
        with self._output, self._errors:
            self._output.seek(0)
            self._errors.seek(0)
            replies = [line for line in self._output if line.startswith("{") and line.endswith("}\n")]
            errors = self._errors.read()
        job.reply = json.loads(replies[-1]) if replies else {}
        job.outcome = self._classify(code, errors)
        notes = "".join(f"\n{'':19}| {line}" for line in errors.splitlines() if line.strip()) if code != 0 or job.kind in ("leave", "purge") else ""
        self._transcript.say(f"{job.host}: {job.kind} is {job.outcome.value} (exit {code}, {now() - self.begin:.1f} s){notes}")
        # A refused repetition may follow an attempt that has changed something.
        outcome = Outcome.UNFINISHED if job.attempts > 1 and job.outcome is Outcome.REFUSED else job.outcome
        return Command(str(job.host), str(job), self.begin, now(), outcome, job.kind in CHANGING)

    def _classify(self, code, errors):
        host = self.job.host
        if code == 0:
            return Outcome.DONE
        if self.was_cut_short():
            return Outcome.UNFINISHED
        if self.job.reply.get("code") in REFUSALS or re.search("nothing was (changed|written)", errors):
            return Outcome.REFUSED
        if code == 4 and not self._has_daemon:
            return Outcome.REFUSED
        # A join that has not reached the cluster cannot be finished once the inviting daemon has forgotten the token.
        if self.job.kind == "join" and code in (4, 5) and host.address not in config_text.entries(host.read(CONFIG)):
            return Outcome.REFUSED
        return Outcome.UNFINISHED
