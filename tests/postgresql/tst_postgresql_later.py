#!/usr/bin/env python3
"""Does the database in use lead, and stay whole, when it comes into a cluster that runs: by a reload, in another folder, on a new machine?

tst_postgresql_later.py CLUSTD    exit code 77: not without root, or without Debian's PostgreSQL"""


from fixtures import TestDebian, main
from rig.postgresql import until


class TestLater(TestDebian):
    def write(self, machine, machines=None, before="", after=""):
        machine.configure(machines or self.machines, self.secret)
        file = machine.folder / "config.yml"
        text = file.read_text()
        file.write_text(text.split("drivers:")[0] if before is None else text.replace(before, after))

    def reload(self, machine):
        answer = machine.command("reload")
        self.assertEqual(answer.returncode, 0, answer.stderr)
        return answer.stdout

    def test_by_a_reload_and_in_another_folder(self):
        shop = self.machines[2]
        shop.create()
        shop.ask("CREATE UNLOGGED TABLE kept AS SELECT 1 AS number")
        for machine in self.machines:
            self.write(machine, before=None)
            machine.start()
        until("a master", lambda: shop.status().get("active"))
        for machine in (shop, self.machines[0]):
            self.write(machine)
            self.assertIn("db waits until all machines have it", self.reload(machine))
        until("the alarm", lambda: "copy the configuration to cm-2 and" in shop.command("status").stdout)
        self.assertEqual(shop.ask("SELECT pg_is_in_recovery()"), "f")
        self.write(self.machines[1])
        self.reload(self.machines[1])
        self.await_replicas()
        self.assertIs(self.primary(), shop)
        self.assertEqual(shop.ask("SELECT count(*) FROM kept"), "1")

        # D18 protects only a tenure that a commit mark has recorded, which takes asynchronous commits some seconds.
        until("a commit mark", lambda: f" {shop.status()['token']}@" in (shop.folder / "state/db.mark").read_text())

        # The next one is on a follower, and the master is reloaded first.
        holder = self.machines[0]
        for machine in self.machines:
            machine.run("pg_createcluster", "--port=5432", machine.version, "next")
        holder.run("sh", "-c", f"echo 'CREATE TABLE next AS SELECT 2 AS number' | setpriv --reuid=postgres --regid=postgres --init-groups "
                               f"{holder.programs}/postgres --single -D /etc/postgresql/{holder.version}/next postgres")
        for machine in (shop, holder, self.machines[1]):
            self.write(machine, before="/main", after="/next")
            self.reload(machine)
        # It lacks the commits of the previous one.
        until("the remedy", lambda: f"--to {holder.id} --accept-loss" in shop.command("status").stdout)
        chosen = shop.command("switchover", "--to", holder.id, "--accept-loss")
        self.assertEqual(chosen.returncode, 0, chosen.stderr)
        until("the next database", lambda: [machine.ask("SELECT number FROM next") for machine in self.machines] == ["2"] * 3)
        self.assertIs(self.primary(), holder)

    def test_on_a_new_machine(self):
        old, new = self.machines[:2], self.machines[2]
        new.create()
        for machine in old:
            self.write(machine, old)
            machine.start()
        until("a replica", lambda: any(machine.follower_count() == 1 for machine in old))
        for machine in self.machines:
            self.write(machine)
        for machine in old:
            self.reload(machine)
        new.start()
        until("the question", lambda: "holds a database in use" in new.command("status").stdout)
        self.assertEqual(sorted(path.name for path in new.data.parent.iterdir()), ["main"])
        self.assertFalse((new.data / "standby.signal").exists())
        self.assertEqual(new.command("rebuild").returncode, 0)
        self.await_replicas()


if __name__ == "__main__":
    main("pg_createcluster")
