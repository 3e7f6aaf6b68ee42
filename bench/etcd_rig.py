"""A real etcd and real daemons that use it, for etcd_fleet.py and etcd_faults.py: started, counted, judged by the stamps of their
services, and ended with the script."""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time

from cluster_bench import SECRET, LoopbackCluster
from rig.checks import Failure, until
from rig.processes import MARK, boot_ns, die_with_parent

NAME = "fleet"


def marked_under(folder):
    """The processes of each machine whose mark begins with that of @p folder, in one look at /proc."""
    begin = f"{MARK}={folder}/".encode()
    found = {}
    for entry in pathlib.Path("/proc").iterdir():
        if entry.name.isdigit():
            try:
                words = (entry / "environ").read_bytes().split(b"\0")
            except OSError:
                continue
            for word in words:
                if word.startswith(begin):
                    found.setdefault(word[len(begin):].decode(), []).append(int(entry.name))
    return found


def loopback(group, n):
    """An address of its own on loopback: there, no outgoing connection can have taken the port."""
    return f"127.{1 + os.getpid() % 250}.{group + n // 250}.{1 + n % 250}"


class Etcd:
    """Three members with their data in @p folder.

    @param host where a member listens; nothing: at all addresses, so that each machine can have its own way to it.
    @param enter the words before a command that starts it there."""

    scheme = "http"
    server_options: tuple[str, ...] = ()
    client_options: tuple[str, ...] = ()
    access_keys = ""  # More keys of `cluster.etcd`, each after a comma.

    def __init__(self, folder, host=None, enter=lambda member: []):
        self.folder, self.enter = folder, enter
        self.ports = [2379 + 10 * member if host is None else 2379 for member in range(3)]
        self.hosts = [host(member) if host else "127.0.0.1" for member in range(3)]
        self.listening = self.hosts if host else ["0.0.0.0"] * 3
        self.urls = [f"{self.scheme}://{name}:{port}" for name, port in zip(self.hosts, self.ports)]
        self.peers = [f"http://{name}:{port + 1}" for name, port in zip(self.hosts, self.ports)]
        self.members = [None] * 3
        for member in range(3):
            self.start(member)
        until("etcd answers", self.leader, 60, 0.2)

    def start(self, member):
        peers = ",".join(f"m{i}={peer}" for i, peer in enumerate(self.peers))
        url, peer = self.urls[member], self.peers[member]
        with open(self.folder / f"log-etcd-{member}", "ab") as log:
            self.members[member] = subprocess.Popen(
                [*self.enter(member), "etcd", "--name", f"m{member}", "--data-dir", f"{self.folder}/etcd-{member}",
                 "--listen-client-urls", f"{self.scheme}://{self.listening[member]}:{self.ports[member]}",
                 "--advertise-client-urls", url, "--listen-peer-urls", peer,
                 "--initial-advertise-peer-urls", peer, "--initial-cluster", peers, "--log-level", "error", *self.server_options],
                stdout=log, stderr=log, stdin=subprocess.DEVNULL, preexec_fn=die_with_parent)

    def signal(self, member, number):
        self.members[member].send_signal(number)

    def kill(self, member):
        self.members[member].kill()
        self.members[member].wait(10)

    def close(self):
        for process in filter(None, self.members):
            process.kill()
            process.wait(10)

    def pids(self):
        return [process.pid for process in self.members]

    def ctl(self, *arguments):
        """What etcdctl prints; nothing if it fails."""
        done = subprocess.run([*self.enter(None), "etcdctl", "--endpoints", ",".join(self.urls), *self.client_options, *arguments],
                              capture_output=True, timeout=30, check=False, env={**os.environ, "ETCDCTL_API": "3"})
        return done.stdout if done.returncode == 0 else b""

    def status(self):
        """Of each member that answers: its number, and what it says."""
        try:
            answers = json.loads(self.ctl("endpoint", "status", "-w", "json") or "[]")
        except ValueError:
            return {}
        return {self.urls.index(answer["Endpoint"]): answer["Status"] for answer in answers}

    def urls_by(self, way):
        """The members, as who reaches them at the address @p way knows them."""
        return [f"{self.scheme}://{way}:{port}" for port in self.ports]

    def leader(self):
        """The member that leads, as a list of one; empty if there is none."""
        return [member for member, status in self.status().items() if status.get("leader") == status["header"]["member_id"]]

    def machines(self):
        """How many clustd machines tell of themselves."""
        return len(self.ctl("get", "--prefix", "--keys-only", f"/clustd/{NAME}/machines/").split())


class ProtectedEtcd(Etcd):
    """An etcd as docs/ETCD.md recommends it: with TLS, client certificates and a login. Clients reach it at `addresses`."""

    scheme = "https"

    def __init__(self, folder: pathlib.Path, addresses: list[str]) -> None:
        def issue(name: str, subject: str, *options: str) -> None:
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "365",
                            "-keyout", f"{name}.key", "-out", f"{name}.pem", "-subj", subject, *options], cwd=folder, capture_output=True, check=True)

        signed = ("-CA", "ca.pem", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE")
        issue("ca", "/O=authority")
        issue("server", "/O=etcd", *signed, "-addext", "subjectAltName=IP:" + ",IP:".join(["127.0.0.1", *addresses]))
        issue("client", "/O=clustd", *signed)
        issue("root", "/CN=root", *signed)  # With this name, etcdctl needs no login, which would add to the load.
        (folder / "password").write_text("secret")
        (folder / "password").chmod(0o600)
        self.server_options = (f"--cert-file={folder}/server.pem", f"--key-file={folder}/server.key", f"--trusted-ca-file={folder}/ca.pem",
                               "--client-cert-auth")
        self.client_options = (f"--cacert={folder}/ca.pem", f"--cert={folder}/root.pem", f"--key={folder}/root.key")
        self.access_keys = (f", ca_file: {folder}/ca.pem, cert_file: {folder}/client.pem, key_file: {folder}/client.key"
                            f", user: clustd, password_file: {folder}/password")
        super().__init__(folder)
        for command in ("user add root:secret", "user add clustd:secret", "role add clustd", "user grant-role clustd clustd",
                        "role grant-permission clustd --prefix=true readwrite /clustd/", "auth enable"):
            if not self.ctl(*command.split()):
                raise Failure(f"etcdctl {command} failed")


class Fleet(LoopbackCluster):
    """Machines that know of each other only through etcd.

    @param host where machine i listens. @param enter the words before a command that starts it there.
    @param way the address by which it reaches an etcd that listens at all."""

    def __init__(self, build, machines, failover_within, folder, etcd, host=lambda i: loopback(0, i), enter=lambda i: [], way=None):
        self.program = str(build / "bin" / "clustd")
        self.stamp = str(build / "tests" / "stamp_service")
        self.folder, self.enter = folder, enter
        self.states = (folder / "states").resolve()
        self.guards = [None] * machines
        for i in range(machines):
            endpoints = ", ".join(f"'{url}'" for url in (etcd.urls_by(way(i)) if way else etcd.urls))
            file = pathlib.Path(self.config(i))
            file.write_text(
                f"server: {{bind_address: {host(i)}, bind_port: 3001, remote_address: 'ws://{host(i)}:3001'}}\n"
                f"cluster:\n  name: {NAME}\n  id: {self.name(i)}\n  secret: '{SECRET}'\n  election: etcd\n"
                f"  etcd: {{endpoints: [{endpoints}]{etcd.access_keys}}}\n  failover_within: {failover_within}s\n"
                f"drivers:\n  - name: stamp\n    type: exec\n    run: ['{self.stamp}', '{self.stamps_of(i)}']\n"
                f"state_dir: {self.states}/{i}\nlog: {{level: warning}}\n")
            file.chmod(0o600)

    def start(self, i):
        with open(self.folder / f"log-{i}", "ab") as log:
            self.guards[i] = subprocess.Popen([*self.enter(i), self.program, "run", "--config", self.config(i)], stdout=log,
                                              stderr=log, stdin=subprocess.DEVNULL, start_new_session=True,
                                              preexec_fn=die_with_parent, env={**os.environ, MARK: self.mark(i)})

    def serving_machine(self, fresh=0.3):
        """The machine whose service has just stamped; nothing if there is none."""
        stamps = [(file.stat().st_mtime, file) for file in self.folder.glob("stamps-*") if file.stat().st_size > 0]
        changed, file = max(stamps, default=(0, None))
        return int(file.name.split("-")[1]) if time.time() - changed < fresh else None

    def wait_served(self, limit, but=None):
        until("a machine serves", lambda: self.serving_machine() not in (None, but), limit, 0.05)
        return self.serving_machine()

    def close(self):
        """All at once, since each look at /proc takes long with hundreds."""
        for number in (signal.SIGSTOP, signal.SIGKILL):
            for pids in marked_under(self.folder.name).values():
                for pid in pids:
                    try:
                        os.kill(pid, number)
                    except ProcessLookupError:
                        pass
        for i, guard in enumerate(self.guards):
            if guard:
                guard.wait(10)
            self.guards[i] = None


class Stamps:
    """When services ran, by the files of their stamps."""

    def __init__(self, files, since):
        """@param since nanoseconds of CLOCK_BOOTTIME; what was before is left out"""
        self.all, runs = [], {}
        for file in files:
            for line in file.read_text().splitlines():
                words = line.split()
                if len(words) == 3 and (at := int(words[2])) >= since:
                    self.all.append(at)
                    first, _ = runs.get((file, words[0]), (at, at))
                    runs[file, words[0]] = (first, at)
        self.all.sort()
        self.runs = sorted(runs.values())

    def longest_gap(self):
        """Seconds without a service, until now."""
        times = [*self.all, boot_ns()]
        return max((b - a for a, b in zip(times, times[1:])), default=0) / 1e9

    def together(self):
        """Seconds for which two ran at once, at the most."""
        longest, last = 0, 0
        for first, end in self.runs:
            longest = max(longest, min(last, end) - first)
            last = max(last, end)
        return longest / 1e9


class Folder:
    """For all files of a run. Gone with it; after a failure the logs stay.

    The states of the machines are kept in memory: else all of them would write to the disk on which this etcd waits."""

    def __enter__(self):
        self.path = pathlib.Path(tempfile.mkdtemp(prefix="clustd-fleet-"))
        self.states = pathlib.Path(tempfile.mkdtemp(prefix="clustd-fleet-", dir="/dev/shm"))
        (self.path / "states").symlink_to(self.states)
        return self.path

    def __exit__(self, kind, *_):
        if kind and issubclass(kind, Failure):
            kept = pathlib.Path(tempfile.mkdtemp(prefix="clustd-fleet-failed-"))
            for log in self.path.glob("log-*"):
                shutil.copy(log, kept)
            print(f"logs are in {kept}", flush=True)
        shutil.rmtree(self.path, ignore_errors=True)
        shutil.rmtree(self.states, ignore_errors=True)
