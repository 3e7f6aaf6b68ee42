"""Hosts with a real systemd (tests/systemd/sandbox), clustd's unit, PostgreSQL as Debian installs it, and a disk that survives a power cut.

The run has network and mount namespaces of its own and names none, so that runs cannot collide. The disks are in memory: a power cut
loses processes and packets, but no write.
"""

import contextlib
import ctypes
import json
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import threading
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parent.parent / "systemd"))

import tst_systemd  # noqa: E402
from tst_systemd import Failure  # noqa: E402

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)

VERSION = max((int(path.parts[4]) for path in pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres")), default=0)
CLUSTER = f"{VERSION}/main"
DATABASE_UNIT = f"postgresql@{VERSION}-main"
NETWORK = "10.77.0"
CONFIG = "/etc/clustd/config.yml"
ENABLED = "/etc/systemd/system/multi-user.target.wants/clustd.service"
SETTINGS = f"/etc/postgresql/{CLUSTER}"
DATA = f"/var/lib/postgresql/{CLUSTER}"
DROP_IN = pathlib.Path(__file__).resolve().parents[2] / "resources/systemd/postgresql.conf"
STORE_DATA = "/var/lib/store"
AS_POSTGRES = "setpriv --reuid=postgres --regid=postgres --init-groups env -C /"
SETUP_TIMEOUT = 180  # Seconds for a step that only prepares a host.

NO_EARLY_UNITS = "[Unit]\nDefaultDependencies=no\n"
LOG_TO_FILE = "[Service]\nStandardOutput=append:/exchange/log\nStandardError=append:/exchange/log\n"
STORE_IS_WRITABLE = f"ReadWritePaths=-{STORE_DATA}\n"
STORE_CLIENT = """#!/bin/bash -e
exec 3<>/dev/tcp/127.0.0.1/5432
echo "$*" >&3
read -r reply <&3
echo "$reply"
"""
STALL_RULE = f"dport 5432 to {NETWORK}.0/24 blackhole"
# This stand-in passes its streams to the test, which runs the command on the other host.
SSH = """#!/usr/bin/python3 -IS
import json, signal, socket, sys
signal.signal(signal.SIGINT, signal.SIG_DFL)
server = socket.socket(socket.AF_UNIX)
server.connect("/exchange/ssh")
socket.send_fds(server, [json.dumps(sys.argv[-2:]).encode()], [0, 1, 2])
sys.exit(int(server.recv(16) or 255))
"""
MOUNT_DISK = """
ln -s /run /var/run
echo 127.0.0.1 localhost >/etc/hosts
mkdir -p /exchange/disk/etc/systemd
[ -d /exchange/disk/etc/systemd/system ] || cp -a /etc/systemd/system /exchange/disk/etc/systemd/
for path in /etc/clustd /etc/postgresql /etc/systemd/system /var/lib /var/log; do
    mkdir -p $path /exchange/disk$path
    mount --bind /exchange/disk$path $path
done
install -d -o postgres -g postgres /etc/postgresql /var/lib/postgresql /var/log/postgresql /run/postgresql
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
if [ -L {ENABLED} ]; then systemctl start --no-block clustd; fi
"""


def run(*words, text=None):
    done = subprocess.run(words, input=text, capture_output=True, text=True, timeout=SETUP_TIMEOUT, check=False)
    if done.returncode != 0:
        raise Failure(f"{' '.join(map(str, words))}: {done.stderr.strip()}")


def enter_network(pid):
    """Moves the calling thread into the network namespace of a process."""
    with open(f"/proc/{pid}/ns/net", "rb") as namespace:
        if LIBC.setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "setns")


class Sandbox(tst_systemd.Sandbox):
    """A sandbox in a given directory, without the configuration and the service of the unit's own test."""

    def __init__(self, folder, program):
        self.folder, self.process, self.init = str(folder), None, 0
        for name in ("units/clustd.service.d", "units/postgresql@.service.d", "programs", "exchange/disk"):
            os.makedirs(self.path(name))
        self.write("units/clustd.service", pathlib.Path(tst_systemd.UNIT).read_text().replace("/usr/bin/clustd", "/programs/clustd"))
        self.write("units/clustd.service.d/test.conf", NO_EARLY_UNITS + LOG_TO_FILE + STORE_IS_WRITABLE)
        self.write("units/postgresql@.service.d/test.conf", NO_EARLY_UNITS)
        self.write("units/clustd-test.target", tst_systemd.TARGET)
        for name, text in (("ssh", SSH), ("store", pathlib.Path(__file__).with_name("store").read_text()), ("store-client", STORE_CLIENT)):
            self.write(f"programs/{name}", text)
            os.chmod(self.path(f"programs/{name}"), 0o755)
        os.link(program, self.path("programs/clustd"))


class Host:
    def __init__(self, lab, serial, name, address):
        self.lab, self.serial, self.name, self.address = lab, serial, name, address
        self.is_on = False
        self.is_cut_off = False
        self.is_stalled = False  # It cannot replicate, while clustd's own links work.
        self.is_stopped = False  # The administrator has stopped clustd.
        self._needs_database = True
        self.boots = 0
        self.box = Sandbox(lab.memory / f"host-{serial}", lab.program)
        self.disk = pathlib.Path(self.box.path("exchange/disk"))
        self.ssh_sessions = []  # The processes that this host has started on others.
        self._port = f"port{serial}"
        self._sshd = socket.socket(socket.AF_UNIX)
        directory = os.open(self.box.path("exchange"), os.O_RDONLY)  # The full path may be too long for a socket.
        self._sshd.bind(f"/proc/self/fd/{directory}/ssh")
        os.close(directory)
        self._sshd.listen()
        threading.Thread(target=self._accept_ssh, daemon=True).start()

    def __str__(self):
        return f"{self.name}/{self.serial}"

    @property
    def is_away(self):
        return not self.is_on or self.is_cut_off or self.is_stopped

    @property
    def is_impaired(self):
        return self.is_away or self.is_stalled

    @property
    def _mac(self):
        """A replacement has the hardware address of its predecessor, so that no ARP cache has to expire."""
        return f"02:00:00:00:00:{int(self.address.split('.')[-1]):02x}"

    def boot(self):
        self.box.start()
        self.boots += 1
        run("ip", "-batch", "-", text=f"link add {self._port} type veth peer name eth0 address {self._mac} netns {self.box.init}\n"
                                      f"link set {self._port} master side{int(self.is_cut_off)} up\n")
        self.is_on, self.is_stopped = True, False
        self.set_up(f"hostname {self.name}; ip address add {self.address}/24 dev eth0; ip link set eth0 up" + MOUNT_DISK)
        if self.is_stalled:
            self.set_up(f"ip rule add {STALL_RULE}")
        if self._needs_database:
            self._needs_database = False
            self._install_database()
        self.set_up(START_UNITS)

    def recreate_database(self):
        """The host must be off. It boots with an empty database, and keeps all other files."""
        shutil.rmtree(self.disk / self.lab.data_directory[1:], ignore_errors=True)
        self._needs_database = True

    def _install_database(self):
        template = self.lab.memory / "template"
        if not self.lab.has_postgresql:
            self.set_up(f"mkdir {STORE_DATA}")
        elif template.exists():
            run("tar", "-C", self.disk, "-xf", template, DATA[1:], *[SETTINGS[1:]] * (self.boots == 1))
            self.set_up(RENEW_IDENTIFIER)
        else:
            self.set_up(CREATE_DATABASE)
            run("tar", "-C", self.disk, "-cf", template, SETTINGS[1:], DATA[1:])

    def power_off(self):
        was_on, self.is_on = self.is_on, False
        if was_on:
            run("ip", "link", "delete", self._port)
        self.box.power_off()

    def set_cut_off(self, is_cut_off):
        """The hosts that are cut off reach each other, but not the rest."""
        self.is_cut_off = is_cut_off
        if self.is_on:
            run("ip", "link", "set", self._port, "master", f"side{int(is_cut_off)}")

    def set_stalled(self, is_stalled):
        if self.is_on and is_stalled != self.is_stalled:
            self.set_up(f"ip rule {'add' if is_stalled else 'delete'} {STALL_RULE}")
        self.is_stalled = is_stalled

    def install_drop_in(self):
        """Lets clustd run PostgreSQL after its next start. `join --witness` omits this."""
        self.write("/etc/systemd/system/clustd.service.d/postgresql.conf", DROP_IN.read_text())
        self.set_up("systemctl daemon-reload")

    def set_address(self, address):
        self.address = address
        self.set_up(f"ip address flush dev eth0; ip link set eth0 address {self._mac}; ip address add {address}/24 dev eth0")

    @contextlib.contextmanager
    def frozen(self):
        """Stops the host's processes, as a hypervisor does for a snapshot."""
        group = pathlib.Path(self.box.read("exchange/cgroup").strip())
        (group / "cgroup.freeze").write_text("1")
        try:
            deadline = time.monotonic() + SETUP_TIMEOUT
            while "frozen 1" not in (group / "cgroup.events").read_text():
                if time.monotonic() > deadline:
                    raise Failure(f"{self} does not freeze")
                time.sleep(0.005)
            yield
        finally:
            (group / "cgroup.freeze").write_text("0")

    def start(self, line, stdin=subprocess.DEVNULL, **streams):
        """Starts a shell line as root. SIGINT or SIGHUP to the process group reaches the command, while nsenter goes on waiting for it."""
        return subprocess.Popen(
            ["env", "--ignore-signal=INT,HUP", "nsenter", "--target", str(self.box.init), "--mount", "--pid", "--uts", "--ipc", "--net", "--cgroup",
             "--root", "--wd=/", "env", "-i", "--default-signal=INT,HUP", "-C", "/root", "HOME=/root", "TERM=dumb",
             "PATH=/programs:/usr/sbin:/usr/bin:/sbin:/bin", "sh", "-ec", line], stdin=stdin, start_new_session=True, **streams)

    def set_up(self, line):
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

    def progress_files(self):
        """Returns the names of the files in which unfinished commands keep their progress."""
        return sorted(file.name for file in self.disk.glob("etc/clustd/*unfinished-*"))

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
            address, line = json.loads(request)
            target = next((host for host in self.lab.hosts if host.is_on and host.address == address and host.is_cut_off == self.is_cut_off), None)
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

    def __init__(self, directory, program, has_postgresql=True):
        if LIBC.unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
            raise PermissionError("namespaces cannot be created here")
        os.umask(0o022)
        self.directory, self.memory = directory, directory / "memory"
        self.program = self.memory / "clustd"
        self.has_postgresql = has_postgresql  # Otherwise the service is `store`, under an exec driver.
        self.data_directory = DATA if has_postgresql else STORE_DATA
        self.hosts = []
        self._serial = 0
        self.memory.mkdir()
        run("mount", "--make-rprivate", "/")
        run("mount", "-t", "tmpfs", "-o", "mode=700,size=4g", "tmpfs", self.memory)
        shutil.copy(program, self.program)
        run("ip", "-batch", "-", text="".join(f"link add side{side} up type bridge\n" for side in (0, 1)))

    def add_host(self):
        """Returns a new host that is still off, with a name and an address that no other host has."""
        address = self.new_address()
        self.hosts.append(Host(self, self._serial, f"cm-{self._serial}", address))
        return self.hosts[-1]

    def new_address(self):
        while True:
            self._serial += 1
            address = f"{NETWORK}.{(self._serial - 1) % 250 + 1}"
            if all(host.address != address for host in self.hosts):
                return address

    def unplug_all(self):
        """Disconnects the running hosts at once, so that none can react while they lose power one by one."""
        run("ip", "-batch", "-", text="".join(f"link set port{host.serial} nomaster\n" for host in self.hosts if host.is_on))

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
