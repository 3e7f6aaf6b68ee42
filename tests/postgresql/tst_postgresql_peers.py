#!/usr/bin/env python3
"""Does the status warn of a certificate or another server that would spoil a failover?

tst_postgresql_peers.py CLUSTD    exit code 77: not without root, or without PostgreSQL"""

import os
import shutil
import subprocess

from fixtures import TestDebian, main
from rig import checks
from rig.postgresql import until


class TestPeers(TestDebian):
    is_asynchronous = False

    def issue(self, machine, key_type):
        key, certificate = machine.folder / "server.key", machine.folder / "server.crt"
        checks.run("openssl", "req", "-x509", "-newkey", key_type, "-nodes", "-subj", "/CN=db", "-keyout", key, "-out", certificate)
        shutil.chown(key, "postgres")
        machine.set_in_file("ssl = on", f"ssl_key_file = '{key}'", f"ssl_cert_file = '{certificate}'")
        return certificate

    def test_certificates_and_a_foreign_standby(self):
        first, renewed, other = self.machines
        first.create()
        first.ask("CREATE ROLE site2 LOGIN REPLICATION")
        for machine in self.machines:
            machine.run("sh", "-c", f"echo 'host replication site2 all trust' >>/etc/postgresql/{machine.version}/main/pg_hba.conf")
            unrelated = self.issue(machine, "rsa:2048")
            # No other server has the certificate that is trusted here, and the client certificate lacks its key.
            machine.run("install", "-D", "-m", "644", unrelated, "/var/lib/postgresql/.postgresql/root.crt")
            machine.run("install", "-m", "644", unrelated, "/var/lib/postgresql/.postgresql/postgresql.crt")
        self.start("    connection: sslmode=require channel_binding=require\n")
        until("OK", lambda: (status := first.status()).get("verdict") == "OK" and status.get("synchronous"))

        loaded = renewed.ask("SELECT pg_conf_load_time()")
        self.issue(renewed, "ed25519")
        (self.folder / "wal").mkdir()
        # PostgreSQL compares the names without regard to case.
        words = other.enter(other.programs / "pg_receivewal", "--synchronous", "-D", self.folder / "wal", "-d",
                            f"host={first.host} user=site2 application_name={other.id.upper()}")
        receiver = self.enterContext(subprocess.Popen(words, stdin=subprocess.DEVNULL, env={**os.environ, "HOME": str(self.folder)}))
        self.addCleanup(receiver.kill)
        self.assertIn(f"CM-3 (role site2, from {other.host})", until("the alarm", lambda: first.alarm("unsafe-commits")))
        self.assertIn("Ed25519", until("the alarm", lambda: renewed.alarm("cannot-serve")))
        self.assertIn("Ed25519", first.command("switchover", "--to", renewed.id).stderr)
        until("the reload", lambda: renewed.ask("SELECT pg_conf_load_time()") != loaded)

        # The streams of a renamed role count again when they have reconnected.
        first.ask("ALTER ROLE clustd RENAME TO former")
        until("new streams", lambda: first.ask("SELECT count(*) FROM pg_stat_replication WHERE usename = 'clustd'") == "2")


if __name__ == "__main__":
    main("pg_createcluster")
