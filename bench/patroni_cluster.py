"""The database of database_cluster.py under Debian's Patroni, with a member of etcd on each machine."""

import json
import shutil
import subprocess

from database_cluster import ADDRESS, DatabaseCluster
from rig.checks import check, run
from rig.postgresql import PORT, Machine

# Patroni has no virtual IP of its own. It calls this script with the action and the role.
CALLBACK = f"""#!/bin/sh
case "$1 $2" in
on_stop* | *replica) ip address flush to {ADDRESS} ;;
*master | *primary) ip address replace {ADDRESS}/24 dev eth0 && arping -q -U -c 3 -I eth0 {ADDRESS} ;;
esac
"""
AS_POSTGRES = ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--inh-caps=+net_admin,+net_raw", "--ambient-caps=+net_admin,+net_raw"]


class DefaultPatroni(DatabaseCluster):
    ttl, loop_wait, retry_timeout = 30, 10, 10

    def set_up(self, is_synchronous: bool, has_pooler: bool) -> None:
        if not all(map(shutil.which, ("patroni", "etcd", "arping"))):
            raise SystemExit("needs Patroni: apt install patroni python3-etcd etcd-server iputils-arping")
        (self.folder / "callback").write_text(CALLBACK)
        (self.folder / "callback").chmod(0o755)
        for machine in self.machines:
            (machine.folder / "patroni.yml").write_text(json.dumps(self._config(machine, is_synchronous)))
            self.boot(machine)
        check("the table was not created", self.primary().ask(
            "CREATE ROLE app LOGIN; CREATE TABLE written (number bigint PRIMARY KEY); GRANT ALL ON written TO app"))

    def boot(self, machine: Machine) -> None:
        run(*machine.enter("ip", "address", "flush", "to", ADDRESS))  # The namespace has survived the power cut.
        url = f"http://{machine.host}"
        members = ",".join(f"{one.id}=http://{one.host}:2380" for one in self.machines)
        line = (f"etcd --name {machine.id} --initial-cluster {members} --listen-peer-urls {url}:2380 --initial-advertise-peer-urls {url}:2380 "
                f"--listen-client-urls {url}:2379 --advertise-client-urls {url}:2379 & "
                "until patroni ../patroni.yml; do sleep 1; done")  # Patroni exits if etcd is still starting.
        with open(machine.folder / "log", "ab") as log:
            machine.daemon = subprocess.Popen(machine.enter(*AS_POSTGRES, "sh", "-c", line), cwd=machine.own, env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"},
                                              stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)

    def switch_over(self) -> None:
        primary = self.primary()
        run(*primary.enter("patronictl", "-c", primary.folder / "patroni.yml", "switchover", "--force"))

    def _config(self, machine: Machine, is_synchronous: bool) -> dict[str, object]:
        return {
            "scope": "bench",
            "name": machine.id,
            "restapi": dict.fromkeys(("listen", "connect_address"), f"{machine.host}:8008"),
            # Each Patroni uses only its local member, so that it never waits for one that has lost power.
            "etcd3": {"hosts": [f"{machine.host}:2379"], "use_proxies": True},
            "bootstrap": {"initdb": ["no-sync"], "dcs": {
                "ttl": self.ttl, "loop_wait": self.loop_wait, "retry_timeout": self.retry_timeout,
                "synchronous_mode": is_synchronous, "postgresql": {"use_pg_rewind": True}}},
            "postgresql": {
                "listen": f"*:{PORT}",
                "connect_address": f"{machine.host}:{PORT}",
                "data_dir": str(machine.data),
                "bin_dir": str(machine.programs),
                "pgpass": str(machine.own / "pgpass"),
                "use_unix_socket": True,
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
                "pg_hba": ["local all,replication all trust", "host all,replication all samenet trust"],
                "parameters": {"unix_socket_directories": str(machine.own), "fsync": "off"},
                "callbacks": dict.fromkeys(("on_start", "on_stop", "on_role_change"), str(self.folder / "callback")),
            },
        }


class FastestPatroni(DefaultPatroni):
    """Has the lowest values that Patroni's documentation allows."""

    ttl, loop_wait, retry_timeout = 20, 1, 3
