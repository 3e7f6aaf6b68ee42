#!/usr/bin/env python3
"""Does docs/TUTORIAL-UPDATES.md work as written, and does no request fail while its hosts are patched and rebooted? As root:

    tst_patching.py --packages build/package [--repeat 3] [--step NAME]

The hosts have the package, and Debian's servers, sshd and unattended-upgrades. Exit codes: 0 passed, 1 failed, 77 not possible here."""

import contextlib
import functools
import glob
import json
import os
import pathlib
import shutil
import sys
import tempfile
import time

import tutorial
from cluster import all_at_once, package_parser
from machines import needs_of
from reader import RebootReader, follow_page
from rig import checks, debian, hosts, steps
from rig.checks import check
from rig.debian_host import RebootingHost
from rig.shell import ask, expect, run
from shop_clients import Shoppers

PACKAGES = ["curl", "gunicorn", "haproxy", "needrestart", "nftables", "openssh-server", "pgbouncer", "postgresql", "procps", "python3-psycopg2",
            "systemd-sysv", "unattended-upgrades"]
VIP = "10.0.0.100"
PREPARE = """
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/test-key
install -D -m 644 /etc/ssh/test-key.pub /root/.ssh/authorized_keys
echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/etc/ssh/ssh_known_hosts
echo 'IdentityFile /etc/ssh/test-key' >/etc/ssh/ssh_config.d/test.conf
systemctl disable e2scrub_reap
rm -r /etc/postgresql/* /var/lib/postgresql/* # A host could not rename a directory of the shared layer.
rm -f /etc/apt/sources.list.d/* /usr/sbin/policy-rc.d
echo 'deb [trusted=yes] file:/repository ./' >/etc/apt/sources.list
echo 'Unattended-Upgrade { Origins-Pattern { "site=*"; }; Automatic-Reboot "true"; };' >/etc/apt/apt.conf.d/99test
echo '$nrconf{kernelhints} = 0; $nrconf{ucodehints} = 0;' >/etc/needrestart/conf.d/test.conf
"""
# Publishes a version of the package shop, whose postinst has these lines. The first version is also installed.
PUBLISH = """
mkdir -p /repository/shop/DEBIAN; cd /repository
printf 'Package: shop\\nVersion: {version}\\nArchitecture: all\\nMaintainer: none\\nDescription: test\\n' >shop/DEBIAN/control
printf '#!/bin/sh -e\\n{postinst}\\n' >shop/DEBIAN/postinst; chmod 755 shop/DEBIAN/postinst
dpkg-deb --build shop
(dpkg-deb --field shop.deb; printf 'Filename: ./shop.deb\\nSize: %s\\nSHA256: %.64s\\n' $(stat -c %s shop.deb) "$(sha256sum shop.deb)") >Packages
[ {version} != 1 ] || dpkg --install shop.deb
"""
RESTART_AND_REBOOT = "systemctl restart pgbouncer shop; touch /run/reboot-required"
until = functools.partial(checks.until, patience=900)


class PatchReader(RebootReader):
    def type(self, name, command):
        result = super().type(name, command)
        if command.startswith("apt install "):
            expect(self.hosts[name], "pg_createcluster --start $(ls /usr/lib/postgresql) main -- --no-sync")
        return result


class Site:
    def __init__(self, lab):
        checks.run("ip", "address", "add", "10.0.0.250/24", "dev", "side0")
        self.lab, self.version = lab, 0
        self.machines = [lab.add_host(name, f"10.0.0.{name[-1]}") for name in tutorial.MACHINES]
        self.client = lab.add_host("client", "10.0.0.50")
        all_at_once(lab.hosts, RebootingHost.boot)

    def publish(self, postinst):
        self.version += 1
        for host in self.machines:
            expect(host, PUBLISH.format(version=self.version, postinst=postinst))

    def updated(self):
        return [host for host in self.machines if host.is_on and expect(host, "dpkg-query -W -f '${Version}' shop") == str(self.version)]

    def boots(self):
        return [host.boots for host in self.machines]

    def master_of(self, instance):
        return until(f"{instance} has a master", lambda: next((host for host in self.machines if ask(host, f"clustd -i {instance} is-master")), None))

    def await_rest(self, boots):
        """Waits until the hosts have booted so often, and all are in service."""
        until(f"the boots are {boots}", lambda: self.boots() == boots)
        for host in self.machines:
            until(f"{host} is back", functools.partial(ask, host, "clustd host update --follow && clustd host is-back"))

    def start_timers(self):
        for host in self.machines:
            if host.is_on:
                expect(host, "systemctl start --no-block clustd-patch")

    @contextlib.contextmanager
    def shopping(self, title):
        began = time.monotonic()
        with Shoppers(VIP) as shoppers:
            until("the first orders are confirmed", lambda: len(shoppers.confirmed) > 30 or shoppers.failures)
            yield
            shoppers.replies.clear()
            until("all hosts serve again", lambda: all(shoppers.replies[f"served by {host.name}\n"] > 10 for host in self.machines))
        lost, doubled = shoppers.count_faults(expect(self.master_of("db"), "runuser -l postgres -c \"psql -XAtc 'TABLE orders' app\"").split())
        print(f"  {title}: {len(shoppers.failures)} of {len(shoppers.confirmed) + len(shoppers.failures)} requests failed in {time.monotonic() - began:.0f} s; "
              f"the slowest took {shoppers.slowest:.1f} s; {lost} rows were lost, and {doubled} doubled", flush=True)
        check(f"requests have failed: {shoppers.failures}", not (shoppers.failures or lost or doubled))


def follows_the_tutorial(site):
    site.publish("true")
    follow_page(tutorial.UPDATES, PatchReader(site.lab, {}, False))
    site.await_rest([3, 2, 2])


def the_timers_fire_at_once(site):
    for _ in range(OPTIONS.repeat):
        site.publish(RESTART_AND_REBOOT)
        with site.shopping("all timers"):
            boots = [count + 1 for count in site.boots()]
            site.start_timers()
            site.await_rest(boots)
        check("a host lacks the upgrade", site.updated() == site.machines)
        for host in site.machines:
            expect(host, "! grep 'reboot-required, rebooting' /var/log/unattended-upgrades/unattended-upgrades.log")


def the_script_reboots_all_hosts(site):
    for _ in range(OPTIONS.repeat):
        with site.shopping("rolling-update"):
            boots = [count + 1 for count in site.boots()]
            script = site.client.start(f"/usr/share/clustd/rolling-update --verify 'curl -fsS http://$CLUSTD_HOST:8000/' 'systemctl restart pgbouncer shop' "
                                       f"{' '.join(host.address for host in site.machines)} >/exchange/output 2>&1")
            check(f"the script has failed: {script.wait(900) and site.client.box.read('exchange/output')}", script.returncode == 0)
            site.await_rest(boots)


def the_master_is_rebooted_plainly(site):
    for _ in range(OPTIONS.repeat):
        master = site.master_of("web")
        expect(master, f"clustd -i db switchover --if-needed --to {master.name} --wait 1m; clustd host may-stop --wait 1m")
        with site.shopping("reboot"):
            boots, began = [host.boots + (host is master) for host in site.machines], time.monotonic()
            run(master, "systemctl reboot")
            until("the host is down", lambda: not master.is_on or site.boots() == boots)
            seconds = time.monotonic() - began
            site.await_rest(boots)
        print(f"  the shutdown took {seconds:.0f} s")
        check("the shutdown did not take one drain", 15 <= seconds < 30)


def without_an_upgrade_no_turn_is_taken(site):
    host = site.machines[0]
    record = expect(host, "cat /var/lib/clustd-update/job.json")
    expect(host, "systemctl start clustd-patch; cat /var/lib/clustd-update/job.json", text=record)
    expect(host, "systemctl start apt-daily-upgrade; systemctl show -P ConditionResult apt-daily-upgrade", text="no")
    expect(host, "! clustd -i web doctor | grep upgrades")
    expect(host, "systemctl disable clustd-patch.timer; clustd -i web doctor | grep upgrades; systemctl enable clustd-patch.timer", text="without a turn")


def needrestart_upgrades_named_instances(site):
    host = site.machines[0]
    starts = "systemctl show -P InvocationID clustd@db clustd@web"
    old_library = "grep 'libQt6Core.*deleted' $(pgrep -x clustd | sed 's|.*|/proc/&/maps|')"
    before = expect(host, starts)
    expect(host, f"file=$(readlink -f /usr/lib/*/libQt6Core.so.6); cp $file $file.new; mv $file.new $file; {old_library}; needrestart -l -r a")
    until("both instances have the new library", lambda: not ask(host, old_library))
    check("systemd has restarted an instance", expect(host, starts) == before)
    site.await_rest(site.boots())


def a_dead_repository_stops_no_upgrade(site):
    host = next(host for host in site.machines if host not in (site.master_of("db"), site.master_of("web")))
    site.publish("true")
    source = "/etc/apt/sources.list.d/dead.list"
    expect(host, f"echo 'deb file:/missing stable main' >{source}; ! systemctl start clustd-patch; rm {source}; clustd -i web doctor | grep upgrades", text="has failed")
    check("the host lacks the upgrade", site.updated() == [host])


def a_broken_package_reaches_one_host(site):
    """The first release fails to install, also when the timer tries again. The second installs, but fails the test."""
    def stopped():
        return [host for host in site.machines if ask(host, "clustd host list --json | grep '\"update\":\"stopped'")]

    boots, versions = site.boots(), {host: expect(host, "dpkg-query -W -f '${Version}' shop") for host in site.machines}
    site.publish("false")
    site.start_timers()
    first, = until("an update stops", stopped)
    expect(first, "until ! systemctl -q is-active clustd-patch; do sleep 1; done; ! systemctl start clustd-patch")
    site.publish("sed -i s/200/500/ /opt/shop.py; systemctl restart shop")
    expect(first, "! systemctl start clustd-patch; clustd host update --follow", 1, "the --verify command has failed")
    for host in set(site.machines) - {first}:
        until(f"{host} waits", functools.partial(ask, host, f"grep 'the update of {first.name} has stopped' /var/lib/clustd-update/log"))
        expect(host, f"dpkg-query -W -f '${{Version}}' shop | grep -x {versions[host]}")
        expect(host, "systemctl stop clustd-patch; systemctl stop clustd-update; ! clustd host update --follow")
    expect(first, "sed -i s/500/200/ /opt/shop.py; systemctl restart shop")
    until("the test passes again", lambda: not stopped())
    check("a host has rebooted", site.boots() == boots)


def a_withdrawn_update_waits_for_other_upgrades(site):
    """The test passes only while this host is master, like that of a service whose followers are broken."""
    master = site.master_of("web")
    site.publish("true")
    expect(master, "cp /etc/default/clustd-patch /root; echo \"VERIFY='clustd -i web is-master'\" >/etc/default/clustd-patch")
    expect(master, "! systemctl start clustd-patch; clustd host update --follow", 6, "counts as withdrawn")
    expect(master, "mv /root/clustd-patch /etc/default; /usr/share/clustd/patch-host", 1, "these upgrades was withdrawn")
    site.publish("true")
    expect(master, "systemctl start --no-block clustd-patch")
    until("the host is updated", lambda: master in site.updated() and ask(master, "clustd host update --follow"))
    expect(master, "! clustd host list --json | grep withdrawn")


def no_host_reboots_while_one_is_dead(site):
    dead = next(host for host in site.machines if host not in (site.master_of("db"), site.master_of("web")))
    site.publish(RESTART_AND_REBOOT)
    boots = site.boots()
    dead.power_off()
    living = [host for host in site.machines if host is not dead]
    for host in living:
        expect(host, "echo \"OPTIONS='--wait 10s'\" >>/etc/default/clustd-patch; ! systemctl start clustd-patch")
        result = json.loads(expect(host, "clustd host update --follow --json", 7))["result"]
        check(f"{host} has another reason: {result}", f"{dead.name} is unreachable" in result)
    check("a host has changed", site.boots() == boots and not site.updated())


def a_host_that_has_left_is_patched_by_debian(site):
    """The host leaves during an update, which then must not count as stopped."""
    for host in site.machines:
        if not host.is_on:
            host.boot()
    host = site.machines[0]
    until("a host may stop", functools.partial(ask, host, "clustd host may-stop"))
    run(host, "clustd host update --reboot --wait 2m 'clustd -i web leave --yes && clustd -i db leave --yes'")
    until("the update has ended", functools.partial(ask, host, "clustd host update --follow 2>&1 | grep 'no configuration'"))
    expect(host, "clustd host update --follow", 3)
    site.publish("true")  # This replaces any pending upgrade after which Debian's timer would reboot the host.
    expect(host, "apt-get update && systemctl start clustd-patch && systemctl show -P ConditionResult clustd-patch | grep -x no")
    expect(host, "systemctl start apt-daily-upgrade")
    check("the host lacks the upgrade", site.updated() == [host])


STORY = [follows_the_tutorial, the_timers_fire_at_once, the_script_reboots_all_hosts, the_master_is_rebooted_plainly, without_an_upgrade_no_turn_is_taken,
         needrestart_upgrades_named_instances, a_dead_repository_stops_no_upgrade, a_broken_package_reaches_one_host,
         a_withdrawn_update_waits_for_other_upgrades, no_host_reboots_while_one_is_dead, a_host_that_has_left_is_patched_by_debian]


def main():
    steps.skip_unless(os.geteuid() == 0 and shutil.which("mmdebstrap"), "root and mmdebstrap")
    package, = glob.glob(f"{OPTIONS.packages}/clustd_*.deb")
    OPTIONS.program = "/bin/false"  # The lab must not provide clustd.
    with tempfile.TemporaryDirectory(prefix="clustd-patching-") as name:
        base = pathlib.Path(name, "base")
        debian.unpack_base(OPTIONS.release, [*PACKAGES, *needs_of(package)], base)
        shutil.copy(package, base / "clustd.deb")
        checks.run("chroot", base, "sh", "-ec", f"dpkg --install /clustd.deb{PREPARE}")
        return hosts.play(STORY, OPTIONS, Site, host_type=functools.partial(RebootingHost, base))


if __name__ == "__main__":
    parser = package_parser(__doc__, STORY)
    parser.add_argument("--repeat", type=int, default=1, help="how often to measure each kind of reboot")
    OPTIONS = parser.parse_args()
    sys.exit(main())
