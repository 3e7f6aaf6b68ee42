"""A machine with a kernel of its own, emulated: it can panic, lose its power and be reset by a watchdog. Else as a machine of
tests/package, on the same cables."""

import collections
import hashlib
import os
import pathlib
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time

from rig.checks import check, run, until

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "package"))
from machines import Machine, needs_of  # noqa: E402

ALWAYS = ["systemd-sysv", "udev", "dbus", "linux-image-amd64", "initramfs-tools", "zstd", "openssh-server", "iproute2", "kmod", "needrestart"]
BOOT_S = 300  # Beside other work, and without KVM: hosts that are guests themselves offer one in which nothing boots
# In the new root, beside a file `address`.
CUSTOMIZE = """\
set -e
printf '[Match]\\nName=eth0\\n[Network]\\nAddress=%s/24\\n' "$(cat address)" >"$1/etc/systemd/network/eth0.network"
chroot "$1" systemctl enable systemd-networkd ssh
install -D -m 600 key.pub "$1/root/.ssh/authorized_keys"
echo '/dev/vda / ext4 errors=remount-ro 0 1' >"$1/etc/fstab"
mkdir -p "$1/programs" "$1/exchange" "$1/var/log/journal"
ln -s /dev/virtio-ports/stamps "$1/exchange/stamps"
printf 'virtio_pci\\nvirtio_blk\\next4\\n' >>"$1/etc/initramfs-tools/modules"
sed -i 's/^MODULES=.*/MODULES=list/' "$1/etc/initramfs-tools/initramfs.conf"
chroot "$1" update-initramfs -u
cp "$1"/boot/vmlinuz-* vmlinuz
cp "$1"/boot/initrd.img-* initrd
"""


def image(release, package, address, more=()):
    """The folder with a disk, its kernel and the key to it: Debian, and what the package needs, but not the package. Made once and
    kept in build/."""
    include = ",".join(ALWAYS + needs_of(package) + list(more))
    folder = os.path.join(HERE, "../../build", f"machine-{release}-{hashlib.sha256((include + CUSTOMIZE).encode()).hexdigest()[:12]}")
    if os.path.exists(folder):
        return folder
    print(f"making the disk of a Debian {release}, which takes some minutes", flush=True)
    made = f"{folder}.{os.getpid()}"
    os.mkdir(made)
    try:
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", f"{made}/key")
        with open(f"{made}/customize", "w", encoding="utf-8") as file:
            file.write(CUSTOMIZE)
        with open(f"{made}/address", "w", encoding="ascii") as file:
            file.write(address)
        # Packages stop servers by name: here they find none of the host's.
        run("unshare", "--pid", "--fork", "--mount-proc", "mmdebstrap", "--variant=minbase", "--mode=root", "--format=directory",
            f"--include={include}", f'--customize-hook=cd {shlex.quote(made)} && sh customize "$1"', release, f"{made}/root", timeout=1800)
        run("truncate", "-s", "3G", f"{made}/disk")
        run("mke2fs", "-q", "-t", "ext4", "-d", f"{made}/root", f"{made}/disk")
        shutil.rmtree(f"{made}/root")
        os.rename(made, folder)
    finally:
        shutil.rmtree(made, ignore_errors=True)
    return folder


class VirtualMachine(Machine):
    settles_within = 600  # Each call of Compose takes up to 25 s under emulation, so the first preflight check takes minutes.

    def __init__(self, name, base, bridge, address):
        """@param base see image() @param bridge the network namespace that has the bridge br0"""
        self.name = name
        self.folder = tempfile.mkdtemp(prefix="clustd-machine-")
        self.base = base
        self.bridge = bridge
        self.address = address
        self.process = None
        self.init = 1  # It can always be asked
        self.boots = []  # See listen()
        run("cp", "--sparse=always", f"{base}/disk", self.path("disk"))
        run("ip", "-n", bridge, "tuntap", "add", "tap0", "mode", "tap")
        run("ip", "-n", bridge, "link", "set", "tap0", "master", "br0", "up")
        run("ip", "-n", bridge, "addr", "add", f"{address.rsplit('.', 1)[0]}.250/24", "dev", "br0")

    # ---- power

    def start(self):
        """Until it can be asked. Whatever resets it ends the emulator: one that goes on boots several times more slowly."""
        stamps = self.path("stamps")
        self.process = subprocess.Popen(["nsenter", f"--net=/run/netns/{self.bridge}", "--", "qemu-system-x86_64", "-no-reboot",
            "-machine", "q35", "-accel", "tcg", "-cpu", "max,la57=off", "-smp", "2", "-m", "1024",
            "-display", "none", "-nodefaults", "-kernel", f"{self.base}/vmlinuz", "-initrd", f"{self.base}/initrd",
            "-append", f"root=/dev/vda rw console=ttyS0 net.ifnames=0 mitigations=off systemd.hostname={self.name}",
            "-drive", f"file={self.path('disk')},format=raw,if=virtio", "-device", "virtio-rng-pci", "-serial", f"file:{self.path('log')}",
            "-netdev", "tap,id=net,ifname=tap0,script=no,downscript=no", "-device", "virtio-net-pci,netdev=net",
            "-device", "i6300esb", "-action", "watchdog=reset", "-device", "virtio-serial",
            "-chardev", f"socket,id=stamps,path={stamps},server=on,wait=off",
            "-device", "virtserialport,chardev=stamps,name=stamps"], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL, start_new_session=True)
        until("its port for stamps", lambda: os.path.exists(stamps))
        threading.Thread(target=self.listen, daemon=True).start()
        until(f"{self.name} has booted", self.is_up, BOOT_S)

    def is_up(self):
        try:
            return self.enter("true", timeout=20).returncode == 0
        except subprocess.TimeoutExpired:
            return False

    def boot_again(self):
        """After a reset, which is waited for."""
        self.process.wait(BOOT_S)
        pathlib.Path(self.path("stamps")).unlink(missing_ok=True)
        self.start()

    def close(self):
        if self.process:
            self.process.kill()
            self.process.wait(20)
        shutil.rmtree(self.folder, ignore_errors=True)

    # ---- what the service says, also without a network

    def listen(self):
        """Of one boot."""
        port = socket.socket(socket.AF_UNIX)
        port.connect(self.path("stamps"))
        runs = collections.defaultdict(list)  # By process: [first, last], in its own time
        boot = [0, runs]  # From that time to this host's
        self.boots.append(boot)
        for line in port.makefile("r", errors="replace"):
            now = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
            fields = line.split()
            if len(fields) != 3 or not fields[2].isdigit():
                continue
            stamp = int(fields[2])
            # None arrives before it was written, and some at once.
            boot[0] = min(boot[0] or now - stamp, now - stamp)
            life = runs[fields[0]]
            life[:] = [life[0] if life else stamp, stamp]

    def stamps(self):
        return {(number, pid): (first + offset, last + offset) for number, (offset, runs) in enumerate(self.boots)
            for pid, (first, last) in list(runs.items())}

    # ---- as an administrator

    def words(self, command):
        return ["nsenter", f"--net=/run/netns/{self.bridge}", "--", "ssh", "-i", f"{self.base}/key", "-o", "BatchMode=yes",
            "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o", "LogLevel=ERROR", "-o", "ConnectTimeout=10",
            f"root@{self.address}", shlex.join(command)]

    def enter(self, *command, timeout=120):
        return subprocess.run(self.words(command), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=timeout, check=False)

    def put(self, path, text, mode="600"):
        done = subprocess.run(self.words(["install", "-D", "-m", mode, "/dev/stdin", path]), input=text, capture_output=True,
            text=isinstance(text, str), timeout=120, check=False)
        check(f"{self.name}: {path}: {done.stderr}", done.returncode == 0)

    def add(self, file, name):
        with open(file, "rb") as opened:
            self.put(f"/programs/{name}", opened.read(), "755")

    def install(self, file, expected=0):
        self.add(file, "clustd.deb")
        done = self.enter("dpkg", "-i", "/programs/clustd.deb", timeout=300)
        check(f"{self.name}: dpkg ended with {done.returncode}: {done.stdout}{done.stderr}", done.returncode == expected)
        return done.stdout + done.stderr
