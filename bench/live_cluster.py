"""A live cluster of any number of machines on loopback, for those who look at it from outside: pictures of the
monitor, and what it costs to watch."""
import contextlib
import json
import pathlib
import random
import shutil
import socket
import subprocess
import tempfile
import time

import cables
from cluster_bench import LoopbackCluster, marked
from rig.checks import Failure

VOTERS = 7  # More than that is not advised; the others are standbys


def quiet_ports(count):
    """Free ports that the system gives to nobody else: those of outgoing connections may be taken before we listen."""
    end = int(pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    ports = []
    while len(ports) < count:
        port = random.randrange(max(1024, end - 12000), end)
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            if port not in ports:
                ports.append(port)
    return ports


class LiveCluster(LoopbackCluster):
    """NAMES are the machines' ids. SERVICE is the line of a driver, as YAML. With cables, machines can be cut off."""

    def __init__(self, build, title, names, service="{name: web, type: exec, run: [/bin/sleep, '86400']}", cut=False):
        self.program = str(build / "bin" / "clustd")
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="clustd-live-"))
        self.names, self.title = names, title
        self.secret = subprocess.run([self.program, "keygen"], capture_output=True, text=True, check=True).stdout.strip()
        # Many daemons on a small computer are slow to answer; that is no fault of theirs.
        self.failover_within = "2s" if len(names) <= 7 else "20s"
        self.guards = [None] * len(names)
        self.own_ports = quiet_ports(len(names))
        self.relays = [cables.Relay(port, self.pids_of) for port in self.own_ports] if cut else []
        self.ports = [relay.port for relay in self.relays] or self.own_ports
        self.set_service(service)
        self.token = self.folder / "observer.token"
        self.token.write_text(self.run(0, "token", "observer", "alice"))
        self.token.chmod(0o600)

    def name(self, i):
        return self.names[i]

    def role(self, i):
        return "voter" if i < VOTERS else "standby"

    def pids_of(self, name):
        return marked(self.mark(self.names.index(name)))

    def set_service(self, service, failover_within=None):
        """Writes the files anew. Running machines must be told: reload()."""
        self.failover_within = failover_within or self.failover_within
        for i, port in enumerate(self.own_ports):
            others = "".join(f"    - {{uri: 'ws://127.0.0.1:{other}', id: {self.name(n)}, role: {self.role(n)}}}\n"
                             for n, other in enumerate(self.ports) if n != i)
            file = pathlib.Path(self.config(i))
            file.write_text(
                f"server: {{bind_address: 127.0.0.1, bind_port: {port}, remote_address: 'ws://127.0.0.1:{self.ports[i]}'}}\n"
                f"cluster:\n  name: {self.title}\n  id: {self.name(i)}\n  secret: '{self.secret}'\n  role: {self.role(i)}\n"
                f"  failover_within: {self.failover_within}\n  machines:\n{others}"
                f"drivers:\n  - {service}\nstate_dir: {self.folder}/state-{i}\nlog: {{level: warning}}\n")
            file.chmod(0o600)

    def run(self, i, *words):
        done = subprocess.run([self.program, *words, "--config", self.config(i)], capture_output=True, text=True, timeout=60,
                              check=False)
        if done.returncode and not done.stdout:
            raise self.fail(f"clustd {' '.join(words)}: {done.stderr.strip()}")
        return done.stdout

    def reload(self):
        for i, guard in enumerate(self.guards):
            if guard:
                self.run(i, "reload")

    def start_all(self, at_once=5):
        """A few at a time, so that those that run already are not starved."""
        for first in range(0, len(self.names), at_once):
            batch = range(first, min(first + at_once, len(self.names)))
            for i in batch:
                self.start(i)
            for i in batch:
                self.wait(i, lambda status: True, 60)
        self.wait(0, lambda s: s["active"] and len(s["nodes"]) == len(self.names)
                  and all(n["link"] in ("up", "self") and n["state"] in ("active", "follower") for n in s["nodes"]), 180)

    def wait(self, i, wanted, seconds=30):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            try:
                status = json.loads(self.run(i, "status", "--json"))
                # A daemon that does not answer yet is told of by other keys.
                if "nodes" in status and wanted(status):
                    return status
            except (ValueError, Failure):
                pass
            time.sleep(0.2)
        raise self.fail(f"{self.title}: what was waited for did not happen within {seconds} s")

    def master(self, i=0):
        return self.names.index(self.wait(i, lambda s: s["active"])["master"])

    def cut_off(self, i):
        """Machine I and the others do not hear each other any more."""
        for n, relay in enumerate(self.relays):
            relay.cut([self.name(m) for m in range(len(self.names)) if m != i] if n == i else [self.name(i)])

    def seen_from(self, i):
        """Options of clustd-monitor."""
        return ["--connect", f"ws://127.0.0.1:{self.ports[i]}", "--token-file", self.token]

    def close(self):
        for relay in self.relays:
            relay.close()
        super().close()
        shutil.rmtree(self.folder, ignore_errors=True)
