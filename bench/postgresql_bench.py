#!/usr/bin/env python3
"""How long do the clients of a database wait when its primary is lost?

Usage: postgresql_bench.py BUILD_DIR [--rounds 5] [--synchronous] [--pooler]
Three machines, each in a network namespace, and a client in a fourth: it writes a row every 10 ms over a floating address, with the
connection string of docs/drivers/postgresql.md. Prints for each way to lose the primary the longest time between two
confirmed writes, in seconds: median, and all. --pooler: through PgBouncer, on the client's machine. Needs root and PostgreSQL."""

import argparse
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "tests/postgresql"))
from machines import WHERE, Machine, bin_dir, run_apart, start_pooler, until  # noqa: E402
from network import Network  # noqa: E402  # of tests/chaos, which machines has found

CLIENT = 3
ADDRESS = Network.address(CLIENT).rsplit(".", 1)[0] + ".100"
INTERVAL = 0.01
POOLER = f"host={Network.address(CLIENT)} port=6432 user=app"
POOLER_DRIVER = f"  - {{name: pooler, type: pgbouncer, poolers: ['{POOLER}']}}\n"


class Client(threading.Thread):
    """Writes one row after the other, and connects again when that fails."""

    def __init__(self, network: Network, programs: pathlib.Path, where: str) -> None:
        super().__init__(daemon=True)
        self.command = [*network.enter(CLIENT), str(programs / "psql"), "-XAt", "-v", "ON_ERROR_STOP=1", where]
        self.last = time.monotonic()
        self.longest = 0.0
        self.count = self.number = 0
        self.is_over = False
        self.psql: subprocess.Popen[str] | None = None

    def run(self) -> None:
        while not self.is_over:
            try:
                with subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True,
                                      bufsize=1) as self.psql:
                    self.write(self.psql)
                    self.psql.kill()
            except OSError:
                pass

    def write(self, psql: subprocess.Popen[str]) -> None:
        """Until the connection is lost."""
        assert psql.stdin and psql.stdout
        while True:
            self.number += 1
            psql.stdin.write(f"INSERT INTO written VALUES ({self.number});\n")
            if psql.stdout.readline().strip() != "INSERT 0 1":
                return
            self.confirm()
            time.sleep(INTERVAL)

    def end(self) -> None:
        self.is_over = True
        if self.psql:
            self.psql.kill()
            self.join()

    def confirm(self) -> None:
        now = time.monotonic()
        self.longest = max(self.longest, now - self.last)
        self.last = now
        self.count += 1

    def gap(self) -> float:
        """Since the last call, once it writes steadily again."""
        before = self.count
        until("the client writes again", lambda: self.count > before + 100)
        longest, self.longest = self.longest, 0.0
        return longest


class Cluster:
    def __init__(self, program: pathlib.Path, folder: pathlib.Path, network: Network, is_synchronous: bool, drivers: str = "") -> None:
        self.network = network
        self.machines = [Machine(network, i, folder, program, bin_dir()) for i in range(CLIENT)]
        secret = subprocess.run([program, "keygen"], check=True, capture_output=True, text=True).stdout.split()[-1]
        self.machines[0].create()
        keys = f"    synchronous: {str(is_synchronous).lower()}\n  - {{name: address, type: vip, address: {ADDRESS}/24, interface: eth0}}\n{drivers}"
        for machine in self.machines:
            machine.configure(self.machines, secret, keys)
            machine.start()

    def primary(self) -> Machine:
        """Once all of them have the data."""
        sql = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND application_name LIKE 'cm-%'"
        return until("a primary and two replicas", lambda: next((machine for machine in self.machines if machine.ask(sql) == "2"), None))

    def power_cut(self, client: Client) -> float:
        machine = self.primary()
        self.network.unplug(machine.index, False)
        machine.cut_power()
        gap = client.gap()
        self.network.unplug(machine.index, True)
        machine.start()
        return gap

    def server_killed(self, client: Client) -> float:
        os.kill(int((self.primary().data / "postmaster.pid").read_text(encoding="utf-8").split()[0]), signal.SIGKILL)
        return client.gap()

    def switch_over(self) -> None:
        done = self.primary().command("switchover", "--wait", "30s")
        if done.returncode != 0:
            raise SystemExit(done.stderr)

    def switchover(self, client: Client) -> float:
        self.switch_over()
        return client.gap()


def measure(cluster: Cluster, client: Client, rounds: int) -> None:
    for fault in (cluster.power_cut, cluster.server_killed, cluster.switchover):
        gaps = []
        for _ in range(rounds):
            cluster.primary()
            client.gap()
            gaps.append(fault(client))
        print(f"{fault.__name__}: {statistics.median(gaps):.2f}  ({', '.join(f'{gap:.2f}' for gap in sorted(gaps))})", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--synchronous", action="store_true")
    parser.add_argument("--pooler", action="store_true")
    options = parser.parse_args()
    if os.geteuid() != 0 or not bin_dir():
        raise SystemExit("needs root and PostgreSQL")
    run_apart()
    network = Network(CLIENT + 1)
    with tempfile.TemporaryDirectory(prefix="clustd-pg-") as name:
        folder = pathlib.Path(name)
        folder.chmod(0o755)
        client = Client(network, bin_dir(), f"{POOLER} dbname=postgres" if options.pooler else f"host={ADDRESS} {WHERE}")
        cluster = pooler = None
        try:
            network.create()
            if options.pooler:
                pooler = start_pooler(folder, network.enter(CLIENT), ADDRESS)
            cluster = Cluster((options.build / "bin/clustd").resolve(), folder, network, options.synchronous, POOLER_DRIVER if pooler else "")
            cluster.primary()
            client.start()
            measure(cluster, client, options.rounds)
        finally:
            client.end()
            for machine in cluster.machines if cluster else []:
                machine.cut_power()
            if pooler:
                pooler.kill()
                pooler.wait()
            network.remove()
    return 0


if __name__ == "__main__":
    sys.exit(main())
