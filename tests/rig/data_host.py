"""Debian hosts with MariaDB, GlusterFS and WordPress, whose disks lose unflushed writes in a power cut."""

import contextlib
import fcntl
import functools
import os
import pathlib
import shutil
import stat
import struct
import tempfile
from collections.abc import Iterator

from . import debian, debian_host, steps
from .checks import run
from .hosts import Lab
from .sandbox import skip_without_sandboxes

PACKAGES = """apache2 ca-certificates certbot curl e2fsprogs galera-arbitrator-4 glusterfs-server keepalived libapache2-mod-php mariadb-backup mariadb-server
    nftables pebble procps python3 ssl-cert wordpress wordpress-theme-twentytwentythree xfsprogs""".split()
FS_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2
# systemd does neither of these in a container.
EARLY_MOUNTS = """[Unit]
DefaultDependencies=no
Before=local-fs.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=mount --make-rshared /
ExecStart=mount --all
[Install]
WantedBy=sysinit.target
"""


class DataHost(debian_host.DebianHost):
    """The root's upper layer is ext4, and /dev/vdb is blank. Both are in memory. Run `sync` after a set-up that must survive."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        images = self.box.path("vda"), self.box.path("vdb")
        run("truncate", "--size=2G", *images)
        run("mkfs.ext4", "-q", "-d", self.box.path("disk"), images[0])
        self._loops = [open(run("losetup", "--find", "--show", image).strip(), "rb") for image in images]
        run("losetup", "--detach", *(loop.name for loop in self._loops))  # This takes effect when the last user is gone.
        self._mount_root()

    def _mount_root(self):
        run("mount", "-o", "discard,noinit_itable", self._loops[0].name, self.box.path("disk"))

    def _connect(self):
        os.mknod(f"/proc/{self.box.init}/root/dev/fuse", stat.S_IFCHR | 0o600, os.makedev(10, 229))
        os.mknod(f"/proc/{self.box.init}/root/dev/vdb", stat.S_IFBLK | 0o600, os.stat(self._loops[1].name).st_rdev)
        super()._connect()

    def boot(self):
        if self.boots:
            self.box.booted_states = ["starting", "running", "degraded"]  # MariaDB may wait for the other machines.
            run("umount", self.box.path("disk"))
            self._mount_root()
        super().boot()

    def stop_disks(self):
        """Discards what is not flushed, and only ever on this host's own loop devices."""
        for loop, path in zip(self._loops, (self.box.path("disk"), f"/proc/{self.box.init}/root/srv/brick")):
            with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
                directory = os.open(path, os.O_RDONLY)
                stack.callback(os.close, directory)
                if os.fstat(directory).st_dev == os.fstat(loop.fileno()).st_rdev:
                    fcntl.ioctl(directory, FS_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))

    def power_off(self):
        if self.is_on:
            self.lab.switches[self.is_cut_off].detach(self.port)
            self.stop_disks()
        super().power_off()

    def shut_down(self):
        """Stops the units in order, as `systemctl poweroff` does, and keeps all writes."""
        with open(f"/proc/{self.box.init}/ns/net", "rb"):
            self.box.systemctl("--no-block", "exit")
            self.box.process.wait(180)
            run("ip", "link", "delete", self.port)
        self.box.init, self.is_on = 0, False
        self.power_off()

    def remove(self):
        self.power_off()
        run("umount", "--lazy", self.box.path("disk"))
        for loop in self._loops:
            loop.close()
        super().remove()


@contextlib.contextmanager
def data_lab(program: str) -> Iterator[Lab]:
    """Yields a Lab of such hosts. Their servers are disabled, because each test needs only some."""
    skip_without_sandboxes()
    steps.skip_unless(debian.host_release() and shutil.which("mmdebstrap") and os.path.exists("/dev/fuse"), "Debian, mmdebstrap and FUSE")
    steps.exit_on_signals()
    os.umask(0o022)
    with tempfile.TemporaryDirectory(prefix="clustd-lab-") as directory:
        root = pathlib.Path(directory) / "root"
        debian.unpack_base(debian.host_release(), PACKAGES, root)
        debian_host.install_clustd(program, root)
        debian.add_examples(root)
        (root / "etc/systemd/system/early-mounts.service").write_text(EARLY_MOUNTS)
        run("chroot", root, "systemctl", "enable", "early-mounts")
        run("chroot", root, "systemctl", "disable", "apache2", "garb", "keepalived", "mariadb", "e2scrub_reap")
        with contextlib.closing(Lab(pathlib.Path(directory), program, host_type=functools.partial(DataHost, root))) as lab:
            yield lab
