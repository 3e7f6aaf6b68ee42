"""Real daemons in network namespaces, and one more namespace for the desktop and Prometheus."""

import contextlib
import json
import os
import pathlib
import subprocess
import tempfile

from rig.checks import check, run, until
from rig.network import Network
from rig.postgresql import Machine, bin_dir

VIP = "10.99.77.100"
PATIENCE = 120
DRIVER_OUTPUT = "no space left on device"


class Cluster(contextlib.ExitStack):
    def create(self, program, size):
        self.program = program
        self.network = self.enter_context(Network(size + 1))
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="clustd-views-")))
        self.folder.chmod(0o755)
        self.machines = [Machine(self.network, i, self.folder, program, bin_dir()) for i in range(size)]
        self.connected = list(self.machines)
        self.desktop = self.network.enter(size)
        for machine in self.machines:
            self.callback(machine.end)

    def drivers(self, machine, service):
        def unless(name):
            return f"if test -e {self.folder}/{name}; then echo {DRIVER_OUTPUT}; exit 1; fi"

        web = f"  - {{name: web, type: exec, run: sleep infinity, suspend: true, restarts: 0, timeouts: {{start: 5s}}, check_interval: 1s, check: '{unless('web')}'}}\n"
        probe = f"  - {{name: storage, type: check, check_interval: 1s, check: '{unless('storage')}'"
        preflight = f"  - {{name: web, type: exec, run: sleep infinity, preflight: '{unless(f'preflight-{machine.id}')}'}}\n"
        return {"web": web, "preflight": preflight, "check": web + probe + "}\n", "redundancy": web + probe + ", redundancy: true, on_failure: ignore}\n",
                "postgresql": f"  - name: db\n    type: postgresql\n    synchronous: false\n    max_lag: 1MB\n    connection: sslmode=prefer\n{machine.place()}"}[service]

    def start(self, service="web", election=lambda machine: "election: quorum"):
        """Starts all machines with a new secret."""
        secret = run(self.program, "keygen").split()[-1]
        members = ", ".join(f"{{uri: 'ws://{one.host}:3001', id: {one.id}}}" for one in self.machines)
        if service == "postgresql":
            self.machines[0].create()
        for machine in self.machines:
            peers = "" if "etcd" in election(machine) else f", machines: [{members}]"
            write_private(machine.folder / "config.yml", f"""
cluster: {{name: shop, id: {machine.id}, secret: '{secret}', priority: {100 - machine.index}, failover_within: 4s, {election(machine)}{peers}}}
timing: {{suspension: 5m}}
http: {{bind: '{machine.host}:3080'}}
state_dir: {machine.folder}/state
drivers:
{self.drivers(machine, service)}  - {{name: address, type: vip, interface: eth0, address: {VIP}/24}}
""")
            machine.start()
        write_private(self.folder / "token", self.command("token", "observer", "alice"))

    def await_verdict(self, verdict):
        until(f"{verdict} on all machines", lambda: all(one.status().get("verdict") == verdict for one in self.connected), PATIENCE, 0.5)

    def command(self, *words):
        done = self.connected[0].command(*words)
        check(f"{words}: {done.stderr}", done.returncode == 0)
        return done.stdout

    def unplug(self, *indexes):
        """The machines keep running, and close no connection."""
        for index in indexes:
            self.network.unplug(index, False)
            self.connected.remove(self.machines[index])

    def get(self, machine, path):
        """Requests the path on the machine itself, which also works while it is unplugged."""
        return run(*machine.enter("curl", "--noproxy", "*", "-fsSm", "30", f"http://{machine.host}:3080/{path}"))

    def last_verdict_event(self, machine):
        lines = machine.command("events", "--json", "--event", "verdict-changed").stdout.splitlines()
        return json.loads(lines[-1])["detail"] if lines else {}

    def access(self, machine):
        return ["--connect", f"ws://{machine.host}:3001", "--token-file", str(self.folder / "token")]

    def spawn(self, *words, **options):
        """Starts a program on the desktop. It ends with the cluster."""
        process = self.enter_context(subprocess.Popen([*self.desktop, *words], text=True, **options))
        self.callback(process.terminate)
        return process

    def open_monitor(self):
        """Starts the clustd-monitor that lies next to the program, and returns a function that saves a screenshot."""
        # Without a socket file, the display exists only in the desktop's network namespace.
        server = self.spawn("Xvfb", "-displayfd", "1", "-noreset", "-nolisten", "unix", "-screen", "0", "1400x900x24", stdout=subprocess.PIPE)
        session = ["env", "-i", f"PATH={os.environ['PATH']}", f"DISPLAY=:{server.stdout.readline().strip()}", f"HOME={self.folder}", "LANG=C.UTF-8",
                   "DBUS_SESSION_BUS_ADDRESS=disabled:", "DBUS_SYSTEM_BUS_ADDRESS=disabled:"]
        self.spawn(*session, "openbox", "--startup", f"touch {self.folder}/desktop", stderr=subprocess.DEVNULL)
        until("the window manager", (self.folder / "desktop").exists, PATIENCE)
        monitor = self.spawn(*session, self.program.with_name("clustd-monitor"), *self.access(self.machines[0]), stderr=subprocess.DEVNULL)
        until("the monitor's connection", lambda: f"pid={monitor.pid}," in run(*self.desktop, "ss", "-tnp", "state", "established"), PATIENCE)
        return lambda path: run(*self.desktop, *session, "import", "-window", "root", path)


def write_private(path, text):
    path.touch(0o600)
    path.write_text(text)
