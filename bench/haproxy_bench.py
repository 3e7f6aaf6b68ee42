#!/usr/bin/env python3
"""How many requests are lost when the master changes behind HAProxy?

Usage: haproxy_bench.py BUILD_DIR [--rate 1000] [--rounds 5] [--kinds power,switchover] [--agent]
Three real daemons on loopback keep a small web server on one of them; HAProxy, with the backend of docs/HTTP.md, finds it and
passes requests on. They are sent at an even rate, whatever happens to those before; whatever is not answered with 200
within five seconds is lost. Prints for each way to lose a master: requests lost, the longest that one waited for its answer, and
the longest time in which none was answered: min, median, max. Everything it started is ended when it ends.
"""

import argparse
import asyncio
import os
import pathlib
import re
import resource
import signal
import subprocess
import sys
import time

from cluster_bench import FAULTS, LoopbackCluster, end_marked, free_ports, head, show
from rig.checks import Failure
from rig.processes import MARK, children

TIMEOUT = 5.0
KINDS = ["upgrade", "daemon", "power", "child", "stop", "term", "switchover"]
DOCS = pathlib.Path(__file__).parent.parent / "docs/HTTP.md"
REQUEST = b"GET / HTTP/1.1\r\nHost: x\r\n\r\n"
REPLY = b"HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nok\n"


def upgrade_all(cluster, _):
    for i in range(3):
        done = subprocess.run([cluster.program, "upgrade", "--config", cluster.config(i)], capture_output=True, text=True,
                              timeout=60, check=False)
        if done.returncode != 0:
            raise cluster.fail(f"upgrade: {done.stderr}")
        cluster.wait_reachable(i, 3)
        time.sleep(2)  # Until it votes again


def kill_daemon(cluster, master):
    """What listens, below the runner."""
    daemon, = [pid for pid in children(cluster.child(master)) if pathlib.Path(f"/proc/{pid}/comm").read_text() == "clustd\n"]
    os.kill(daemon, signal.SIGKILL)
    time.sleep(1)


# What the service should not notice.
IN_PLACE = {
    "upgrade": ("upgrade of all machines", upgrade_all),
    "daemon": ("kill -9 of the daemon that listens", kill_daemon),
}


async def serve(port):
    """The service: answers every request alike, on connections that are kept."""

    class Connection(asyncio.Protocol):
        def connection_made(self, transport):
            self.transport = transport

        def data_received(self, data):
            self.transport.write(REPLY * data.count(b"\r\n\r\n"))

    server = await asyncio.get_running_loop().create_server(Connection, "127.0.0.1", port, reuse_address=True)
    await server.serve_forever()


def haproxy_file(listen, services, https, agents):
    """The backend of docs/HTTP.md with the ports of this run."""
    backend = re.search(r"```\n(backend web\n.*?)```", DOCS.read_text(), re.DOTALL)[1]
    for i, (service, http) in enumerate(zip(services, https)):
        agent = f" agent-check agent-port {agents[i]} agent-inter 250ms" if agents else ""
        backend = backend.replace(f"10.0.0.{i + 1}:8080 check", f"127.0.0.1:{service} check port {http}{agent}")
    return f"""
global
    maxconn 8000
defaults
    mode http
    timeout client 30s
    timeout server 30s
frontend clients
    bind 127.0.0.1:{listen}
    default_backend web
{backend}"""


class Connection(asyncio.Protocol):
    """A client's, for one request at a time."""

    def __init__(self, load, began):
        self.load, self.began, self.heard = load, began, b""

    def connection_made(self, transport):
        self.transport = transport
        transport.write(REQUEST)

    def ask(self, now):
        self.began, self.heard = now, b""
        self.transport.write(REQUEST)

    def data_received(self, data):
        self.heard += data
        if not self.heard.startswith(b"HTTP/1.1 200"[:len(self.heard)]):
            self.transport.close()
        elif self.heard.endswith(b"\r\n\r\nok\n"):
            self.load.note_answer(self.began)
            self.began = None
            self.load.idle.append(self)

    def connection_lost(self, _):
        if self.began is None:
            self.load.idle.remove(self)


class Load:
    """Requests at an even rate. All that are not answered in time are lost."""

    def __init__(self, port, rate):
        self.port, self.rate = port, rate
        self.sent, self.answers, self.longest, self.idle, self.opening = 0, [], 0, [], set()

    def note_answer(self, began):
        now = time.monotonic()
        if now - began <= TIMEOUT:
            self.answers.append(now)
            self.longest = max(self.longest, now - began)

    def send(self, now):
        self.sent += 1
        if self.idle:
            self.idle.pop().ask(now)
            return
        task = asyncio.ensure_future(self.open(now))
        self.opening.add(task)
        task.add_done_callback(self.opening.discard)

    async def open(self, began):
        try:
            await asyncio.get_running_loop().create_connection(lambda: Connection(self, began), "127.0.0.1", self.port)
        except OSError:
            pass  # Lost

    async def keep_sending(self, until):
        """Until @p until is done, and for two seconds more."""
        due, end = time.monotonic(), None
        while end is None or due < end:
            now = time.monotonic()
            while due <= now:
                self.send(now)
                due += 1 / self.rate
            if end is None and until.done():
                end = now + 2
            await asyncio.sleep(max(0.001, due - time.monotonic()))

    async def run(self, happening):
        """Requests lost, and milliseconds of the longest wait and without any answer, while @p happening, a blocking call, goes on."""
        await self.keep_sending(asyncio.ensure_future(asyncio.sleep(0)))
        await asyncio.sleep(0.5)
        if len(self.answers) < self.sent:
            raise Failure(f"{self.sent - len(self.answers)} of {self.sent} requests were lost before anything happened")
        started = asyncio.ensure_future(asyncio.to_thread(happening))
        self.answers, self.sent, self.longest = [], 0, 0
        await self.keep_sending(started)
        started.result()
        end = time.monotonic() + TIMEOUT
        while len(self.answers) < self.sent and time.monotonic() < end:
            await asyncio.sleep(0.1)
        silence = max(b - a for a, b in zip(self.answers, self.answers[1:]))
        return self.sent - len(self.answers), 1000 * self.longest, 1000 * silence


def measure(build, rate, rounds, kinds, with_agent):
    ports = free_ports(10)
    listen, services, https, agents = ports[0], ports[1:4], ports[4:7], ports[7:10]
    cluster = LoopbackCluster(build, 3, drivers=lambda i: (
        f"drivers:\n  - name: web\n    type: exec\n    run: [{sys.executable}, {os.path.abspath(__file__)}, --serve, '{services[i]}']\n"
        f"http: {{bind: '127.0.0.1:{https[i]}', agent: '127.0.0.1:{agents[i]}'}}\n"))
    mark = f"{cluster.folder.name}/haproxy"
    try:
        file = cluster.folder / "haproxy.cfg"
        file.write_text(haproxy_file(listen, services, https, agents if with_agent else None))
        with open(cluster.folder / "log-haproxy", "wb") as log:
            haproxy = subprocess.Popen(["haproxy", "-db", "-f", file], stdout=log, stderr=log, stdin=subprocess.DEVNULL,
                                       env={**os.environ, MARK: mark})
        for i in range(3):
            cluster.start(i)
        cluster.wait_master()
        if haproxy.poll() is not None:
            raise cluster.fail("HAProxy has ended")
        for word in kinds:
            name, fault = (FAULTS | IN_PLACE)[word]
            results = []
            # The third death within a minute moves the role.
            for _ in range(min(rounds, 2) if word == "daemon" else rounds):
                master = cluster.wait_master()
                cluster.wait_reachable(master, 3)
                time.sleep(3)

                def happen():
                    fault(cluster, master)
                    if word in IN_PLACE:
                        if cluster.wait_master() != master:
                            raise cluster.fail("the role has moved")
                        return
                    cluster.wait_master(among=[i for i in range(3) if i != master], differs=cluster.name(master))

                results.append(asyncio.run(Load(listen, rate).run(happen)))
                if word != "switchover" and word not in IN_PLACE:
                    cluster.power_off(master)
                    cluster.start(master)
            for what, values, unit in zip(("requests lost", "longest wait", "no answers for"), zip(*results), ("", "ms", "ms")):
                show(f"{name}: {what}", values, unit)
    finally:
        end_marked(mark)
        cluster.close()


def main():
    if sys.argv[1:2] == ["--serve"]:
        asyncio.run(serve(int(sys.argv[2])))
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--rate", type=int, default=1000, help="requests a second")
    parser.add_argument("--rounds", type=int, default=5, help="of each kind")
    parser.add_argument("--kinds", type=lambda text: text.split(","), default=KINDS, help=",".join(KINDS))
    parser.add_argument("--agent", action="store_true", help="HAProxy asks the agent-check too")
    options = parser.parse_args()
    # Requests that wait have a connection each.
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    head(f"{options.rate} requests a second through HAProxy" + (" with agent-check" if options.agent else ""))
    measure(options.build.resolve(), options.rate, options.rounds, options.kinds, options.agent)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    try:
        main()
    except Failure as failure:
        sys.exit(f"bench: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
