"""A real systemd in namespaces that cannot write to this host. The script `sandbox` describes its directory and its isolation."""

import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time

from . import ROOT, steps
from .checks import Failure, check, until
from .processes import children, remove_cgroup_tree
from .units import CONFIG, DROP_IN, NO_EARLY_UNITS, UNIT

ROOT_SHELL = ["env", "-i", "--default-signal=INT,HUP", "-C", "/root", "HOME=/root", "TERM=dumb", "PATH=/programs:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "sh"]


def skip_without_sandboxes() -> None:
    probe = "test -x /lib/systemd/systemd && unshare --mount --pid --fork --uts --ipc --net --cgroup true && findmnt -t cgroup2 -O rw"
    steps.skip_unless(os.geteuid() == 0 and subprocess.run(probe, shell=True, capture_output=True, check=False).returncode == 0,
                      "root, systemd, namespaces and a writable cgroup2 tree")


class Sandbox:
    """A running systemd and its folder. Everything is gone after close()."""

    def __init__(self, program=None, service=None, folder=None, copy=shutil.copy):
        """With `program`, the sandbox has clustd's unit and the configuration CONFIG. `service` is the tests' stamp_service."""
        self.folder = str(folder or tempfile.mkdtemp(prefix="clustd-systemd-"))
        self.process, self.init = None, 0
        self.booted_states = ["running", "degraded"]
        self._lives, self._stamps_offset = {}, 0
        for name in ("units", "programs", "exchange"):
            os.makedirs(self.path(name))
        if program:
            self.write("units/clustd.service", UNIT.read_text().replace("/usr/bin/clustd", "/programs/clustd"))
            self.write("units/clustd.service.d/test.conf", DROP_IN + "Environment=CLUSTD_CONFIG=/programs/clustd.yml\nReadWritePaths=/exchange\n")
            self.write("units/clustd-test.target", NO_EARLY_UNITS + "AllowIsolate=yes\n")
            self.write("programs/clustd.yml", CONFIG, 0o600)
            copy(program, self.path("programs/clustd"))
        if service:
            shutil.copy(service, self.path("programs/stamp_service"))

    def remove_config(self):
        """Leaves clustd as its package does, ready for `init` or `join`. Call it before start()."""
        self.write("units/clustd.service.d/test.conf", DROP_IN)
        os.remove(self.path("programs/clustd.yml"))

    def path(self, name):
        return os.path.join(self.folder, name)

    def write(self, name, text, mode=None):
        file = pathlib.Path(self.path(name))
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")
        if mode:
            file.chmod(mode)

    def read(self, name):
        try:
            with open(self.path(name), encoding="utf-8", errors="replace") as file:
                return file.read()
        except FileNotFoundError:
            return ""

    def start(self, before_systemd=lambda: None):
        self.log = open(self.path("log"), "wb")
        self.process = subprocess.Popen([ROOT / "tests/rig/sandbox", self.folder],
            stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log, start_new_session=True)
        probe = until("a proof that the sandbox is closed", self.probe)
        for place in ("/", "/tmp", self.path("base"), self.path("base/tmp")):
            check(f"a file of the sandbox is seen outside, in {place}: refused",
                not os.path.exists(os.path.join(place, probe)))
        self.init = until("process 1 of the sandbox", lambda: children(self.process.pid))[0]
        before_systemd()
        self.write("exchange/go", "")
        until("systemd answers", lambda: self.systemctl("is-system-running").stdout.strip() in self.booted_states)

    def probe(self):
        if self.process.poll() is not None:
            raise Failure("the sandbox ended: " + self.read("log").strip())
        return self.read("exchange/probe").strip()

    def nsenter(self) -> list[str]:
        return ["nsenter", "--target", str(self.init), "--mount", "--pid", "--uts", "--ipc", "--net", "--cgroup", "--root", "--wd=/"]

    def enter(self, *command, timeout=60):
        return subprocess.run([*self.nsenter(), *command], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=timeout, check=False)

    def systemctl(self, *arguments, timeout=60):
        return self.enter("systemctl", "--no-pager", *arguments, timeout=timeout)

    def show(self, key):
        return self.systemctl("show", "-P", key, "clustd.service").stdout.strip()

    def members(self):
        """Processes of the unit, by the numbers that the sandbox knows: {pid: name}."""
        group = self.show("ControlGroup")
        if not group:
            return {}
        found = self.enter("sh", "-c", f"for f in $(find /sys/fs/cgroup{group} -name cgroup.procs); do "
            "for p in $(cat $f); do echo $p $(cat /proc/$p/comm); done; done")
        return {int(line.split()[0]): line.split()[1] for line in found.stdout.splitlines()
            if len(line.split()) == 2}

    def kill(self, number, pids):
        """To processes of the sandbox only: by numbers of its own namespace."""
        self.enter("sh", "-c", f"kill -{int(number)} {' '.join(map(str, pids))}")

    def stamps(self):
        """{pid: (first, last)} of the service's lives, boot clock in ns."""
        lives, offset = self._lives, self._stamps_offset
        try:
            with open(self.path("exchange/stamps"), "rb") as file:
                file.seek(offset)  # The file grows by 200 lines a second.
                added = file.read().rpartition(b"\n")[0]
        except FileNotFoundError:
            return {}
        self._stamps_offset = offset + len(added)
        for line in added.splitlines():
            words = line.split()
            if len(words) == 3 and words[2].isdigit():
                pid, stamp = int(words[0]), int(words[2])
                first, last = lives.get(pid, (stamp, stamp))
                lives[pid] = (min(first, stamp), max(last, stamp))
        return dict(lives)

    def serving(self):
        """The life that stamps now, or nothing."""
        now = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        return next((pid for pid, (_, last) in self.stamps().items() if now - last < 200e6), None)

    def begin(self):
        """Afresh, until another life stamps: the last stamps of the one before are still fresh."""
        self.systemctl("stop", "clustd.service")
        before = self.stamps().keys()
        started = self.systemctl("start", "clustd.service")
        check(f"start failed: {started.stderr}", started.returncode == 0)
        until("the service runs", lambda: self.serving() not in (None, *before))

    def power_off(self):
        if self.init:
            os.kill(self.init, signal.SIGKILL)  # process 1: the whole namespace goes with it
        if self.process and self.process.poll() is None:
            try:
                self.process.wait(10)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait(10)
        group = self.read("exchange/cgroup").strip()
        if "clustd-systemd-" in group and os.path.isdir(group):
            remove_cgroup_tree(group)
        self.init = 0
        for name in ("probe", "go", "cgroup"):
            pathlib.Path(self.path(f"exchange/{name}")).unlink(missing_ok=True)

    def close(self):
        self.power_off()
        shutil.rmtree(self.folder, ignore_errors=True)
