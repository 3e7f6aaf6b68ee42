#!/usr/bin/env python3
"""Can fresh hosts install clustd with the lines on the page of ./dev publish, follow the web tutorial, and upgrade without downtime?

The site has a throwaway key, and is served on each host's loopback interface. All hosts run Debian, also the one that uses dnf. As root:

    tst_site.py --packages build/package-trixie-amd64 [--release trixie]

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import os
import platform
import shutil
import sys

from cluster import package_parser, repacked
from package_site import all_requests_answered, live_upgrade, play
from publisher import empty_rpm, instructions
from rig import ROOT, steps
from rig.checks import check, run
from rig.shell import expect
from tst_portable import newer_rpm

sys.path.append(str(ROOT / "tests/manual"))
import tutorial
from reader import Reader, follow_page

LATER = "99.1"
MACHINE = platform.machine()
ARCHIVE = f"archive-{MACHINE}"


def publishes(site):
    site.publisher.add_key("owner", "rsa3072")
    site.publish(site.packages)
    site.deb, = site.root.glob(f"apt/portable/*_{run('dpkg', '--print-architecture').strip()}.deb")
    site.rpm, = site.root.glob(f"rpm/*.{MACHINE}.rpm")
    site.archive, = site.root.glob(f"*-{MACHINE}.tar.gz")
    page = (site.root / "index.html").read_text()
    check("the page does not offer the sources of Qt and the C library", "/qt6-base/" in page and "/glibc/" in page)
    site.client = site.add_host("client", 50)


def apt_refuses_an_altered_package(site):
    site.refuses_altered(site.client, "apt-portable", site.deb, 100, "Hash Sum mismatch")


@steps.required
def three_hosts_install_and_follow_the_web_tutorial(site):
    site.machines = [site.add_host(name, name[-1]) for name in tutorial.MACHINES]
    for host in site.machines:
        site.install(host, "apt-portable")
        check("dpkg finds altered files", not expect(host, "dpkg --verify clustd"))
    follow_page(tutorial.PAGES[0], Reader(site.lab, {}, False))


def needrestart_keeps_the_service_running(site):
    with live_upgrade(site.machines):
        for host in site.machines:
            expect(host, "cd /usr/libexec/clustd; cp libQt6Core.so.6 new; mv new libQt6Core.so.6; needrestart -l -r a; clustd status --wait 1m")


def the_archive_installs_unless_it_is_altered(site):
    site.refuses_altered(site.client, ARCHIVE, site.archive, 1, "did NOT match")
    site.install(site.client, ARCHIVE)
    site.expect(site.client, instructions(site.root)["apt-portable"], 100, "installed from its archive")
    expect(site.client, "/usr/libexec/clustd/uninstall")


@steps.required
def dnf_installs_unless_the_package_is_altered(site):
    host = site.rpm_host = site.add_host("rpm", 60)
    # Debian's packages are not in rpm's database.
    shutil.copy(empty_rpm(site.directory, "base", "1", "systemd, /bin/sh"), host.box.path("exchange/base.rpm"))
    expect(host, "dnf install /exchange/base.rpm")
    site.refuses_altered(host, "dnf", site.rpm, 1, "checksum doesn't match")
    site.install(host, "dnf")
    expect(host, "clustd init --yes --name single --vip 10.0.0.101/24 --service nginx")


@steps.required
def publishes_a_later_version(site):
    later = site.directory / "later"
    later.mkdir()
    repacked(site.deb, f"{LATER}+portable", later)
    os.rename(newer_rpm(site.archive, later), later / "clustd.rpm")
    site.publish(later)


def apt_upgrade_keeps_the_service_running(site):
    with all_requests_answered(site.client, "cm-1"), live_upgrade(site.machines):
        for host in site.machines:
            site.expect(host, "apt update; apt upgrade; clustd status --wait 1m")
            expect(host, "dpkg-query -W clustd", text=LATER)


def dnf_upgrade_keeps_the_service_running(site):
    invocations = "systemctl is-active clustd; systemctl show -P InvocationID nginx clustd"
    before = expect(site.rpm_host, invocations)
    site.expect(site.rpm_host, "dnf --refresh upgrade")
    expect(site.rpm_host, "rpm --query clustd", text=LATER)
    check("the service was restarted", expect(site.rpm_host, invocations) == before)


def the_earlier_version_is_still_there(site):
    version = site.deb.name.split("_")[1]
    site.expect(site.machines[2], f"apt install --allow-downgrades clustd={version}; apt clean; apt download clustd={version}; clustd status --wait 1m")
    site.expect(site.rpm_host, "dnf downgrade clustd")
    expect(site.rpm_host, "rpm --query clustd", text=site.rpm.stem)


def a_purge_leaves_nothing(site):
    expect(site.machines[2], "apt purge clustd")
    left = expect(site.machines[2], "find /usr /etc/needrestart -name '*clustd*' ! -name clustd.asc")
    check(f"these files are left: {left}", not left)


STORY = [publishes, apt_refuses_an_altered_package, three_hosts_install_and_follow_the_web_tutorial, needrestart_keeps_the_service_running,
         the_archive_installs_unless_it_is_altered, dnf_installs_unless_the_package_is_altered, publishes_a_later_version,
         apt_upgrade_keeps_the_service_running, dnf_upgrade_keeps_the_service_running, the_earlier_version_is_still_there, a_purge_leaves_nothing]


if __name__ == "__main__":
    sys.exit(play(STORY, package_parser(__doc__, STORY).parse_args()))
