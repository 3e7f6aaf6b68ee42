"""MariaDB with Galera, set up with the commands of docs/MARIADB.md."""

import contextlib
import re

import pymysql

from .engine import VIP, WRITE_TIMEOUT, Engine, commands_under, on_each
from .shell import expect, run, until

SCHEMA = "CREATE DATABASE app; CREATE TABLE app.records (id INT PRIMARY KEY); CREATE USER app IDENTIFIED BY 'app'; GRANT ALL ON app.* TO app"


def query(statement, timeout):
    with pymysql.connect(host=VIP, user="app", password="app", autocommit=True, connect_timeout=timeout, read_timeout=timeout) as connection:
        cursor = connection.cursor()
        cursor.execute(statement)
        return cursor.fetchall()


class Galera(Engine):
    EXAMPLE = "mariadb.yml"
    WRITE_INTERVAL = 0.05

    def _unit(self, host):
        return "garb" if host is self.witness else "mariadb"

    def install(self):
        configure, bootstrap, join = commands_under("MARIADB.md", "Set up Galera")
        on_each(self.machines, lambda host: host.set_up(f"systemctl enable {self._unit(host)}"))  # As the packages do.
        on_each(self.servers, lambda host: host.set_up(configure))
        self.servers[0].set_up(f'{bootstrap}mariadb -e "{SCHEMA}"')
        for host in self.machines[1:]:
            host.set_up(commands_under("MARIADB.md", "Use a witness")[0] if host is self.witness else join)

    def write(self, number):
        query(f"INSERT INTO app.records VALUES ({number})", WRITE_TIMEOUT)

    def read_all(self):
        return {number for number, in query("SELECT id FROM app.records", 60)}

    def await_synced(self) -> None:
        """Waits without asking clustd."""
        for host in self.servers:
            until(f"{host} has joined", lambda: "Synced" in run(host, "mariadb -e \"SHOW STATUS LIKE 'wsrep_local_state_comment'\"").stdout)

    @contextlib.contextmanager
    def broken_copy(self, host):
        expect(host, f"systemctl kill --signal=KILL {self._unit(host)}; systemctl stop {self._unit(host)}")
        yield
        expect(host, f"systemctl start --no-block {self._unit(host)}")

    def start_after_shutdown(self):
        print_position, bootstrap = commands_under("MARIADB.md", "Bootstrap after a full shutdown")
        newest = max(self.servers, key=lambda host: int(re.search(r"start_position=\S+?:(-?\d+)", host.set_up(print_position))[1]))
        newest.set_up(bootstrap)
        for host in self.machines:
            host.set_up("systemctl restart garb" if host is self.witness else "systemctl start mariadb")
