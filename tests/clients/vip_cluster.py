"""Three servers with virtual IPs for name_service.py, which runs on all of them. Their ids are cm-1 to cm-3."""

import contextlib
import itertools
import json
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile

import topology
from rig import steps
from rig.checks import Failure, check, run, until
from rig.network import Network
from rig.processes import remove_cgroups
from rig.worker_cluster import PATIENCE, cut_power
from tcp_clients import Connection, Reconnecting
from topology import CONTAINERS, DUAL_PORT, ETCD, IPV4_PORT, IPV6_PORT, SERVERS, VIP4, VIP6

SERVICE = str(pathlib.Path(__file__).resolve().with_name("name_service.py"))
ETCD_URL = f"http://{Network.address(ETCD)}:2379"
# A connection is covered when it is 2 s old. The rest is for a busy host.
COVERED_AGE = 4
# The new master sends its last tickle within this many seconds.
TICKLE_WINDOW = 10

CONFIG = """cluster:
  name: {name}
  id: cm-{number}
  secret: '{secret}'
{election}
state_dir: {state}
drivers:
  - {{name: service, type: exec, run_on: all, run: {service}}}
  - {{name: worker, type: exec, run: 'echo $$ >{worker}; exec sleep infinity', suspend: true}}
  - {{name: address, type: vip, address: ['{vip4}/24', '{vip6}/64'], interface: eth0{vip_keys}}}
{later_drivers}"""


class VipCluster:
    """Use play(). The driver `worker` does nothing, and exists so that a test can make a driver fail."""

    def __init__(self, network, directory, program):
        self.network, self.directory = network, directory
        self.name = f"clients-{os.getpid()}"
        self.program = shutil.copy(program, directory / "clustd")
        self.files = directory / "files"  # Everything that clustd and etcd write
        self.files.mkdir()
        self.guards = {}
        self.kept = []  # Connections that outlast their step
        self._secret = run(program, "keygen").split()[-1]
        self._processes, self._clients = [], []
        self._source_ports = itertools.count(20000)  # Below the ephemeral ports

    def path(self, machine, suffix):
        return self.files / f"cm-{machine + 1}.{suffix}"

    def configure(self, vip_keys="", has_etcd=False, later_drivers=""):
        members = ", ".join(f"{{id: cm-{i + 1}, uri: 'ws://{Network.address(i)}:3001'}}" for i in SERVERS)
        election = f"  election: etcd\n  etcd: {{endpoints: ['{ETCD_URL}']}}" if has_etcd else f"  machines: [{members}]"
        for i in SERVERS:
            self.path(i, "yml").touch(0o600)
            self.path(i, "yml").write_text(CONFIG.format(
                name=self.name, number=i + 1, secret=self._secret, election=election, state=self.path(i, "state"), worker=self.path(i, "worker"),
                service=[sys.executable, SERVICE, str(i), f"ipv4:{IPV4_PORT}", f"ipv6:{IPV6_PORT}", f"dual:{DUAL_PORT}"],
                vip4=VIP4, vip6=VIP6, vip_keys=f", {vip_keys}" if vip_keys else "", later_drivers=later_drivers))

    def spawn(self, machine, *words):
        with open(self.path(machine, "log"), "ab") as log:
            self._processes.append(subprocess.Popen([*self.network.enter(machine), *words], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                                    start_new_session=True, env={**os.environ, "DEBUG": "clustd:*"}))
        return self._processes[-1]

    def spawn_service(self, machine, *ports, name=None, program=sys.executable):
        """Starts a service that clustd does not manage."""
        self.spawn(machine, program, SERVICE, str(machine if name is None else name), *(f"dual:{port}" for port in ports))
        until("the service listens", lambda: run(*self.network.enter(machine), "ss", "-Hltn", f"sport = {ports[-1]}"), PATIENCE)

    def add_containers(self):
        topology.add_containers(self.network)
        for server, container in zip(SERVERS, CONTAINERS):
            self.spawn_service(container, DUAL_PORT, name=server)

    def start(self, *machines):
        for machine in machines:
            self.guards[machine] = self.spawn(machine, self.program, "run", "--config", self.path(machine, "yml"))

    def stop(self, machine):
        self.guards[machine].terminate()
        self.guards[machine].wait(PATIENCE)

    def power_off(self, machine):
        cut_power(self.network, machine)

    def boot(self, machine):
        """The namespace has outlived the power cut, so this first removes what a real machine would have forgotten."""
        run(*self.network.enter(machine), "ss", "--kill", "--tcp")
        topology.ip(self.network, machine, f"address flush to {VIP4}", f"address flush to {VIP6}")
        self.network.unplug(machine, True)
        self.start(machine)

    def command(self, machine, *words):
        return subprocess.run([*self.network.enter(machine), self.program, *words, "--config", self.path(machine, "yml")],
                              capture_output=True, text=True, timeout=2 * PATIENCE, check=False)

    def expect(self, machine, *words):
        done = self.command(machine, *words)
        check(f"clustd {' '.join(words)}: {done.stdout}{done.stderr}", done.returncode == 0)

    def status(self, machine):
        return json.loads(self.command(machine, "status", "--json").stdout or "{}")

    def await_master(self, without=None):
        def find():
            statuses = ((i, self.status(i)) for i in SERVERS if i != without)
            return next(([i] for i, status in statuses if status.get("active") and status["master"] == f"cm-{i + 1}"), None)

        return until("a master serves", find, PATIENCE)[0]

    def await_redundancy(self):
        """Returns the master, once the service listens everywhere and a switchover would succeed."""
        for i in SERVERS:
            until(f"cm-{i + 1} listens", lambda: run(*self.network.enter(i), "ss", "-Hltn", f"sport = {DUAL_PORT}"), PATIENCE)
            until(f"cm-{i + 1} reports that a machine may fail", lambda: self.status(i).get("can_lose"), PATIENCE)
        master = self.await_master()
        until("a switchover is possible", lambda: self.command(master, "switchover", "--dry-run").returncode == 0, PATIENCE)
        return master

    def switch_over(self, master, *words):
        """Returns the successor."""
        self.expect(master, "switchover", *words)
        return self.await_master(without=master)

    def connect(self, routes):
        """The connections are closed after the step, as are those of connect_again_and_again()."""
        return [self._open(Connection, route) for route in routes]

    def connect_again_and_again(self, routes, keeps_port=False):
        return [self._open(Reconnecting, route, next(self._source_ports) if keeps_port else 0) for route in routes]

    def _open(self, client_type, route, *arguments):
        try:
            self._clients.append(client_type(self.network, route, *arguments))
        except OSError as error:
            raise Failure(f"the client {route.name} cannot connect: {error}") from error
        return self._clients[-1]

    def check_privacy(self):
        """No file may contain a client's address as text, in binary, or in hexadecimal."""
        for file in self.files.rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                content = file.read_bytes() if file.is_file() else b""
                for address in topology.client_addresses():
                    packed = socket.inet_pton(socket.AF_INET6 if ":" in address else socket.AF_INET, address)
                    check(f"{file.relative_to(self.files)} contains the client's address {address}",
                          not any(form in content for form in (address.encode(), packed, packed.hex().encode())))

    def finish_step(self):
        while self._clients:
            self._clients.pop().close()
        self.check_privacy()

    def print_logs(self):
        for machine in SERVERS:
            lines = self.path(machine, "log").read_text().splitlines() if self.path(machine, "log").exists() else []
            print(f"---- cm-{machine + 1} ----", *lines[-100:], sep="\n", flush=True)

    def close(self):
        for process in self._processes:
            process.kill()  # It may not have entered its namespace yet.
            process.wait()
        for machine in SERVERS:
            self.power_off(machine)
        remove_cgroups(self.name)


def set_up(cluster):
    cluster.configure()
    cluster.start(*SERVERS)
    cluster.await_redundancy()


def play(doc, story, programs=(), cluster_type=VipCluster):
    """Runs the story on a VipCluster, and returns the exit code. After each step, it searches all files for the clients' addresses."""
    parser = steps.parser(doc, story)
    parser.add_argument("--program", required=True, help="clustd")
    options = parser.parse_args()
    probe = subprocess.run("unshare --net nft add table bridge probe", shell=True, capture_output=True, check=False)
    steps.skip_unless(os.geteuid() == 0 and probe.returncode == 0, "root, network namespaces and nftables on bridges")
    for program in ("ss", *programs):
        steps.skip_unless(shutil.which(program), program)
    steps.exit_on_signals()
    with Network(topology.MACHINES) as network, tempfile.TemporaryDirectory(prefix="clustd-clients-") as directory, \
            contextlib.closing(cluster_type(network, pathlib.Path(directory), options.program)) as cluster:
        topology.wire(network)
        if code := steps.run(story, options, cluster, cluster.finish_step):
            cluster.print_logs()
        return code
