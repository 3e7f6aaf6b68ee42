"""MariaDB with Galera, set up with the commands of docs/MARIADB.md."""

import contextlib
import re

import pymysql
from pymysql.constants import ER

from .engine import VIP, WRITE_TIMEOUT, Engine, commands_under
from .shell import expect, run, until

SCHEMA = "CREATE DATABASE app; CREATE TABLE app.records (id INT PRIMARY KEY); CREATE USER app IDENTIFIED BY 'app'; GRANT ALL ON app.* TO app"


def connect(timeout):
    return pymysql.connect(host=VIP, user="app", password="app", autocommit=True, connect_timeout=timeout, read_timeout=timeout)


def query(statement, timeout):
    with connect(timeout) as connection:
        cursor = connection.cursor()
        cursor.execute(statement)
        return cursor.fetchall()


class Galera(Engine):
    EXAMPLE = "mariadb.yml"
    WRITE_INTERVAL = 0.05

    def unit_of(self, host):
        return "garb" if host is self.witness else "mariadb"

    def install(self):
        configure, bootstrap, _ = commands_under("MARIADB.md", "Set up Galera")
        self.servers[0].set_up(f'systemctl enable mariadb\n{configure}{bootstrap}mariadb -e "{SCHEMA}"')
        for host in self.machines[1:]:
            self.install_replacement(host)

    def install_replacement(self, host):
        configure, _, join = commands_under("MARIADB.md", "Set up Galera")
        host.set_up(f"systemctl enable {self.unit_of(host)}")  # As the packages do.
        host.set_up(commands_under("MARIADB.md", "Use a witness")[0] if host is self.witness else configure + join)

    def open_sessions(self, count):
        with self._client_threads() as pool:
            return list(pool.map(connect, [60] * count))

    def read_copy(self, host):
        return set(map(int, expect(host, "mariadb -Nse 'SELECT id FROM app.records'").split()))

    def write(self, number):
        query(f"INSERT INTO app.records VALUES ({number})", WRITE_TIMEOUT)

    def read_all(self):
        """Galera refuses a read while its members change, as MARIADB.md says. The first answer counts, so a stale one fails the audit."""
        def answers() -> list[set[int]]:
            try:
                return [{number for number, in query("SELECT id FROM app.records", 60)}]
            except pymysql.OperationalError as error:
                if error.args[0] != ER.LOCK_WAIT_TIMEOUT:
                    raise
                print(f"Galera has refused a read: {error}")
                return []

        return until("Galera answers a read", answers, patience=10)[0]

    def await_synced(self) -> None:
        """Waits without asking clustd."""
        for host in self.servers:
            until(f"{host} has joined", lambda: "Synced" in run(host, "mariadb -e \"SHOW STATUS LIKE 'wsrep_local_state_comment'\"").stdout)

    @contextlib.contextmanager
    def broken_copy(self, host):
        expect(host, f"systemctl kill --signal=KILL {self.unit_of(host)}; systemctl stop {self.unit_of(host)}")
        yield
        expect(host, f"systemctl start --no-block {self.unit_of(host)}")

    def start_after_shutdown(self):
        print_position, bootstrap = commands_under("MARIADB.md", "Bootstrap after a full shutdown")
        newest = max((host for host in self.servers if host.is_on), key=lambda host: int(re.search(r"start_position=\S+?:(-?\d+)", host.set_up(print_position))[1]))
        newest.set_up(bootstrap)
        for host in self.machines:
            if host.is_on:
                host.set_up("systemctl restart garb" if host is self.witness else "systemctl start mariadb")
