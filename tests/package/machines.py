"""Clean machines: a minimal Debian each, with a systemd, a disk and a network card of its own (see
tests/rig/sandbox, which also keeps them away from the host)."""

import os
import shutil

from rig.checks import check, run
from rig.sandbox import Sandbox


def needs_of(package):
    """Names of the packages that a .deb depends on; the first where there is a choice."""
    fields = run("dpkg-deb", "--showformat=${Pre-Depends}, ${Depends}", "--show", package)
    return sorted({entry.split()[0] for entry in fields.split(",") if entry.strip()})


class Machine(Sandbox):
    """One of them. Its programs and files for it lie in `folder`, as for every sandbox."""

    packages = "clustd_*.deb"
    program = "/usr/bin/clustd"
    settles_within = 60  # Seconds

    @staticmethod
    def needs(package):
        return needs_of(package)

    def __init__(self, name, base, network):
        self.name = name
        super().__init__()
        os.symlink(base, self.path("base"))
        self.write("network", network)

    def start(self):
        super().start()
        self.enter("hostname", self.name)

    def add(self, file, name):
        shutil.copy(file, self.path(f"programs/{name}"))

    def install(self, file, expected=0):
        """As an administrator would; the packages that it needs are there. @return what it said"""
        self.add(file, "clustd.deb")
        done = self.enter("env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "install", "-y", "--no-install-recommends",
            "/programs/clustd.deb", timeout=300)
        check(f"{self.name}: apt-get install ended with {done.returncode}: {done.stdout}{done.stderr}",
            done.returncode == expected)
        return done.stdout + done.stderr

    def upgrade(self, file):
        """What listens is the new program afterwards."""
        said = self.install(file)
        ours = self.enter("sh", "-c", "for p in /proc/[0-9]*; do [ \"$(cat $p/comm)\" = clustd ] && readlink $p/exe; done").stdout.split("\n")
        check(f"{self.name}: {ours} runs: {said}", self.show("ActiveState") == "active" and set(ours) == {self.program, ""})

    def put(self, path, text):
        """A file on its disk, for root alone."""
        self.write("programs/put", text)
        done = self.enter("install", "-D", "-m", "600", "/programs/put", path)
        check(f"{self.name}: {path}: {done.stderr}", done.returncode == 0)

    def clustd(self, *words):
        return self.enter("clustd", *words)

    def done(self, *words):
        """What a command of clustd that must succeed has printed."""
        done = self.clustd(*words)
        check(f"{self.name}: clustd {' '.join(words)}: {done.stdout}{done.stderr}", done.returncode == 0)
        return done.stdout
