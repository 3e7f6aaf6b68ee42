#!/usr/bin/python3
"""Does docs/HTTPS.md work as written after the web tutorial, and does the client get the newest certificate after each renewal and change of master?

    tst_https.py --program build/dev/bin/clustd [--through STEP] [--update]

The machines run Debian's certbot, nginx, rsync and sshd. The certificates come from Pebble on the client. Each step builds on the one before it.

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, not Debian, no mmdebstrap, no namespaces).
"""

import contextlib
import functools
import json
import os
import re
import sys

import pebble
import tutorial
from reader import Reader, follow_page
from rig import debian_host, steps
from rig.checks import check
from rig.hosts import Lab
from rig.shell import await_master, expect, run, until

PACKAGES = ["nginx", "nftables", "certbot", "pebble", "openssh-server", "rsync", "sudo", "curl"]
NAME, VIP = "www.example.com", "10.0.0.100"
SHORT_KEY = re.compile(r"ssh-ed25519 \.\.\. root@(\S+)")
CONFLICT, UNREACHABLE = 1, 4
# The setting makes the certificate due. It is in root's own file, which clustd does not copy.
RENEW = """
mkdir -p .config/letsencrypt
echo force-renewal = true >.config/letsencrypt/cli.ini
trap 'rm .config/letsencrypt/cli.ini' EXIT
systemctl start certbot.service
"""
LIST_FILES = r"find /etc/nginx /etc/letsencrypt \( -name keys -o -name csr \) -prune -o -printf '%p %M %u:%g %l\n' -type f -exec sha256sum {} + | sort"
REPLACE_ROOT_LOGIN = """
useradd --create-home admin
echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
install -D -m 644 .ssh/authorized_keys /home/admin/.ssh/authorized_keys
rm .ssh/authorized_keys
"""


class HttpsReader(Reader):
    """Also copies the public SSH keys from one step to another."""

    def type(self, name, command):
        if command.startswith("apt install "):  # The root has the packages, but a sandbox starts no timers at boot.
            command = f"dpkg --status {command.removeprefix('apt install ')}\nsystemctl start certbot.timer"
        elif "https://" in command:  # A reload returns before nginx has finished it.
            until("nginx listens for HTTPS", lambda: expect(self.hosts["cm-1"], "ss -Htl sport 443"))
        return super().type(name, SHORT_KEY.sub(lambda key: self.hosts[key[1]].read("/root/.ssh/id_ed25519.pub").strip(), command))


class Site:
    def __init__(self, lab, is_updating):
        self.lab, self.is_updating = lab, is_updating
        self.machines = [lab.add_host(name, f"10.0.0.{name[-1]}") for name in tutorial.MACHINES]
        self.first = self.machines[0]
        self.client = lab.add_host("client", "10.0.0.50")
        self.serials = []  # Of the certificates, in the order of their issue.

    def running(self):
        return [host for host in self.machines if host.is_on]

    def master(self):
        return await_master(self.running())

    def switch_over(self, target):
        command = f"clustd switchover --to {target.name}"
        until(f"{target} is eligible", lambda: run(target, f"{command} --dry-run").returncode == 0)
        expect(target, command)

    def served_serial(self, address):
        """Returns the serial number of the certificate that the client gets there, or "" if it gets none that it trusts."""
        return run(self.client, f"timeout 10 openssl s_client -connect {address}:443 -CAfile {pebble.TRUSTED} -verify_hostname {NAME} -verify_return_error >session\n"
                                "openssl x509 -noout -serial -in session").stdout

    def await_newest(self, machines):
        for host in machines:
            until(f"nginx on {host} has loaded the newest certificate", lambda: self.served_serial(host.address) == self.serials[-1], patience=20)
        check("the machines' files differ", len({expect(host, LIST_FILES) for host in machines}) == 1)

    def record_issue(self, host):
        serial = expect(host, f"openssl x509 -noout -serial -in /etc/letsencrypt/live/{NAME}/cert.pem")
        check(f"{host} has no new certificate", serial not in self.serials)
        self.serials.append(serial)

    def renew(self):
        master = self.master()
        expect(master, RENEW)
        self.record_issue(master)

    def judge(self):
        master = self.master()
        serial = self.served_serial(VIP)
        check(f"the client gets '{serial}', which is not the last of {self.serials}", serial == self.serials[-1])
        expect(self.client, f"curl -sS https://{NAME}/", text=master.name)
        for host in self.running():
            expect(host, "systemctl is-active certbot.timer", 0 if host is master else 3)


def follows_the_tutorial(site):
    for host in site.lab.hosts:
        os.remove(host.box.path("programs/ssh"))  # The rig's stand-in would hide the real one.
        host.boot()
    pebble.start(site.client, site.machines, NAME, VIP)
    reader = HttpsReader(site.lab, {}, site.is_updating)
    for page in (tutorial.PAGES[0], tutorial.HTTPS):
        follow_page(page, reader)
    site.record_issue(site.first)
    site.await_newest(site.machines)


def the_master_renews(site):
    """As after an upgrade, certbot also changes its renewal settings. The hook must copy their final version."""
    settings = f"/etc/letsencrypt/renewal/{NAME}.conf"
    expect(site.first, f"sed -i 's/^version = .*/version = 2.0.0/' {settings}")
    draft = "/etc/nginx/draft"
    site.first.write(draft, "")
    site.renew()
    check("the hook has copied an unrelated file", site.machines[1].read(draft) is None)
    expect(site.first, f"rm {draft}")
    check("certbot has not rewritten its settings", "version = 2.0.0" not in site.first.read(settings))
    site.await_newest(site.machines)


def a_follower_does_not_renew(site):
    expect(site.machines[1], RENEW)
    site.await_newest(site.machines)


def the_master_loses_power(site):
    site.first.power_off()


def the_new_master_renews(site):
    site.renew()
    site.await_newest(site.running())
    expect(site.master(), "clustd sync", UNREACHABLE, "cm-1: cannot be reached")


def the_old_master_cannot_undo_the_renewal(site):
    site.first.boot()
    expect(site.first, "clustd status --wait 1m")
    check("cm-1 lacks its old certificate", site.served_serial(site.first.address) == site.serials[-2])
    before = [expect(host, LIST_FILES) for host in site.machines]
    others = json.loads(expect(site.first, "clustd sync --yes --json", CONFLICT))["machines"]
    check(f"not two conflicts: {others}", [any(change["conflict"] for change in other["changes"]) for other in others] == [True, True])
    check("files have changed", before == [expect(host, LIST_FILES) for host in site.machines])


def sync_updates_the_old_master(site):
    expect(site.master(), "clustd sync --dry-run", text=f"cm-1: replace /etc/letsencrypt/live/{NAME}/fullchain.pem")
    expect(site.master(), "clustd sync", text="cm-1: updated")
    site.await_newest(site.machines)


def switches_back(site):
    site.switch_over(site.first)


def force_resolves_two_separate_renewals(site):
    """A machine misses a renewal, becomes master without a sync, and renews the certificate itself."""
    outdated = site.machines[2]
    outdated.power_off()
    site.renew()
    site.await_newest(site.running())
    outdated.boot()
    site.switch_over(outdated)
    site.renew()
    site.await_newest([outdated])
    expect(outdated, "clustd sync", CONFLICT, "(conflict)")
    expect(outdated, "clustd sync --dry-run --force /etc/letsencrypt", text="(conflict)")
    expect(outdated, "clustd sync --force /etc/letsencrypt")
    site.await_newest(site.machines)


def sync_works_through_sudo(site):
    for host in site.machines:
        host.set_up(REPLACE_ROOT_LOGIN)
    site.renew()
    master = site.master()
    site.await_newest([master])  # The hook could log in nowhere, but must have reloaded nginx here.
    expect(master, "clustd sync", 1, "works as root")  # A refused login is not an outage.
    expect(master, "clustd sync --ssh 'ssh -l admin' --sudo", text="cm-1: updated")
    site.await_newest(site.machines)


STORY = [follows_the_tutorial, the_master_renews, a_follower_does_not_renew, the_master_loses_power, the_new_master_renews,
         the_old_master_cannot_undo_the_renewal, sync_updates_the_old_master, switches_back, force_resolves_two_separate_renewals, sync_works_through_sudo]


def main():
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--update", action="store_true", help="write the real output into the page if that is out of date")
    options = parser.parse_args()
    with (debian_host.temporary_root(options.program, PACKAGES) as root,
          contextlib.closing(Lab(root.parent, options.program, host_type=functools.partial(debian_host.DebianHost, root))) as lab):
        site = Site(lab, options.update)
        if code := steps.run(STORY, options, site, site.judge):
            for host in lab.hosts:
                print(f"---- {host} ----\n{host.journal(30)}")
    return code


if __name__ == "__main__":
    sys.exit(main())
