#!/usr/bin/env python3
"""Does the script major-upgrade keep every commit, also if a host loses power or the script is killed at any step? As root:

    tst_major_upgrade.py --packages build/package --to 18 [--witness] [--megabytes 100] [--step NAME]

The old version is Debian's, and the new one is from conda-forge. Exit codes: 0 passed, 1 failed, 77 not possible here."""

import contextlib
import functools
import glob
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time

from cluster import all_at_once, package_parser
from machines import needs_of
from rig import ROOT, checks, debian, hosts, steps
from rig.checks import check
from rig.debian_host import DebianHost
from rig.shell import await_master, expect, invite, run, until

PACKAGES = ["postgresql", "procps", "python3-minimal"]
VIP = f"{hosts.NETWORK}.100"
PSQL = "runuser -l postgres -- -c 'psql -XAtq -v ON_ERROR_STOP=1 -h /run/postgresql -p 5432'"
RECORD = "/var/lib/clustd-update/major-upgrade"
VICTIMS = ("script", "primary", "replica")
RELOAD = f"kill -HUP $(head -n 1 {hosts.DATA}/postmaster.pid)"
PREPARE = "rm -r /etc/postgresql/* /var/lib/postgresql/* # A host could not rename a directory of the shared layer."
# It waits before or after the step that /exchange/hold names, once.
HOLDING_SSH = """#!/bin/bash
trap 'trap - INT; kill -INT $$' INT # Without a trap, bash survives a signal that arrives just as a command ends.
script=$(cat) step=${script##*$'\\n'step_}
hold() { if [ "$(cat /exchange/hold)" = "$1" ] && mv /exchange/hold /exchange/held; then while [ -e /exchange/held ]; do sleep 0.1; done; fi 2>/dev/null; }
hold "before ${step%% *}"
ssh "$@" <<<"$script"; code=$?
hold "after ${step%% *}"
exit $code
"""
TABLES = """
CREATE USER app; CREATE EXTENSION amcheck; CREATE TABLE rows (number int PRIMARY KEY); GRANT ALL ON rows TO app;
CREATE TABLE ballast (filler char(1000)); ALTER TABLE ballast ALTER filler SET STORAGE PLAIN;
INSERT INTO ballast SELECT '' FROM generate_series(1, {megabytes} * 896);
ALTER SYSTEM SET work_mem = '7MB'; CREATE DATABASE strict; ALTER DATABASE strict SET synchronous_commit = remote_apply;
\\connect strict
CREATE TABLE payments (number int);
"""


def sql(host, text):
    host.box.write("exchange/sql", text)
    return expect(host, f"{PSQL} </exchange/sql")


class Writer:
    """Commits one row after the other through the virtual IP, for as long as the context lasts."""

    numbers = iter(range(10**9))

    def __init__(self):
        self.confirmed, self.longest_pause = [], 0
        self._is_over = threading.Event()
        self._thread = threading.Thread(target=self._write, daemon=True)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._is_over.set()
        self._thread.join()

    def _write(self):
        last = time.monotonic()
        while not self._is_over.wait(0.2):
            number = next(self.numbers)
            with contextlib.suppress(subprocess.TimeoutExpired):
                subprocess.run([f"/usr/lib/postgresql/{hosts.VERSION}/bin/psql", "-Xqc", f"INSERT INTO rows VALUES ({number})",
                                f"host={VIP} user=app dbname=postgres connect_timeout=2"], capture_output=True, timeout=10, check=False).returncode \
                    or self.confirmed.append(number)
            if self.confirmed[-1:] == [number]:
                self.longest_pause, last = max(self.longest_pause, time.monotonic() - last), time.monotonic()

    def await_commit(self):
        count = len(self.confirmed)
        until("a commit succeeds", lambda: len(self.confirmed) > count + 2)


class Site:
    def __init__(self, lab):
        checks.run("mount", "-o", f"remount,size={4096 + 8 * OPTIONS.megabytes}m", lab.memory)
        checks.run("ip", "address", "add", f"{hosts.NETWORK}.250/24", "dev", "side0")
        self.lab, self.machines = lab, []
        self.old, self.new = f"{hosts.VERSION}/main", f"{OPTIONS.to}/main"
        self.workstation = lab.add_host("workstation")
        self.workstation.box.write("programs/holding-ssh", HOLDING_SSH, 0o755)
        self.workstation.boot()

    def form(self):
        """Replaces the cluster with a new one."""
        for host in self.machines:
            self.lab.remove_host(host)
        first, second, third = self.machines = [self.lab.add_host() for _ in range(3)]
        self.with_data = self.machines[:2 if OPTIONS.witness else 3]
        all_at_once(self.machines, DebianHost.boot)
        all_at_once(self.with_data, lambda host: expect(host, f"pg_createcluster --start {hosts.VERSION} main -o max_wal_size=256MB -- --no-sync"))
        expect(first, f"echo 'host all app {hosts.NETWORK}.0/24 trust' >>{hosts.SETTINGS}/pg_hba.conf")
        sql(first, TABLES.format(megabytes=OPTIONS.megabytes))
        # Debian's old version may be of a later month than conda-forge's new one, which then refuses this option.
        for database in ("postgres", "strict"):
            sql(first, f"\\connect {database}\nUPDATE pg_attribute SET attoptions = NULL WHERE attoptions::text LIKE '%pg_attver%' AND attrelid >= 16384;")
        expect(first, f"clustd init --yes --vip {VIP}/24 --postgresql {self.old}")
        expect(second, f"{invite(first)} --yes")
        expect(third, f"{invite(first)} --yes {'--witness' * OPTIONS.witness}")
        self.await_rest()

    def await_rest(self):
        for host in self.machines:
            checks.until(f"{host} is back", lambda host=host: run(host, "clustd host is-back && clustd status --exit-code").returncode == 0, 600)

    def primary(self):
        return await_master([host for host in self.machines if host.is_on])

    def start(self, options="", machines=None, hold=""):
        """With `hold`, returns when the script has reached that point."""
        self.workstation.box.write("exchange/hold", hold)
        names = " ".join(host.address for host in machines or self.machines)
        script = self.workstation.start(f"exec {OPTIONS.script} --ssh holding-ssh {options} {self.old} {self.new} {names}",
                                        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        if hold:
            until(f"the script is {hold}", lambda: self.workstation.box.read("exchange/held") or script.poll() is not None)
            check(f"the script has ended early: {script.poll() is None or script.stdout.read()}", script.poll() is None)
        return script

    def proceed(self):
        os.remove(self.workstation.box.path("exchange/held"))

    def finish(self, script, code=0, text=""):
        output = script.communicate(timeout=1500)[0]
        if OPTIONS.verbose:
            print(output, flush=True)
        check(f"the script has exited with {script.returncode}:\n{output}", code in (script.returncode, None) and text in output)

    def upgrade(self, options="", machines=None, code=0, text=""):
        self.finish(self.start(options, machines), code, text)

    @contextlib.contextmanager
    def writing(self, version):
        """Checks afterwards that this version serves, and has every commit."""
        with Writer() as writer:
            writer.await_commit()
            yield writer
            writer.await_commit()
        primary = self.primary()
        lost = set(writer.confirmed) - set(map(int, sql(primary, "TABLE rows").split()))
        check(f"these commits were lost: {lost}", not lost)
        check(f"version {version} does not serve", sql(primary, "SHOW server_version_num")[:2] == str(version))


def a_cluster_runs_the_old_version(site):
    site.form()


def refusals_change_nothing(site):
    primary, replica = site.with_data[:2]
    extension = f"/usr/lib/postgresql/{OPTIONS.to}/share/extension/amcheck.control"
    own = f"{hosts.SETTINGS}/conf.d/own.conf"
    with site.writing(hosts.VERSION) as writer:
        site.upgrade(machines=[primary], code=1, text="so name its host too")
        site.upgrade(machines=[primary, *site.machines], code=1, text="named twice")
        for host, fault, repair, text in (
                (replica, f"mv {extension} /root", f"mv /root/amcheck.control {extension}", "lacks the extension amcheck"),
                (replica, f"mkdir -p /etc/postgresql/{site.new}", f"rm -r /etc/postgresql/{OPTIONS.to}", "pg_dropcluster"),
                (replica, f"echo vacuum_defer_cleanup_age=0 >{hosts.SETTINGS}/conf.d/old.conf", f"rm {hosts.SETTINGS}/conf.d/old.conf", "refuses a setting"),
                (replica, f"echo \"ssl_crl_file = 'own.crl'\" >{own}; {RELOAD}", f"rm {own}; {RELOAD}", "would not survive"),
                (primary, f"cp {hosts.CONFIG} /etc/clustd/draft.yml", "rm /etc/clustd/draft.yml", "/etc/clustd/draft.yml name"),
                (primary, "clustd pause", "clustd resume", "paused")):
            expect(host, fault)
            site.upgrade(code=1, text=text)
            expect(host, repair)
        for fault, text in (("CREATE UNLOGGED TABLE odd AS SELECT 1", "--accept-unlogged-loss"), ("CREATE TABLE odd (a regproc)", "pg_upgrade has failed")):
            sql(primary, fault)
            site.upgrade(code=1, text=text)
            sql(primary, "DROP TABLE odd")
        site.upgrade("--check", text="All checks have passed.")
    check(f"commits paused for {writer.longest_pause:.0f} s", writer.longest_pause < 5)
    for host in site.with_data:
        expect(host, f"test ! -e {RECORD} -a ! -e /etc/postgresql/{OPTIONS.to} -a ! -e /var/lib/postgresql/{OPTIONS.to}")


def a_failure_returns_to_the_old_version(site):
    """First pg_upgrade fails. Then Ctrl-C arrives while it hangs, and after it has linked the files. Finally, the disk is full."""
    with site.writing(hosts.VERSION) as writer:
        primary, script = site.primary(), site.start(hold="after hold")
        sql(primary, "CREATE TABLE odd (a regproc)")
        site.proceed()
        site.finish(script, 1, f"The cluster runs {site.old}, as before")
        writer.await_commit()
        sql(site.primary(), "DROP TABLE odd")
        site.await_rest()
        primary, script = site.primary(), site.start(hold="before upgrade")
        site.proceed()
        expect(primary, "until pkill -STOP -x pg_upgrade; do :; done")
        os.killpg(script.pid, signal.SIGINT)
        site.finish(script, 1, f"The cluster runs {site.old}, as before")
        site.await_rest()
        script = site.start(hold="after upgrade")
        os.killpg(script.pid, signal.SIGINT)
        site.finish(script, 1, f"The cluster runs {site.old}, as before")
        site.proceed()
        site.await_rest()
        primary, script = site.primary(), site.start(hold="before commit")
        expect(primary, f"ln -s /dev/full {RECORD}.new")
        site.proceed()
        site.finish(script, 1, f"The cluster runs {site.old}, as before")
        expect(primary, f"rm {RECORD}.new")
    site.await_rest()


def the_upgrade_keeps_every_commit(site):
    for host in site.with_data:
        expect(host, f"install -m 640 -g postgres /etc/ssl/private/ssl-cert-snakeoil.key {hosts.SETTINGS}/server.key")
        expect(host, f"pg_conftool {hosts.VERSION} main set ssl_key_file {hosts.SETTINGS}/server.key")
        expect(host, f"hostname debian; mv {hosts.SETTINGS}/postgresql.conf /srv; ln -s /srv/postgresql.conf {hosts.SETTINGS}")
    sql(site.primary(), "CREATE SUBSCRIPTION feed CONNECTION 'host=/missing' PUBLICATION news WITH (connect = false); ALTER SUBSCRIPTION feed ENABLE")
    with site.writing(OPTIONS.to) as writer:
        site.upgrade(text="disables the subscription feed")
    print(f"  commits paused for {writer.longest_pause:.1f} s; 0 of {len(writer.confirmed)} were lost")
    check("commits paused for too long", writer.longest_pause < 20)
    site.await_rest()
    primary = site.primary()
    check("a setting is lost", sql(primary, "SHOW work_mem; SHOW max_wal_size; SHOW data_checksums; SHOW ssl").split() == ["7MB", "256MB", "off", "on"])
    check("the statistics are missing", sql(primary, "SELECT count(*) FROM pg_stats WHERE tablename = 'ballast'") == "1")
    with site.writing(OPTIONS.to):
        primary.power_off()
    for host in site.with_data:
        if host.is_on:
            expect(host, f"pg_dropcluster {hosts.VERSION} main")
    expect(site.primary(), f"runuser -u postgres -- /usr/lib/postgresql/{OPTIONS.to}/bin/pg_amcheck -h /run/postgresql --heapallindexed postgres")


def a_replica_is_the_way_back(site):
    """It follows the manual's steps."""
    site.form()
    primary, replica = site.with_data[:2]
    sql(primary, "INSERT INTO rows VALUES (-1)")
    site.upgrade()
    sql(primary, "INSERT INTO rows VALUES (-2)")
    for host in site.machines:
        expect(host, "clustd pause --for 1h" if host is primary else "true")
        expect(host, f"systemctl stop clustd; sed -i 's|{site.new}|{site.old}|' {hosts.CONFIG}")
    expect(primary, f"find {hosts.DATA} -mindepth 1 -delete")
    for host in site.machines:
        expect(host, "systemctl start clustd")
    expect(replica, "clustd resume; clustd status --wait 15s --for served", 7)
    expect(replica, f"clustd switchover --to {replica.name} --accept-loss")
    site.await_rest()
    check("the old data differ", sql(site.primary(), "TABLE rows") == "-1")


def an_overtaken_run_does_not_claim_the_old_version(site):
    """Its database also has an index that the new version cannot analyse."""
    site.form()
    sql(site.primary(), """CREATE FUNCTION inner_key(int) RETURNS int IMMUTABLE RETURN $1;
        CREATE FUNCTION outer_key(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN inner_key($1); END';
        CREATE INDEX ON rows (outer_key(number))""")
    with site.writing(OPTIONS.to):
        first = site.start(hold="before commit")
        site.finish(site.start(), text="Correct this fault")
        site.proceed()
        site.finish(first, 1, "the primary has not confirmed")


def a_lost_primary_does_not_resume_after_the_way_back(site):
    site.form()
    with site.writing(hosts.VERSION):
        primary, script = site.primary(), site.start(hold="after commit")
        os.killpg(script.pid, signal.SIGKILL)
        site.proceed()
        primary.power_off()
        site.upgrade("--timeout 1", code=1, text="Go back after the upgrade")
        others = [host for host in site.machines if host is not primary]
        for host in others:
            expect(host, f"rm -f {RECORD}*; systemctl start clustd")
        until("the pause ends", lambda: run(others[0], "clustd resume").returncode == 0)
        await_master(others)
        primary.boot()
        site.upgrade(code=1, text="gone back by hand")
        primary.power_off()
    for host in others:
        expect(host, f"grep {site.old} {hosts.CONFIG}")


def a_lost_replica_is_taken_in_later(site):
    site.form()
    with site.writing(OPTIONS.to):
        primary, script = site.primary(), site.start("--timeout 1", hold="after commit")
        replica = next(host for host in site.with_data if host is not primary)
        replica.power_off()
        site.proceed()
        site.finish(script, 1, "--accept-loss")
        until("the primary is accepted", lambda: run(primary, f"clustd switchover --to {primary.name} --accept-loss").returncode == 0)
        site.upgrade(machines=[host for host in site.machines if host is not replica])
        replica.boot()
        site.upgrade(text="all replicas are ready")
    site.await_rest()


def only_a_current_primary_returns_during_the_backups(site):
    """The replicas copy slowly, so the primary has the only copy when it restarts, and when it is restored."""
    site.form()
    primary, data, backup = site.primary(), f"/var/lib/postgresql/{site.new}", f"/usr/lib/postgresql/{OPTIONS.to}/bin/pg_basebackup"
    for host in site.with_data:
        host.box.write("exchange/slow", '#!/bin/sh\nexec $0.real --max-rate 32k "$@"\n', 0o755)
        expect(host, f"mv {backup} {backup}.real; cp /exchange/slow {backup}")
    with site.writing(OPTIONS.to) as writer:
        os.killpg(site.start(hold="after analyze").pid, signal.SIGKILL)
        site.proceed()
        writer.await_commit()
        expect(primary, f"systemctl stop clustd; cp -a {data} /root/copy; systemctl start clustd")
        writer.await_commit()
        until("the stamp changes", lambda: run(primary, f"cmp {data}/clustd.stamp /root/copy/clustd.stamp").returncode == 1)
    expect(primary, f"systemctl stop clustd; rm -r {data}; mv /root/copy {data}; systemctl start clustd")
    until("the primary refuses", lambda: "its data were replaced" in run(primary, "clustd status --json").stdout)
    expect(primary, "clustd status --wait 10s --for served", 7)
    expect(primary, "clustd status", 6, "Writes that it lacks are lost")
    expect(primary, f"clustd switchover --to {primary.name} --accept-loss")


def a_second_run_completes_an_interrupted_one(site):
    """One cluster serves for as long as the runs end with the old version."""
    early = ["after prepare", "after hold", "after stop_primary", "after stop_replica", "after upgrade"]
    late = ["after commit", "after go_forward", "before await_service", "after analyze"]
    for victim in OPTIONS.victim or VICTIMS:
        points = iter(early + late)
        for point in points:
            site.form()
            with site.writing(OPTIONS.to):
                while (code := interrupt(site, point, victim)) and point in early:
                    point = next(points)
                if code:
                    site.upgrade()
            site.await_rest()
            print(f"  passed with the {victim} lost, up to '{point}'", flush=True)


def interrupt(site, point, victim):
    """Returns the exit code of the script."""
    script = site.start("--timeout 40", hold=point)
    host = next(host for host in site.with_data if ("role=primary" in (host.read(RECORD) or "")) == (victim == "primary"))
    if victim == "script":
        os.killpg(script.pid, signal.SIGKILL)
    else:
        host.power_off()
    site.proceed()
    if victim != "script":
        until("the script has met the fault", lambda: (line := script.stdout.readline()) == "" or host.address in line and "ssh" in line)
        host.boot()
    site.finish(script, None)
    return script.returncode


STORY = [a_cluster_runs_the_old_version, refusals_change_nothing, a_failure_returns_to_the_old_version, the_upgrade_keeps_every_commit,
         a_replica_is_the_way_back, an_overtaken_run_does_not_claim_the_old_version, a_lost_primary_does_not_resume_after_the_way_back,
         a_lost_replica_is_taken_in_later, only_a_current_primary_returns_during_the_backups, a_second_run_completes_an_interrupted_one]


def main():
    steps.skip_unless(os.geteuid() == 0 and shutil.which("mmdebstrap") and shutil.which("micromamba"), "root, mmdebstrap and micromamba")
    package, = glob.glob(f"{OPTIONS.packages}/clustd_*.deb")
    OPTIONS.program = "/bin/false"  # The lab must not provide clustd.
    checks.run(ROOT / ".dev/with-postgresql", OPTIONS.to, "true", timeout=1200)
    with tempfile.TemporaryDirectory(prefix="clustd-major-") as name:
        base = pathlib.Path(name, "base")
        debian.unpack_base(OPTIONS.release, [*PACKAGES, *needs_of(package)], base)
        shutil.copy(package, base / "clustd.deb")
        checks.run("chroot", base, "sh", "-ec", f"dpkg --install /clustd.deb; {PREPARE}")
        checks.run("cp", "-a", ROOT / f"build/postgresql-{OPTIONS.to}/root/{OPTIONS.to}", base / "usr/lib/postgresql")
        shutil.copytree(ROOT / "resources/scripts", base / "opt/scripts")
        return hosts.play(STORY, OPTIONS, Site, host_type=functools.partial(DebianHost, base))


if __name__ == "__main__":
    parser = package_parser(__doc__, STORY)
    parser.add_argument("--to", required=True, help="the new major version")
    parser.add_argument("--witness", action="store_true", help="make the third machine a witness")
    parser.add_argument("--megabytes", type=int, default=10, help="the size of the data (default: %(default)s)")
    parser.add_argument("--victim", action="append", choices=VICTIMS, help="interrupt only that (default: each)")
    parser.add_argument("--script", default="/usr/share/clustd/major-upgrade", help="/opt/scripts/major-upgrade is the checkout's")
    parser.add_argument("--verbose", action="store_true", help="print the output of the script")
    OPTIONS = parser.parse_args()
    sys.exit(main())
