"""Three machines with PostgreSQL under clustd, each in a network namespace, and a client that writes all the time."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import threading
import time

from . import checks
from .network import Network
from .processes import send_signal

PATIENCE = 60  # seconds: the bound of whatever is waited for, far more than it takes
PORT = 5432
# What an administrator's shell may have, in which clustd is started
FOR_CLIENTS = {"PGTARGETSESSIONATTRS": "read-write", "PGPORT": "1", "PGHOSTADDR": "127.0.0.9", "PGOPTIONS": "--no-such-option=1"}
# The tests' client lists all machines instead of a virtual IP, so it needs tcp_user_timeout to notice a power cut.
WHERE = (f"port={PORT} user=app dbname=postgres target_session_attrs=read-write connect_timeout=2 tcp_user_timeout=1000 "
         "keepalives_idle=1 keepalives_interval=1 options='-c default_transaction_read_only=off -c client_min_messages=error'")


def until(what, condition, patience=PATIENCE):
    """Waits for facts of other processes, which send no news."""
    return checks.until(what, condition, patience, 0.05)


def run_apart() -> None:
    """Starts this program again with shared memory of its own: a server that loses power leaves some behind."""
    if "CLUSTD_TEST_APART" not in os.environ:
        words = ["unshare", "--ipc", "--mount", "sh", "-ec", 'mount -t tmpfs tmpfs /dev/shm; exec "$@"', "sh", *sys.orig_argv]
        os.execvpe(words[0], words, {**os.environ, "CLUSTD_TEST_APART": "1"})


def bin_dir() -> pathlib.Path | None:
    found = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres"), key=lambda path: int(path.parts[4]))
    return found[-1].parent if found else None


def version():
    """15; 0 without PostgreSQL"""
    return int(bin_dir().parts[4]) if bin_dir() else 0


def is_pgbackrest_too_old():
    """pgBackRest refuses the versions of PostgreSQL that were released after it."""
    if not shutil.which("pgbackrest"):
        return False
    installed = subprocess.check_output(["pgbackrest", "version"], text=True).split()[1].split(".")
    return [int(part) for part in installed[:2]] < {16: [2, 48], 17: [2, 54], 18: [2, 57]}.get(version(), [])


def give_disk_in_file(place, image, megabytes):
    """One that can be frozen, and larger than the memory of most machines."""
    place.mkdir(exist_ok=True)
    subprocess.run(["truncate", f"--size={megabytes}M", image], check=True)
    subprocess.run(["mkfs.ext4", "-q", "-m", "0", image], check=True)
    subprocess.run(["mount", "-o", "loop", image, place], check=True)
    (place / "lost+found").rmdir()
    place.chmod(0o700)
    shutil.chown(place, "postgres", "postgres")


@contextlib.contextmanager
def frozen(*places):
    """Whoever writes to these disks hangs, and does not even end by SIGKILL."""
    with contextlib.ExitStack() as stack:
        for place in places:
            if not os.path.ismount(place):
                raise ValueError(f"{place} is no disk of its own")
            subprocess.run(["fsfreeze", "--freeze", place], check=True)
            stack.callback(subprocess.run, ["fsfreeze", "--unfreeze", place], check=True)
        yield


class Machine:
    def __init__(self, network: Network, index: int, folder: pathlib.Path, program: pathlib.Path, programs: pathlib.Path | None) -> None:
        self.network, self.index, self.program, self.programs = network, index, program, programs
        self.id, self.host = f"cm-{index + 1}", network.address(index)
        self.folder = folder / self.id
        self.own = self.folder / "postgres"  # What belongs to the database's user
        self.data = self.own / "data"
        self.daemon: subprocess.Popen[bytes] | None = None
        self.role = "voter"
        self.is_asynchronous = False  # Whether configure() turns synchronous replication off, unless its keys name the mode.
        self.environment = {}
        (self.folder / "state").mkdir(parents=True)
        self.own.mkdir()
        shutil.chown(self.own, "postgres", "postgres")

    def enter(self, *words: object, user: str | None = None) -> list[str]:
        inside = [*self.network.enter(self.index)]
        return inside + (["setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups"] if user else []) + [str(w) for w in words]

    def create(self) -> None:
        """A database as an administrator has it, with nothing of clustd's."""
        subprocess.run(self.enter(self.programs / "initdb", "-D", self.data, "--auth-local=peer", "--auth-host=scram-sha-256", "-N",
                                  user="postgres"), check=True, capture_output=True)
        with open(self.data / "pg_hba.conf", "a", encoding="utf-8") as file:
            file.write("host all app 10.99.77.0/24 trust\n")
        sql = "CREATE ROLE app LOGIN;\nCREATE TABLE written (number bigint PRIMARY KEY);\nGRANT ALL ON written TO app;\n"
        subprocess.run(self.enter(self.programs / "postgres", "--single", "-D", self.data, "postgres", user="postgres"),
                       input=sql, text=True, check=True, capture_output=True)

    def place(self):
        """Where the driver finds it, in the configuration."""
        return (f"    data_dir: {self.data}\n    bin_dir: {self.programs}\n"
                f"    parameters: {{unix_socket_directories: '{self.own}', fsync: 'off'}}\n")

    def configure(self, machines: "list[Machine]", secret: str, extra: str = "") -> None:
        mode = "    synchronous: false\n" if self.is_asynchronous and "synchronous:" not in extra else ""
        mode += "" if "connection:" in extra else "    connection: sslmode=prefer\n"
        others = "".join(f"    - {{uri: 'ws://{one.host}:3001', id: {one.id}, role: {one.role}}}\n" for one in machines)
        (self.folder / "config.yml").write_text(
            f"cluster:\n  name: pg-{os.getpid()}\n  id: {self.id}\n  secret: '{secret}'\n  machines:\n{others}state_dir: {self.folder}/state\n"
            f"drivers:\n  - name: db\n    type: postgresql\n{self.place()}{mode}{extra}", encoding="utf-8")
        (self.folder / "config.yml").chmod(0o600)

    def start(self) -> None:
        with open(self.folder / "log", "a", encoding="utf-8") as log:
            self.daemon = subprocess.Popen(self.enter(self.program, "run", "--config", self.folder / "config.yml"),
                                           stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                                           env={**os.environ, **FOR_CLIENTS, **self.environment})

    def refuse(self, *others):
        """Its database does not hear @p others any more; None: it hears everybody again."""
        rule = " ".join(f"ip saddr {other.host} tcp dport 5432 drop;" for other in others if other)
        subprocess.run(self.enter("nft", "-f", "-"), text=True, check=True,
                       input=f"table ip refused\ndelete table ip refused\ntable ip refused {{ chain in {{ type filter hook input priority 0; {rule} }}\n}}\n")

    def processes(self):
        return self.network.pids(self.index)

    def cut_power(self) -> None:
        """Nothing of it is heard any more, and then nothing runs."""
        self.network.drop(self.id, [(self.index, i) for i in range(self.network.machines) if i != self.index])
        for word in (signal.SIGSTOP, signal.SIGKILL):
            send_signal(list(self.processes()), word)
        if self.daemon:
            self.daemon.wait(PATIENCE)
        until(f"the end of {self.id}", lambda: not list(self.processes()))
        self.network.heal(self.id)

    def end(self):
        self.cut_power()

    def command(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self.enter(self.program, *words, "--config", self.folder / "config.yml"),
                              capture_output=True, text=True, timeout=PATIENCE, check=False)

    def status(self) -> dict[str, object]:
        answer = self.command("status", "--json")
        return json.loads(answer.stdout) if answer.returncode in (0, 1, 6) and answer.stdout else {}

    def ask(self, sql: str) -> str | None:
        """By the database's own user; None where the server does not answer."""
        answer = subprocess.run(self.enter(self.programs / "psql", "-XAtc", sql, "-h", self.own, "-p", PORT, "postgres", user="postgres"),
                                capture_output=True, text=True, timeout=PATIENCE, check=False,
                                env={**os.environ, "PGOPTIONS": "-c statement_timeout=0 -c client_min_messages=error"})
        return answer.stdout.strip() if answer.returncode == 0 else None

    def alarm(self, code):
        """Its text, if this machine has it."""
        return next((one["text"] for one in self.status().get("alarms", []) if one["code"] == code and one["node"] == self.id), "")

    def has_raised(self, code: str) -> bool:
        """Whether the machine's event log mentions the alarm."""
        return any(f'"{code}"' in file.read_text(errors="replace") for file in self.folder.glob("state/events.jsonl*"))

    def begin_report(self):
        """A query that sees the table 'reported' as it is now, for ten minutes."""
        sql = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM reported; SELECT pg_sleep(600)"
        return subprocess.Popen(self.enter(self.programs / "psql", "-XAtc", sql, "-h", self.own, "-p", PORT, "postgres", user="postgres"),
                                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def follower_count(self) -> int:
        """Of the server here; a copy that is still being fetched is none."""
        return int(self.ask("SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND application_name LIKE 'cm-%'") or 0)


# As docs/drivers/pgbouncer.md has it
FOR_POOLERS = "server_login_retry = 0.1\ntcp_keepidle = 1\ntcp_keepintvl = 1\ntcp_keepcnt = 35\n"


def start_pooler(folder: pathlib.Path, enter: list[str], address: str, settings: str = FOR_POOLERS) -> subprocess.Popen[bytes]:
    """PgBouncer in front of the database at @p address; its console takes the user app. @p enter: the way into its machine."""
    own = folder / "pooler"
    own.mkdir()
    (own / "users").write_text('"app" ""\n', encoding="utf-8")
    (own / "pgbouncer.ini").write_text(
        f"[databases]\n* = host={address} port={PORT}\n[pgbouncer]\nlisten_addr = *\nlisten_port = 6432\nunix_socket_dir =\n"
        f"auth_type = trust\nauth_file = {own}/users\nadmin_users = app\npool_mode = transaction\nlogfile = {own}/log\n{settings}", encoding="utf-8")
    shutil.chown(own, "postgres", "postgres")
    command = [*enter, "setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "pgbouncer", str(own / "pgbouncer.ini")]
    return subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


class DebianMachine(Machine):
    """As Debian's packages leave it: with a cluster of its own, which is empty and runs."""

    def __init__(self, *words):
        super().__init__(*words)
        folders = "/etc/postgresql /var/lib/postgresql /var/log/postgresql /run/postgresql"
        line = f"for d in {folders}; do mount -t tmpfs tmpfs $d; chown postgres: $d; done; echo up; exec sleep infinity"
        self.holder = subprocess.Popen(["unshare", "--mount", "--propagation", "private", "sh", "-ec", line], stdout=subprocess.PIPE, text=True)
        self.holder.stdout.readline()
        self.version = self.programs.parts[4]
        self.own = pathlib.Path("/run/postgresql")
        self.data = pathlib.Path(f"/proc/{self.holder.pid}/root/var/lib/postgresql/{self.version}/main")
        self.run("pg_createcluster", "--start-conf=auto", self.version, "main")
        self.run("sh", "-c", f"echo 'host all app 10.99.77.0/24 trust' >>/etc/postgresql/{self.version}/main/pg_hba.conf")
        self.run("pg_ctlcluster", "--skip-systemctl-redirect", self.version, "main", "start")

    def enter(self, *words: object, user: str | None = None) -> list[str]:
        return ["nsenter", f"--mount=/proc/{self.holder.pid}/ns/mnt", *super().enter(*words, user=user)]

    def run(self, *words):
        subprocess.run(self.enter(*words), check=True, capture_output=True)

    def place(self):
        return f"    cluster: {self.version}/main\n"

    def set_in_file(self, *lines):
        """In postgresql.conf; its server reads them when it starts next."""
        text = "\n".join(lines)
        subprocess.run(self.enter("tee", "-a", f"/etc/postgresql/{self.version}/main/postgresql.conf"), input=text + "\n", text=True, check=True,
                       capture_output=True)

    def create(self) -> None:
        """What its database holds is somebody's."""
        self.ask("CREATE ROLE app LOGIN")
        self.ask("CREATE TABLE written (number bigint PRIMARY KEY)")
        self.ask("GRANT ALL ON written TO app")

    def end(self):
        self.cut_power()
        self.holder.kill()
        self.holder.wait(PATIENCE)


class Writer(threading.Thread):
    """Writes one number after the other to whichever server takes them, and knows which were confirmed."""

    def __init__(self, machines):
        super().__init__(daemon=True)
        self.machines, self.confirmed, self.is_over, self.psql = machines, [], False, None
        hosts = ",".join(machine.host for machine in machines)
        self.where = f"host={hosts} {WHERE}"

    def run(self):
        number = 0
        while not self.is_over:
            time.sleep(0.05)  # While no server takes writes, reconnecting would occupy a core.
            machine = next((one for one in self.machines if one.daemon and one.daemon.poll() is None), None)
            if not machine:
                continue
            # From a machine that runs: a namespace outlives what ran in it.
            command = machine.enter(machine.programs / "psql", "-XAt", "-v", "ON_ERROR_STOP=1", self.where)
            try:
                with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True,
                                      bufsize=1) as self.psql:
                    while not self.is_over:
                        number += 1
                        self.psql.stdin.write(f"INSERT INTO written VALUES ({number});\n")
                        if self.psql.stdout.readline().strip() != "INSERT 0 1":
                            break
                        self.confirmed.append(number)
                    self.psql.kill()
            except OSError:
                pass

    def goes_on(self):
        """Waits for writes that began from now on."""
        before = len(self.confirmed)
        until("the client writes again", lambda: len(self.confirmed) > before + 2)

    def end(self):
        self.is_over = True
        if self.psql:
            self.psql.kill()
        self.join(PATIENCE)
