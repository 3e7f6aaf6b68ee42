#!/usr/bin/env python3
"""Does `clustd sync` copy the listed files, and lose none to a stale source, a failed test, a kill or a full disk?

    tst_systemd_sync.py --program build/dev/bin/clustd

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, no rsync, no strace).
"""

import json
import os
import shutil
import subprocess
import sys

from rig import hosts, steps
from rig.checks import check
from rig.shell import TIMEOUT, expect, invite, run, until

APP = "/etc/app"
STORE = "/var/lib/clustd/sync"
UNIT_FILE = "/etc/systemd/system/app.service"
UNIT = """[Unit]
DefaultDependencies=no
[Service]
EnvironmentFile=/etc/app.env
ExecStart=/bin/sh /var/app.sh
"""
# After a reload, the command watches the service for some seconds. Only the steps that need a reload have one.
RELOAD = "ExecReload=/bin/cp /etc/app/conf /var/loaded\n"
INSTALL = f"""mkdir {APP}; echo packaged >{APP}/conf; echo A=1 >/etc/app.env; echo exec sleep infinity >/var/app.sh
systemctl daemon-reload"""
PREFLIGHT = f"""    preflight: sh -c 'test ! -e {APP}/breaks-$(hostname)'\n"""
SYNC = "clustd sync --yes"
SYNC_PAIR = f"{SYNC} --without cm-3"
# These wrappers of ssh pass rsync's connection through. The first kills its caller once that has sent a certain request.
KILL_SENDER = """case $2 in rsync*) exec ssh "$@";; esac
while read -r request; do
    case $request in *'"step":"{step}"'*) kill -KILL $PPID;; esac
    printf '%s\\n' "$request"
done | ssh "$@"
"""
KILL_RECEIVER = """case $2 in rsync*) exec ssh "$@";; esac
exec ssh $1 strace -o /var/trace -P {path} -e inject={call}:signal=KILL:when={count} "$2"
"""


def files_of(host):
    """Returns the mode, the owners and the content or link target of everything below APP, by relative path."""
    root, found = host.disk / APP[1:], {}
    for path in root.rglob("*"):
        stat = path.lstat()
        content = os.readlink(path) if path.is_symlink() else path.read_bytes() if path.is_file() else None
        found[str(path.relative_to(root))] = stat.st_mode, stat.st_uid, stat.st_gid, content
    return found


def check_files(wanted, *machines):
    for host in machines:
        difference = files_of(host).items() ^ wanted.items()
        check(f"{host} differs in {difference}", not difference)


def sync(host, options="", code=0):
    """Returns the report's entries by machine."""
    report = json.loads(expect(host, f"{SYNC} --json {options}", code))
    check(f"{report}", report["ok"] == (code == 0) and report["dry_run"] == ("--dry-run" in options))
    return {machine["id"]: machine for machine in report["machines"]}


def set_reload(lab, line):
    for host in lab.hosts[:3]:
        if host.is_on:
            host.write(UNIT_FILE, UNIT + line)
            expect(host, "systemctl daemon-reload")


def init_finds_the_files_and_join_warns(lab):
    first, second, third, witness = (lab.add_host() for _ in range(4))
    for host in lab.hosts:
        host.boot()
    for host in first, second, third:
        host.write(UNIT_FILE, UNIT)
        host.set_up(INSTALL)
    expect(first, f"clustd init --yes --service app --files {APP}", text="nor for the configuration of app")
    config = first.read(hosts.CONFIG)
    listed = next(line for line in config.splitlines() if line.startswith("    files:"))
    check(listed, all(f"'{path}'" in listed for path in (UNIT_FILE, f"{UNIT_FILE}.d", "/etc/app.env", APP)) and "/bin/" not in listed)
    check("a script is listed without its release", "app.sh" not in listed)
    first.write(hosts.CONFIG, config.replace(listed, PREFLIGHT + listed.replace("[", "[/var/app.sh, ")))
    expect(first, "clustd reload && clustd doctor | grep ^warning", text="/var/app.sh without the rest of its release")
    expect(second, f"echo own >{APP}/conf; {invite(first)}", text="run 'clustd sync --dry-run' on cm-1 and on cm-2")
    expect(third, invite(first))
    expect(witness, f"{invite(first)} --witness")
    expect(first, "clustd status --wait 100s && clustd switchover --if-needed --to cm-1")
    expect(first, "clustd doctor | grep ^warning", text=f"differs from cm-2 in {APP}")


@steps.required
def a_new_machine_needs_force(lab):
    first, second, *_ = lab.hosts
    expect(first, SYNC, 1, f"cm-2: replace {APP}/conf (conflict)")
    backup = sync(first, "--force")["cm-2"]["backup"]
    check_files(files_of(first), second)
    check("the backup has the previous file", second.read(f"{backup}{APP}/conf") == "own\n")
    modes = expect(second, f"stat -c %U:%a {STORE} {backup} {backup}{APP}/conf").split()
    check(f"only root reads the backup: {modes}", modes == ["root:700", "root:700", "root:600"])


def a_backup_is_restored_as_documented(lab):
    first, second, *_ = lab.hosts
    expect(first, f"install -m 640 -g nogroup /etc/app.env {APP}/key; {SYNC}")
    before = files_of(second)
    expect(first, f"rm {APP}/key; echo mistake >{APP}/conf")
    backup = sync(first)["cm-2"]["backup"]
    expect(second, f"cp {backup}{APP}/conf {APP}/conf; install -m 640 -o root -g nogroup {backup}{APP}/key {APP}/key; {SYNC}")
    check_files(before, first, second)


def only_the_named_paths_are_copied(lab):
    first, second, *_ = lab.hosts
    expect(first, f"{SYNC} {APP}/conf", 2, "is not an entry of 'files'")
    expect(first, f"echo named >{APP}/conf; echo A=3 >/etc/app.env; {SYNC} {APP}/")
    check("only one path is copied", (second.read(f"{APP}/conf"), second.read("/etc/app.env")) == ("named\n", "A=1\n"))
    sync(first)


def a_path_in_trouble_stops_no_other(lab):
    first, second, *_ = lab.hosts
    before = files_of(second)
    for host in first, second:
        expect(host, f"truncate -s 2G {APP}/large")
        expect(first, f"echo A={host.name} >/etc/app.env; {SYNC}", 1, f"{host.name}: {APP} is skipped")
        expect(host, f"rm {APP}/large")
        check("the other path is copied", second.read("/etc/app.env") == f"A={host.name}\n")
        check_files(before, second)


def a_changing_file_stops_only_its_path(lab):
    """The file changes first while the machines are compared, and then during the reload here."""
    first, second, *_ = lab.hosts
    before = files_of(second)
    first.write("/var/changing-ssh", f'date +%N >{APP}/changing; exec ssh "$@"\n')
    for number, options in enumerate(("--ssh 'sh /var/changing-ssh'", "")):
        if not options:
            set_reload(lab, f"ExecReload=/bin/sh -c '! test -e {APP}/changing || echo more >>{APP}/changing'\n")
        expect(first, f"echo A=c{number} >/etc/app.env; {SYNC_PAIR} {options}", 1, f"cm-1: {APP} is skipped")
        check("the other path is copied", second.read("/etc/app.env") == f"A=c{number}\n")
        check_files(before, second)
    expect(first, f"rm {APP}/changing")
    set_reload(lab, "")
    sync(first)


def an_unmounted_disk_deletes_nothing(lab):
    first, second, *_ = lab.hosts
    expect(first, f"mkdir {APP}/volume; mount -t tmpfs -o mode=755 volume {APP}/volume; touch {APP}/volume/file; {SYNC}")
    expect(first, f"umount {APP}/volume; {SYNC} --force", 1, f"{APP}/volume: is a mount point")
    expect(second, f"test -e {APP}/volume/file")
    for host in lab.hosts[:3]:
        expect(host, f"rm -r {APP}/volume")


def a_dry_run_changes_nothing(lab):
    first, second, third, _ = lab.hosts
    before = files_of(second)
    set_reload(lab, RELOAD)
    expect(first, f"rm -f /var/loaded; echo planned >{APP}/conf")
    machines = sync(first, "--dry-run")
    entry = {"ok": True, "reachable": True, "error": "", "backup": "", "notes": [],
             "changes": [{"path": f"{APP}/conf", "action": "replace", "conflict": False}]}
    check(f"{machines}", machines == {name: {"id": name, **entry} for name in ("cm-2", "cm-3")})
    check_files(before, second, third)
    check("nothing is reloaded", first.read("/var/loaded") is None)
    set_reload(lab, "")


def names_links_modes_and_owners_are_copied(lab):
    first, second, third, _ = lab.hosts
    expect(first, f"mkdir -m 700 {APP}/odd; cd {APP}/odd; ln -s /etc/hosts link; ln -s nowhere dangling; chown -hR nobody: .")
    for name in "a b", "--delete", "'\"\\", "$(id);*", "two\nlines", "ü", os.fsdecode(b"\xff"), "x" * 255:
        first.write(f"{APP}/odd/{name}", ascii(name))
    sync(first)
    check_files(files_of(first), second, third)
    until("the daemons read root's files in a user's directory, and agree", lambda: APP not in run(first, "clustd doctor").stdout)
    expect(first, f"rm -r {APP}/odd")
    backup = sync(first)["cm-2"]["backup"]
    check_files(files_of(first), second, third)
    check("a deleted file is kept", second.read(f"{backup}{APP}/odd/a b") == "'a b'")


def a_dry_run_finds_a_missing_owner(lab):
    first = lab.hosts[0]
    expect(first, f"echo shop:x:4321:4321::/:/bin/false >>/etc/passwd; install -o shop /dev/null {APP}/owned")
    expect(first, f"{SYNC} --dry-run", 1, f"cm-2: {APP} is skipped: {APP}/owned: belongs to the user shop")
    expect(first, f"rm {APP}/owned")


def exceptions_and_a_missing_source_delete_nothing(lab):
    first, second, *_ = lab.hosts
    second.write(f"{APP}/own.log", "")
    expect(first, f"mv /var/app.sh /var/away; {SYNC} --force; mv /var/away /var/app.sh", text="/var/app.sh is missing")
    expect(second, f"test -s /var/app.sh; rm {APP}/own.log")


def a_stale_source_is_refused(lab):
    first, second, third, _ = lab.hosts
    expect(first, f"echo newest >{APP}/conf; touch -d 2001-01-01 {APP}/conf; {SYNC_PAIR}")
    newest = files_of(first)
    expect(third, f"touch {APP}/conf {APP}/unrelated; {SYNC}", 1, f"cm-1: replace {APP}/conf (conflict)")
    check_files(newest, first, second)
    sync(third, "--force")
    check_files(files_of(third), first, second)


def a_failed_preflight_restores_the_machine(lab):
    first, second, third, _ = lab.hosts
    before = files_of(second)
    expect(first, f"echo untested >{APP}/conf; touch {APP}/breaks-cm-1; {SYNC}", 1, "preflight")
    check_files(before, second, third)
    expect(first, f"mv {APP}/breaks-cm-1 {APP}/breaks-cm-2; {SYNC}", 1, "the previous files were restored")
    check_files(before, second)
    check_files(files_of(first), third)
    expect(first, f"rm {APP}/breaks-cm-2; {SYNC}")
    check_files(files_of(first), second, third)


def services_are_reloaded_but_not_restarted(lab):
    master, second, third, _ = lab.hosts
    set_reload(lab, RELOAD)
    process = expect(master, "systemctl show -P MainPID app")
    expect(master, f"echo local >{APP}/conf; {SYNC}; grep local /var/loaded", text="cm-1: reloaded app")
    second.write(f"{APP}/conf", "remote")
    machines = sync(second)
    check(f"{machines}", machines["cm-1"]["notes"] == ["reloaded app"] and not machines["cm-3"]["notes"] and master.read("/var/loaded") == "remote")
    expect(second, f"echo A=2 >/etc/app.env; {SYNC}", text="cm-1: app needs a restart")
    expect(second, f"echo Environment=B=1 >>{UNIT_FILE}; {SYNC}", text="cm-1: app needs a restart")
    for host in master, second, third:
        expect(host, f"test -f {UNIT_FILE}.d/*clustd-start-gate.conf; systemctl show -P Environment app", text="B=1")
    check("the same process serves", expect(master, "systemctl show -P MainPID app") == process != "0")


def a_failed_reload_restores_the_machine(lab):
    master, second, *_ = lab.hosts
    set_reload(lab, RELOAD)
    before = files_of(master)
    expect(second, f"rm {APP}/conf; touch {APP}/other; {SYNC_PAIR}", 1, "the previous files were restored")
    check_files(before, master)
    sync(master, "--force")
    check_files(before, second)


def interrupt_sync(source, target, wrapper, version):
    """Changes three files, and copies them through this wrapper of ssh. Returns the exit code and how many have arrived."""
    names = "one", "two", "three"
    for name in names:
        source.write(f"{APP}/{name}", version)
    old, new = files_of(target), files_of(source)
    source.write("/var/wrapper", wrapper)
    code = run(source, f"{SYNC_PAIR} --ssh 'sh /var/wrapper' || exit $?").returncode
    until("the receiver ends", lambda: all(session.poll() is not None for session in source.ssh_sessions))
    present = files_of(target)
    check(f"{version}: each file is old or new: {present}", all(present.get(name) in (old.get(name), new.get(name)) for name in old | new))
    return code, sum(present.get(name) == new[name] for name in names)


def a_killed_sender_loses_nothing(lab):
    first, second, *_ = lab.hosts
    set_reload(lab, "")
    for step in "plan", "prepare", "install":
        result = interrupt_sync(first, second, KILL_SENDER.format(step=step), step)
        check(f"{step}: {result}", result == (137, 3 if step == "install" else 0))
        expect(first, SYNC_PAIR)
        check_files(files_of(first), second)


def a_killed_receiver_loses_nothing(lab):
    master, second, *_ = lab.hosts
    set_reload(lab, RELOAD)
    for path, call, count, arrived in (f"{STORE}/transfer/0", "read", 1, 0), (APP, "/^rename", 2, 1), (APP, "fsync", 3, 3):
        expect(master, "rm -f /var/loaded")
        result = interrupt_sync(second, master, KILL_RECEIVER.format(path=path, call=call, count=count), call)
        check(f"{call}: {result}", result == (1, arrived) and "killed by SIGKILL" in master.read("/var/trace"))
        expect(master, SYNC, 1, "was interrupted")
        expect(second, f"{SYNC_PAIR} /etc/app.env", 1, "belongs to an interrupted copy")
        expect(second, SYNC_PAIR)
        check_files(files_of(second), master)
        check(f"{call}: the second run reloads the service", master.read("/var/loaded"))


def a_killed_change_of_type_leaves_nothing_behind(lab):
    first, second, *_ = lab.hosts
    set_reload(lab, "")
    expect(first, f"touch {APP}/site; {SYNC}; rm {APP}/site; mkdir {APP}/site")
    first.write("/var/wrapper", KILL_RECEIVER.format(path=APP, call="fsync", count=1))
    expect(first, f"{SYNC_PAIR} --ssh 'sh /var/wrapper'", 1, "only some files may have been replaced")
    sync(first)
    check_files(files_of(first), second)


def a_full_disk_changes_nothing(lab):
    first, second, *_ = lab.hosts
    expect(first, f"mkdir {APP}/disk; echo small >{APP}/disk/file; {SYNC}")
    before = files_of(second)
    expect(first, f"echo large >{APP}/conf; head -c 2M /dev/zero >{APP}/disk/file")
    for directory in STORE, f"{APP}/disk":
        expect(second, f"mkdir -p /var/small; mount -t tmpfs -o size=1m,mode=700 small /var/small; flock {STORE} cp -a {directory}/. /var/small")
        expect(second, f"mount --bind /var/small {directory}")
        expect(first, SYNC_PAIR, 1, "No space left on device")
        check("the old file is whole and alone", expect(second, f"cd {APP}/disk; ls -A; cat file") == "file\nsmall")
        expect(second, f"umount --lazy {directory} /var/small")
        check_files(before, second)
    sync(first)
    check_files(files_of(first), second)


def two_senders_do_not_mix_their_files(lab):
    first, second, third, _ = lab.hosts
    for host in first, second:
        expect(host, f"hostname | tee {APP}/certificate {APP}/key")
    own = {host: files_of(host) for host in (first, second, third)}
    for process in [host.start(SYNC, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) for host in (first, second)]:
        output = process.communicate(timeout=TIMEOUT)[0]
        check(output, process.returncode == 1 and ("(conflict)" in output or "another 'clustd sync'" in output))
    for host in first, second:
        check_files(own[host], host)
    check("the third has the files of one machine", files_of(third) in own.values())
    sync(first, "--force")
    check_files(own[first], second, third)


def a_refused_login_is_no_outage(lab):
    check("the machine counts as reachable", sync(lab.hosts[0], "--ssh false", 1)["cm-2"]["reachable"])


def an_unreachable_machine_stops_no_other(lab):
    first, second, third, _ = lab.hosts
    second.power_off()
    first.write(f"{APP}/conf", "during the outage")
    machines = sync(first, code=4)
    check(f"{machines}", not machines["cm-2"]["reachable"] and not machines["cm-2"]["ok"] and machines["cm-3"]["ok"])
    check_files(files_of(first), third)


def an_outage_of_all_others_asks_for_no_restart(lab):
    lab.hosts[1].power_off()
    set_reload(lab, RELOAD)
    output = expect(lab.hosts[0], SYNC_PAIR, 4, "cm-1: reloaded app")
    check(output, "restart" not in output)


def a_service_that_dies_of_its_reload_is_not_copied(lab):
    first, _, third, _ = lab.hosts
    working = third.read("/var/app.sh")
    set_reload(lab, "ExecReload=/bin/sh -c '(sleep 0.5; kill $MAINPID) & exit 0'\n")
    expect(first, f"echo exit 1 >/var/app.sh; {SYNC}", 1, "after the reload, so nothing was copied")
    until("the service fails over", lambda: run(third, "systemctl is-active app").returncode == 0)
    expect(first, SYNC, 1, "has failed on this machine")
    check("the follower has the working version", third.read("/var/app.sh") == working)
    expect(first, f"{SYNC} --dry-run --force", 4, "cm-3: replace /var/app.sh")


def the_witness_has_got_nothing(lab):
    witness = lab.hosts[3]
    expect(witness, SYNC, 1, "a witness neither sends nor receives")
    expect(witness, f"for path in {APP} {UNIT_FILE} {STORE}; do test ! -e $path; done")


STORY = [init_finds_the_files_and_join_warns, a_new_machine_needs_force, a_backup_is_restored_as_documented, only_the_named_paths_are_copied,
         a_path_in_trouble_stops_no_other, a_changing_file_stops_only_its_path,
         an_unmounted_disk_deletes_nothing, a_dry_run_changes_nothing, names_links_modes_and_owners_are_copied,
         a_dry_run_finds_a_missing_owner, exceptions_and_a_missing_source_delete_nothing, a_stale_source_is_refused,
         a_failed_preflight_restores_the_machine, services_are_reloaded_but_not_restarted, a_failed_reload_restores_the_machine,
         a_killed_sender_loses_nothing, a_killed_receiver_loses_nothing, a_killed_change_of_type_leaves_nothing_behind, a_full_disk_changes_nothing,
         two_senders_do_not_mix_their_files, a_refused_login_is_no_outage, an_unreachable_machine_stops_no_other, an_outage_of_all_others_asks_for_no_restart,
         a_service_that_dies_of_its_reload_is_not_copied, the_witness_has_got_nothing]

if __name__ == "__main__":
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--program", required=True)
    options = parser.parse_args()
    steps.skip_unless(shutil.which("rsync") and shutil.which("strace"), "rsync and strace")
    sys.exit(hosts.play(STORY, options))
