"""Clean machines: a minimal Debian each, with a systemd, a disk and a network card of its own (see
tests/systemd/sandbox, which also keeps them away from the host)."""

import hashlib
import os
import shutil
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "systemd"), os.path.join(HERE, "..", "chaos")]
import tst_systemd as lab  # noqa: E402

ALWAYS = ["systemd", "dbus", "iproute2"]


def run(*words, timeout=600, **more):
    done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=timeout, check=False, **more)
    lab.check(f"{' '.join(words)}: {done.stderr.strip()[-2000:]}", done.returncode == 0)
    return done.stdout


def needs_of(package):
    """Names of the packages that a .deb depends on; the first where there is a choice."""
    fields = run("dpkg-deb", "--showformat=${Pre-Depends}, ${Depends}", "--show", package)
    return sorted({entry.split()[0] for entry in fields.split(",") if entry.strip()})


def unpack_base(release, needs, folder):
    """The root below all machines: Debian, and what the package needs, but not the package. Made once and kept in build/."""
    include = ",".join(ALWAYS + needs)
    archive = os.path.join(HERE, "../../build", f"{release}-{hashlib.sha256(include.encode()).hexdigest()[:12]}.tar")
    if not os.path.exists(archive):
        print(f"making a Debian {release} with {include}", flush=True)
        run("mmdebstrap", "--variant=minbase", "--mode=root", f"--include={include}", release, archive + ".new.tar",
            timeout=1800)
        os.rename(archive + ".new.tar", archive)
    os.mkdir(folder)
    run("tar", "-C", folder, "--numeric-owner", "--exclude=./dev/*", "-xf", archive)


class Machine(lab.Sandbox):
    """One of them. Its programs and files for it lie in `folder`, as for every sandbox."""

    packages = "clustd_*.deb"
    program = "/usr/bin/clustd"
    settles_within = 60  # Seconds

    @staticmethod
    def needs(package):
        return needs_of(package)

    def __init__(self, name, base, network):
        self.name = name
        self.folder = tempfile.mkdtemp(prefix="clustd-package-")
        self.process = None
        self.init = 0
        self.lives = {}
        self.stamps_read = 0  # Bytes
        for part in ("units", "programs", "exchange"):
            os.mkdir(self.path(part))
        os.symlink(base, self.path("base"))
        self.write("network", network)

    def start(self):
        super().start()
        self.enter("hostname", self.name)

    def stamps(self):
        """As in a sandbox, reading on from where it stopped: the file grows by 200 lines a second."""
        try:
            with open(self.path("exchange/stamps"), "rb") as file:
                file.seek(self.stamps_read)
                lines = file.read().split(b"\n")[:-1]
        except FileNotFoundError:
            return self.lives
        for line in lines:
            self.stamps_read += len(line) + 1
            pid, _, stamp = map(int, line.split())
            first, last = self.lives.get(pid, (stamp, stamp))
            self.lives[pid] = (min(first, stamp), max(last, stamp))
        return self.lives

    def add(self, file, name):
        shutil.copy(file, self.path(f"programs/{name}"))

    def kill(self, number, pids):
        """A minimal Debian has no program for that."""
        self.enter("sh", "-c", f"kill -{int(number)} {' '.join(map(str, pids))}")

    def install(self, file, expected=0):
        """As an administrator would; the packages that it needs are there. @return what it said"""
        self.add(file, "clustd.deb")
        done = self.enter("env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "install", "-y", "--no-install-recommends",
            "/programs/clustd.deb", timeout=300)
        lab.check(f"{self.name}: apt-get install ended with {done.returncode}: {done.stdout}{done.stderr}",
            done.returncode == expected)
        return done.stdout + done.stderr

    def upgrade(self, file):
        """What listens is the new program afterwards."""
        said = self.install(file)
        ours = self.enter("sh", "-c", "for p in /proc/[0-9]*; do [ \"$(cat $p/comm)\" = clustd ] && readlink $p/exe; done").stdout.split("\n")
        lab.check(f"{self.name}: {ours} runs: {said}", self.show("ActiveState") == "active" and set(ours) == {self.program, ""})

    def put(self, path, text):
        """A file on its disk, for root alone."""
        self.write("programs/put", text)
        done = self.enter("install", "-D", "-m", "600", "/programs/put", path)
        lab.check(f"{self.name}: {path}: {done.stderr}", done.returncode == 0)

    def clustd(self, *words):
        return self.enter("clustd", *words)

    def done(self, *words):
        """What a command of clustd that must succeed has printed."""
        done = self.clustd(*words)
        lab.check(f"{self.name}: clustd {' '.join(words)}: {done.stdout}{done.stderr}", done.returncode == 0)
        return done.stdout
