"""Three clean machines as one cluster, and the judge of the service that it runs. The service stamps the time while it lives."""

import concurrent.futures
import glob
import os
import pathlib
import re
import shutil
import tempfile
import time

from machines import Machine
from rig import network, steps
from rig.checks import Failure, check, run, until
from rig.debian import unpack_base

HERE = os.path.dirname(os.path.abspath(__file__))
COUNT = 3
CONFIG = "/etc/clustd/config.yml"
# What docs/SYSTEMD.md says of drivers that write elsewhere.
DROP_IN = "[Service]\nReadWritePaths=/exchange\n"
DRIVERS = """\
drivers:
  - {name: stamp, type: exec, run: /programs/stamp_service /exchange/stamps}
"""
FRESH_MS = 200


def repacked(package, version, folder, files=()):
    """The same package under another version. @param files (path in the package, file to put there)"""
    root = os.path.join(folder, "repacked")
    run("dpkg-deb", "-R", package, root)
    for place, file in files:
        # Debian 12 has its units in /lib, later ones in /usr/lib.
        shutil.copy(file, os.path.join(root, place if os.path.exists(os.path.join(root, place)) else f"usr/{place}"))
    control = os.path.join(root, "DEBIAN/control")
    with open(control, encoding="utf-8") as file:
        text = file.read()
    with open(control, "w", encoding="utf-8") as file:
        file.write(re.sub(r"^Version: .*$", f"Version: {version}", text, flags=re.M))
    target = os.path.join(folder, f"clustd_{version}.deb")
    run("dpkg-deb", "--root-owner-group", "-Zgzip", "-z1", "-b", root, target)
    shutil.rmtree(root)
    return target


def config_of(cluster, machine, secret, drivers=DRIVERS, keys=""):
    """Every release reads this: the file of one machine, which lists the others. @param keys more of `cluster:`, then others"""
    uris = {other: f"ws://{network.Network.address(i)}:3001" for i, other in enumerate(cluster.machines)}
    return f"""\
server: {{remote_address: "{uris.pop(machine)}"}}
cluster:
  id: {machine.name}
  secret: {secret}
  machines: {list(uris.values())}
{keys}state_dir: /var/lib/clustd
{drivers}"""


def all_at_once(machines, work):
    """Runs work(machine) for each beside the others; the first failure counts."""
    with concurrent.futures.ThreadPoolExecutor(len(machines)) as pool:
        list(pool.map(work, machines))


class PackagedCluster:
    def __init__(self, machines, package, folder):
        self.machines = machines
        self.package = package
        self.folder = folder
        self.rows = []
        self.config = ""  # The same file on all machines

    def lives(self):
        """[(first, last, machine)] of every run of the service, by their beginning, boot clock in ns."""
        return sorted(((first, last, machine) for machine in self.machines for first, last in machine.stamps().values()),
            key=lambda life: life[:2])

    def master(self):
        """Where the service runs now, or nothing."""
        now = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        return next((machine for _, last, machine in self.lives() if now - last < FRESH_MS * 1e6), None)

    def settled(self):
        """Waits until one more machine may fail, as anyone does before the next piece of work. @return the master"""
        until("the cluster is healthy", lambda: any(m.clustd("status").stdout.startswith("OK") for m in self.machines),
            max(machine.settles_within for machine in self.machines))
        return until("the service runs", self.master)

    def moves(self, what, work):
        """Does work(master) and waits until another machine serves; notes how long none did. @return the previous master"""
        old = self.settled()
        before = len(self.lives())
        work(old)
        new = until(f"{what}: another machine takes over", lambda: self.master() not in (None, old) and self.master())
        lives = self.lives()
        gap = (lives[before][0] - lives[before - 1][1]) / 1e6
        self.rows.append((what, f"{gap:.0f} ms", f"{old.name} -> {new.name}"))
        return old

    def stays(self, what, work):
        """Does work(master), of which the service must not notice anything."""
        master = self.settled()
        before = len(self.lives())
        work(master)
        check(f"{what}: the service was interrupted", self.settled() is master and len(self.lives()) == before)
        self.rows.append((what, "none", f"{master.name} goes on"))

    def upgrade(self, package):
        """Machine by machine, and no service notices."""
        for machine in self.machines:
            self.stays(f"upgrade of {machine.name}", lambda _, machine=machine: machine.upgrade(package))

    def judge(self):
        lives = self.lives()
        for (_, last, one), (first, _, other) in zip(lives, lives[1:]):
            check(f"the service ran on {one.name} and {other.name} at once, for {(last - first) / 1e6:.1f} ms", last < first)
        return len(lives)


def package_parser(doc, story):
    made = steps.parser(doc, story)
    made.add_argument("--packages", required=True, help="directory with the packages")
    made.add_argument("--release", default="bookworm", help="the release of Debian that the machines run (default: %(default)s)")
    return made


def tell(story, options, cluster):
    """@return the exit code"""
    if steps.run(story, options, cluster, cluster.judge):
        for machine in cluster.machines:
            if machine.init:
                print(f"---- {machine.name}\n" + machine.enter("journalctl", "-u", "clustd", "-n", "40", "--no-pager").stdout)
        return 1
    widths = [max(map(len, column)) for column in zip(*cluster.rows)]
    print()
    for row in cluster.rows:
        print("  ".join(cell.ljust(width) for cell, width in zip(row, widths)).rstrip())
    print(f"\nthe service ran {cluster.judge()} times, never twice at once")
    return 0


def play(story, options, prepare=None, keeps_disks=False, last=None, kind=Machine, count=COUNT):
    """The steps of a story, one after the other, on three new machines. @param options from package_parser()
    @param prepare changes the root below all machines, once @param keeps_disks over a reboot
    @param last makes the third machine, of the package and the network @param kind how they are installed
    @param count of machines, if not three
    @return the exit code"""
    steps.skip_unless(os.geteuid() == 0, "root")
    for tool in ("mmdebstrap", "unshare", "nsenter", "ip", "g++"):
        steps.skip_unless(shutil.which(tool), tool)
    steps.skip_unless("\toverlay\n" in pathlib.Path("/proc/filesystems").read_text(), "overlayfs")
    package, = glob.glob(os.path.join(options.packages, kind.packages))
    steps.exit_on_signals()
    folder = tempfile.mkdtemp(prefix="clustd-package-")
    count -= 1 if last else 0
    cables = network.Network(count)
    machines = []
    try:
        unpack_base(options.release, kind.needs(package), os.path.join(folder, "base"))
        if prepare:
            prepare(os.path.join(folder, "base"))
        # Static, since the C library there may be an older one.
        run("g++", "-O2", "-pthread", "-static", "-o", os.path.join(folder, "stamp_service"), os.path.join(HERE, "../support/stamp_service.cpp"))
        cables.create()
        for i in range(count):
            machines.append(kind(f"cm-{i + 1}", os.path.join(folder, "base"), cables.name(i)))
            if keeps_disks:
                os.mkdir(machines[i].path("disk"))
        if last:
            machines.append(last(package, cables))
        all_at_once(machines, lambda machine: machine.start())
        for machine in machines:
            machine.add(os.path.join(folder, "stamp_service"), "stamp_service")
        return tell(story, options, PackagedCluster(machines, package, folder))
    except Failure as why:
        print(f"FAILED: {why}")
        return 1
    finally:
        for machine in machines:
            machine.close()
        cables.remove()
        shutil.rmtree(folder, ignore_errors=True)
