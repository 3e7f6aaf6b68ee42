"""Hosts of a Lab that boot a complete Debian, with unmodified units, journald and systemd-tmpfiles."""

import contextlib
import os
import pathlib
import shutil
import tempfile
import threading
import uuid

from . import ROOT, debian, steps
from .checks import check, run
from .hosts import Host
from .sandbox import skip_without_sandboxes

PACKAGES = ["python3-minimal"]  # For the stand-in of ssh.
FILES = {
    "resources/systemd/clustd.service": "usr/lib/systemd/system/clustd.service",
    "resources/systemd/clustd-host.service": "usr/lib/systemd/system/clustd-host.service",
    "resources/systemd/clustd-update.service": "usr/lib/systemd/system/clustd-update.service",
    "resources/systemd/vip.conf": "usr/lib/systemd/system/clustd.service.d/vip.conf",
    "resources/systemd/clustd.sysusers": "usr/lib/sysusers.d/clustd.conf",
}


def install_clustd(program, root):
    """Installs the program, its unit and its user in the root, as the package would."""
    run("install", program, root / "usr/bin/clustd")
    debian.add_libraries(program, root)
    for source, target in FILES.items():
        run("install", "-D", "-m", "644", ROOT / source, root / target)
    run("install", "-d", root / "etc/clustd")
    run("systemd-sysusers", f"--root={root}")


@contextlib.contextmanager
def temporary_root(program, packages):
    """Yields a root with clustd and the packages, whose parent directory can hold a Lab. Skips the test where that is impossible."""
    skip_without_sandboxes()
    steps.skip_unless(debian.host_release() and shutil.which("mmdebstrap"), "Debian and mmdebstrap")
    steps.exit_on_signals()
    os.umask(0o022)
    with tempfile.TemporaryDirectory(prefix="clustd-lab-") as directory:
        root = pathlib.Path(directory) / "root"
        debian.unpack_base(debian.host_release(), packages, root)
        install_clustd(program, root)
        yield root


class DebianHost(Host):
    """A host whose disk is a layer above `root`. read() sees only the files that the host has changed."""

    def __init__(self, root, *arguments):
        super().__init__(*arguments)
        shutil.rmtree(self.box.path("units"))
        os.mkdir(self.box.path("units"))
        os.remove(self.box.path("programs/clustd"))
        os.symlink(root, self.box.path("base"))
        self.disk = pathlib.Path(self.box.path("disk/upper"))
        self.box.write("disk/upper/etc/hostname", f"{self.name}\n")
        self.box.write("disk/upper/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {self.name}\n")
        self.box.write("disk/upper/etc/resolv.conf", "")
        self._allows_nonlocal_bind = False

    def boot(self):
        self.box.start(self._connect)
        self.boots += 1

    def _connect(self):
        self.lab.switches[self.is_cut_off].connect(self.port, f"/proc/{self.box.init}/ns/net", self.address)
        self.is_on = True
        if self._allows_nonlocal_bind:
            self.allow_nonlocal_bind()

    def allow_nonlocal_bind(self):
        """Sets this sysctl of the host's own network namespace, now and at each boot. A sandbox runs no systemd-sysctl."""
        self._allows_nonlocal_bind = True
        run("nsenter", "--target", self.box.init, "--net", "tee", "/proc/sys/net/ipv4/ip_nonlocal_bind", text="1")

    def journal(self, lines):
        return self.box.enter("journalctl", "--no-pager", "--no-hostname", "--output=short-precise", f"--lines={lines}").stdout if self.is_on else ""


class RebootingHost(DebianHost):
    """Boots again, with a new boot id, after its systemd has shut down."""

    returns = True

    def boot(self):
        pathlib.Path(self.box.path("programs/ssh")).unlink(missing_ok=True)
        self.box.booted_states.append("starting")
        super().boot()
        network = os.open(f"/proc/{self.box.init}/ns/net", os.O_RDONLY)  # This keeps the port until it is deleted.
        threading.Thread(target=self._await_shutdown, args=[network], daemon=True).start()

    def _connect(self):
        self.box.write("exchange/boot_id", f"{uuid.uuid4()}\n")
        check("no boot id", self.box.enter("mount", "--bind", "/exchange/boot_id", "/proc/sys/kernel/random/boot_id").returncode == 0)
        super()._connect()

    def _await_shutdown(self, network):
        self.box.process.wait()
        if self.is_on:
            self.is_on, self.box.init = False, 0
            self.box.power_off()
            run("ip", "link", "delete", self.port)
            if self.returns:
                self.boot()
        os.close(network)
