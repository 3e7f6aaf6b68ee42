"""Hosts with a real systemd (see sandbox), clustd's unit, optionally PostgreSQL as Debian installs it, and a disk that survives a power cut.

The run has network and mount namespaces of its own and names none, so that runs cannot collide. The disks are in memory: a power cut
loses processes and packets, but no write.
"""

import contextlib
import ctypes
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import threading

from . import postgresql, steps
from .checks import Failure, run, until
from .sandbox import ROOT_SHELL, Sandbox, skip_without_sandboxes
from .switch import Switch, mac_of
from .units import NO_EARLY_UNITS, UNITS

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)

VERSION = postgresql.version()
CLUSTER = f"{VERSION}/main"
DATABASE_UNIT = f"postgresql@{VERSION}-main"
NETWORK = "10.77.0"
CONFIG = "/etc/clustd/config.yml"
ENABLED = "/etc/systemd/system/multi-user.target.wants/clustd.service"
SETTINGS = f"/etc/postgresql/{CLUSTER}"
DATA = f"/var/lib/postgresql/{CLUSTER}"
AS_POSTGRES = "setpriv --reuid=postgres --regid=postgres --init-groups env -C /"
PSQL = f"{AS_POSTGRES} timeout 60 /usr/lib/postgresql/{VERSION}/bin/psql -XAtqc"
SETUP_TIMEOUT = 180  # Seconds for a step that only prepares a host.

# This stand-in passes its streams to the test, which runs the command on the other host.
SSH = """#!/usr/bin/python3 -IS
import getopt, signal, socket, sys
signal.signal(signal.SIGINT, signal.SIG_DFL)
server = socket.socket(socket.AF_UNIX)
server.connect("/exchange/ssh")
_, host_and_command = getopt.getopt(sys.argv[1:], "46qTi:l:o:p:")
socket.send_fds(server, [" ".join(host_and_command).encode()], [0, 1, 2])
sys.exit(int(server.recv(16) or 255))
"""
MOUNT_DISK = """
ln -s /run /var/run
echo 127.0.0.1 localhost >/etc/hosts
for path in {paths}; do
    mkdir -p $path /exchange/disk$path
    [ {boots} -gt 1 ] || cp -a $path/. /exchange/disk$path
    mount --bind /exchange/disk$path $path
done
if id postgres; then install -d -o postgres -g postgres /etc/postgresql /var/lib/postgresql /var/log/postgresql /run/postgresql; fi
"""
CREATE_DATABASE = f"""
pg_createcluster --start-conf=auto -o shared_buffers=16MB {VERSION} main -- --no-sync --wal-segsize=1 --auth=trust
echo 'host all postgres {NETWORK}.0/24 trust' >>{SETTINGS}/pg_hba.conf
"""
# A copy of the template gets a system identifier of its own, which is much cheaper than initdb.
RENEW_IDENTIFIER = f"""
dd if=/dev/urandom of={DATA}/global/pg_control bs=4 count=1 conv=notrunc
{AS_POSTGRES} /usr/lib/postgresql/{VERSION}/bin/pg_resetwal --force {DATA}
"""
START_UNITS = f"""
rm -f {DATA}/postmaster.pid
systemctl daemon-reload
if grep -qs ^auto {SETTINGS}/start.conf; then systemctl start --no-block {DATABASE_UNIT}; fi
for unit in /etc/systemd/system/multi-user.target.wants/*; do [ ! -L $unit ] || systemctl start --no-block ${{unit##*/}}; done
"""


def enter_network(pid: int) -> None:
    """Moves the calling thread into the network namespace of a process."""
    with open(f"/proc/{pid}/ns/net", "rb") as namespace:
        if LIBC.setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "setns")


class Host:
    PERSISTENT = "/etc /var"  # These directories are on the disk.

    def __init__(self, lab, serial, name, address):
        self.lab, self.serial, self.name, self.address = lab, serial, name, address
        self.is_on = self.is_cut_off = False
        self._needs_database = lab.has_postgresql
        self.gateway, self.public_addresses = None, []  # Both are set by Nat.
        self.boots = 0
        self.box = Sandbox(lab.program, folder=lab.memory / f"host-{serial}", copy=os.link)
        self.box.remove_config()
        self.box.write("programs/ssh", SSH, 0o755)
        self.box.write("units/postgresql@.service.d/test.conf", NO_EARLY_UNITS)
        for unit in ("dbus.socket", "dbus.service"):
            self.box.write(f"units/{unit}", UNITS[unit])
        self.disk = pathlib.Path(self.box.path("exchange/disk"))
        self.disk.mkdir()
        self.ssh_sessions = []  # The processes that this host has started on others.
        self.port = f"port{serial}"
        self._sshd = socket.socket(socket.AF_UNIX)
        directory = os.open(self.box.path("exchange"), os.O_RDONLY)  # The full path may be too long for a socket.
        self._sshd.bind(f"/proc/self/fd/{directory}/ssh")
        os.close(directory)
        self._sshd.listen()
        threading.Thread(target=self._accept_ssh, daemon=True).start()

    def __str__(self):
        return f"{self.name}/{self.serial}"

    def boot(self) -> None:
        self.box.start()
        self.boots += 1
        self.lab.switches[self.is_cut_off].connect(self.port, f"/proc/{self.box.init}/ns/net", self.address)
        self.is_on = True
        self.set_up(f"hostname {self.name}" + MOUNT_DISK.format(paths=self.PERSISTENT, boots=self.boots))
        if self.gateway:
            self.set_up(f"ip route add default via {self.gateway}")
        self.prepare_boot()
        if self._needs_database:
            self._needs_database = False
            self._install_database()
        self.set_up(START_UNITS)

    def prepare_boot(self):
        """Runs at each boot, after the disk is mounted and before the enabled units start."""
        self.set_up("systemctl start dbus")

    def install(self, unit: str, *paths: str) -> None:
        """Makes a packaged unit usable on the running host, and copies these paths below /etc and /var from the real host."""
        for path in paths:
            run("cp", "-a", "--parents", path, self.disk)
        self.box.write(f"exchange/disk/etc/systemd/system/{unit}.d/test.conf", NO_EARLY_UNITS)
        self.set_up("systemctl daemon-reload")

    def _install_database(self):
        template = self.lab.memory / "template"
        if template.exists():
            run("tar", "-C", self.disk, "-xf", template, DATA[1:], *[SETTINGS[1:]] * (self.boots == 1))
            self.set_up(RENEW_IDENTIFIER)
        else:
            self.set_up(CREATE_DATABASE)
            run("tar", "-C", self.disk, "-cf", template, SETTINGS[1:], DATA[1:])

    def power_off(self) -> None:
        was_on, self.is_on = self.is_on, False
        if not was_on:
            self.box.power_off()
            return
        # The others must not see its connections close, and it must not see its interface vanish. The open file keeps the port until then.
        with open(f"/proc/{self.box.init}/ns/net", "rb"):
            self.lab.switches[self.is_cut_off].detach(self.port)
            self.box.power_off()
            run("ip", "link", "delete", self.port)

    def set_cut_off(self, is_cut_off):
        """The hosts that are cut off reach each other, but not the rest."""
        self.is_cut_off = is_cut_off
        if self.is_on:
            self.lab.switches[is_cut_off].attach(self.port)

    def is_reached_at(self, address):
        return address in self.public_addresses if self.gateway else address == self.address

    def set_address(self, address):
        self.address = address
        self.set_up(f"ip address flush dev eth0; ip link set eth0 address {mac_of(address)}; ip address add {address}/24 dev eth0")

    @contextlib.contextmanager
    def frozen(self):
        """Stops the host's processes, as a hypervisor does for a snapshot."""
        group = pathlib.Path(self.box.read("exchange/cgroup").strip())
        (group / "cgroup.freeze").write_text("1")
        try:
            until(f"{self} freezes", lambda: "frozen 1" in (group / "cgroup.events").read_text(), SETUP_TIMEOUT, 0.005)
            yield
        finally:
            (group / "cgroup.freeze").write_text("0")

    def start(self, line, stdin=subprocess.DEVNULL, **streams):
        """Starts a shell line as root. SIGINT or SIGHUP to the process group reaches the command, while nsenter goes on waiting for it."""
        return subprocess.Popen(["env", "--ignore-signal=INT,HUP", *self.box.nsenter(), *ROOT_SHELL, "-ec", line], stdin=stdin, start_new_session=True, **streams)

    def set_up(self, line: str) -> str:
        """Runs a step that must succeed, and returns its output."""
        process = self.start(line, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        output = process.communicate(timeout=SETUP_TIMEOUT)[0]
        if process.returncode != 0:
            raise Failure(f"{self}: {line}: {output}")
        return output

    def read(self, path):
        """Returns the text of a file on the disk or the target of a link, or None. The host may be off."""
        file = self.disk / path[1:]
        try:
            return os.readlink(file) if file.is_symlink() else file.read_text()
        except FileNotFoundError:
            return None

    def write(self, path, text):
        temporary = self.disk / "new"
        temporary.touch(0o600)
        temporary.write_text(text)
        temporary.replace(self.disk / path[1:])

    def _accept_ssh(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve_ssh, args=(self._sshd.accept()[0],), daemon=True).start()

    def _serve_ssh(self, client):
        with client, contextlib.suppress(OSError):
            request, streams, _, _ = socket.recv_fds(client, 65536, 3)
            if not request:
                return
            address, line = request.decode().split(" ", 1)
            target = next((host for host in self.lab.hosts if host.is_on and host.is_reached_at(address) and host.is_cut_off == self.is_cut_off), None)
            try:
                if not target:
                    os.write(streams[2], f"ssh: connect to host {address} port 22: No route to host\n".encode())
                    return
                session = target.start(line, stdin=streams[0], stdout=streams[1], stderr=streams[2])
                self.ssh_sessions.append(session)
            finally:
                for stream in streams:
                    os.close(stream)
            if session.wait() >= 0:
                client.send(b"%d" % session.returncode)

    def remove(self):
        """Destroys the host, and keeps its logs and small files."""
        self.power_off()
        self._sshd.shutdown(socket.SHUT_RDWR)
        self._sshd.close()
        kept = self.lab.directory / f"{self.name}.{self.serial}"
        kept.mkdir()
        exchange = self.disk.parent
        for file in [exchange / "log", exchange / "console", *self.disk.glob("etc/clustd/*"), *self.disk.glob("var/lib/clustd/*"),
                     *self.disk.glob("var/log/postgresql/*"), self.disk / DATA[1:] / "postgresql.auto.conf"]:
            if file.is_file():
                shutil.copy(file, kept)
        shutil.rmtree(self.box.folder)


class Lab:
    """The switch and the hosts. Create it before any thread, because it moves this process into new namespaces."""

    def __init__(self, directory: pathlib.Path, program: str | pathlib.Path, has_postgresql: bool = False, host_type: type[Host] = Host) -> None:
        if LIBC.unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
            raise PermissionError("namespaces cannot be created here")
        os.umask(0o022)
        self.directory, self.memory = directory, directory / "memory"
        self.program = self.memory / "clustd"
        self.has_postgresql = has_postgresql  # Each host boots with an empty database.
        self._host_type = host_type
        self.hosts: list[Host] = []
        self._serial = 0
        self.memory.mkdir()
        run("mount", "--make-rprivate", "/")
        run("mount", "-t", "tmpfs", "-o", "mode=700,size=4g", "tmpfs", self.memory)
        shutil.copy(program, self.program)
        self.switches = Switch("side0"), Switch("side1")  # The second is for the hosts that are cut off.

    def add_host(self, name: str | None = None, address: str | None = None, host_type: type[Host] | None = None) -> Host:
        """Returns a new host that is still off. By default, it gets a name and an address that no other host has."""
        unused = self.new_address()
        self.hosts.append((host_type or self._host_type)(self, self._serial, name or f"cm-{self._serial}", address or unused))
        return self.hosts[-1]

    def new_address(self):
        while True:
            self._serial += 1
            address = f"{NETWORK}.{(self._serial - 1) % 250 + 1}"
            if all(host.address != address for host in self.hosts):
                return address

    def unplug_all(self):
        """Disconnects the running hosts at once, so that none can react while they lose power one by one."""
        self.switches[0].detach(*(host.port for host in self.hosts if host.is_on))

    def plug_in_all(self):
        for side, switch in enumerate(self.switches):
            switch.attach(*(host.port for host in self.hosts if host.is_on and host.is_cut_off == side))

    def remove_host(self, host):
        self.hosts = [other for other in self.hosts if other is not host]
        host.remove()

    def close(self):
        for host in self.hosts:
            host.power_off()
        for host in self.hosts:
            self.remove_host(host)
        run("umount", "--lazy", self.memory)
        self.memory.rmdir()


def log_excerpt(log):
    """Returns the end of a log. A service's output is limited separately, so that it cannot displace clustd's own messages."""
    lines = list(enumerate(log.splitlines()))
    output = [entry for entry in lines if " clustd.output: " in entry[1]]
    own = [entry for entry in lines if " clustd.output: " not in entry[1]]
    return "\n".join(line for _, line in sorted(output[-8:] + own[-25:]))


def play(story, options, subject=lambda lab: lab, has_postgresql=False, host_type=Host):
    """Runs the story on subject(lab) in a new lab for options.program, and returns the exit code."""
    skip_without_sandboxes()
    steps.skip_unless(VERSION or not has_postgresql, "PostgreSQL")
    steps.exit_on_signals()
    with tempfile.TemporaryDirectory(prefix="clustd-lab-") as directory, \
            contextlib.closing(Lab(pathlib.Path(directory), options.program, has_postgresql, host_type)) as lab:
        if code := steps.run(story, options, subject(lab)):
            for host in lab.hosts:
                print(f"---- {host} ----\n{host.box.read('exchange/console')[-1000:]}{log_excerpt(host.box.read('exchange/log'))}")
        return code
