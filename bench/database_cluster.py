"""Three machines with PostgreSQL behind a virtual IP, and a fourth for the clients."""

import contextlib
import os
import pathlib
import re
import tempfile
from collections.abc import Iterator

from rig import ROOT, steps
from rig.checks import check, run, until
from rig.network import Network
from rig.postgresql import PATIENCE, Machine, bin_dir, run_apart, start_pooler

CLIENT = 3
ADDRESS = Network.address(99)
POOLER = f"host={Network.address(CLIENT)} port=6432 user=app"
[MANUAL_PARAMETERS] = re.findall(r"^host=10\.0\.0\.100 (.*)$", (ROOT / "docs/drivers/postgresql.md").read_text(encoding="utf-8"), re.M)
CONNECTION = f"host={ADDRESS} user=app dbname=postgres {MANUAL_PARAMETERS}"


class DatabaseCluster:
    """clustd manages the database."""

    loop_wait = 0  # Seconds between two checks, for a manager that polls the database.
    replica_count = 2

    def __init__(self, program: pathlib.Path, folder: pathlib.Path, network: Network) -> None:
        self.folder, self.network = folder, network
        self.machines = [Machine(network, i, folder, program, bin_dir()) for i in range(CLIENT)]

    def set_up(self, is_synchronous: bool, has_pooler: bool) -> None:
        secret = run(self.machines[0].program, "keygen").split()[-1]
        self.machines[0].create()
        keys = f"    synchronous: {str(is_synchronous).lower()}\n  - {{name: address, type: vip, address: {ADDRESS}/24, interface: eth0}}\n"
        keys += f"  - {{name: pooler, type: pgbouncer, poolers: ['{POOLER}']}}\n" if has_pooler else ""
        for machine in self.machines:
            machine.configure(self.machines, secret, keys)
            self.boot(machine)

    def boot(self, machine: Machine) -> None:
        machine.start()

    def primary(self) -> Machine:
        """Waits until all replicas stream."""
        return until("a primary and its replicas", lambda: next((one for one in self.machines if one.follower_count() == self.replica_count), None), PATIENCE)

    def switch_over(self) -> None:
        done = self.primary().command("switchover", "--wait", "30s")
        check(done.stderr, done.returncode == 0)


@contextlib.contextmanager
def open_cluster(program: pathlib.Path, is_synchronous: bool, has_pooler: bool, kind: type[DatabaseCluster] = DatabaseCluster,
                 network_type: type[Network] = Network) -> Iterator[DatabaseCluster]:
    if os.geteuid() != 0 or not bin_dir():
        raise SystemExit("needs root and PostgreSQL")
    run_apart()
    steps.exit_on_signals()
    with tempfile.TemporaryDirectory(prefix="clustd-pg-") as folder, network_type(CLIENT + 1) as network, contextlib.ExitStack() as stack:
        os.chmod(folder, 0o755)
        cluster = kind(program.resolve(), pathlib.Path(folder), network)
        if has_pooler:
            stack.callback(stack.enter_context(start_pooler(cluster.folder, network.enter(CLIENT), ADDRESS)).kill)
        for machine in cluster.machines:
            stack.callback(machine.cut_power)
        cluster.set_up(is_synchronous, has_pooler)
        cluster.primary()
        yield cluster
