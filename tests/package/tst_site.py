#!/usr/bin/env python3
"""Can fresh hosts install clustd with the lines on the page of ./dev publish, follow the web tutorial, and upgrade without downtime?

The site has a throwaway key, and is served on each host's loopback interface. All hosts run Debian, also the one that uses dnf. As root:

    tst_site.py --packages build/package-trixie-amd64 [--release trixie]

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import concurrent.futures
import contextlib
import functools
import http.server
import os
import pathlib
import platform
import shutil
import sys
import tempfile
import threading

from cluster import package_parser, repacked
from publisher import TOOLS, Publisher, empty_rpm, flip_a_bit, instructions
from rig import ROOT, debian, hosts, steps
from rig.checks import check, run
from rig.debian_host import DebianHost
from rig.shell import expect, status, until
from tst_portable import newer_rpm

sys.path.append(str(ROOT / "tests/manual"))
import tutorial
from reader import Reader, follow_page

PORT = 8000
DIRECTORY = "clustd & co"  # Each client must cope with an encoded URL.
PACKAGES = ["curl", "dnf", "gpg", "gpgv", "needrestart", "nginx", "procps", "rpm"]
LATER = "99.1"
MACHINE = platform.machine()
ARCHIVE = f"archive-{MACHINE}"
# A host reaches no other repository, and nobody answers its questions. Debian's dnf lacks the last two settings.
PREPARE = """
rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*
echo 'APT::Get::Assume-Yes "true";' >/etc/apt/apt.conf.d/yes
printf '[main]\\nassumeyes=1\\n' >/etc/dnf/dnf.conf
mkdir -p /etc/yum.repos.d /etc/dnf/vars
echo 9 >/etc/dnf/vars/releasever
"""


class Handler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


class Site:
    def __init__(self, publisher, directory, packages, lab):
        self.publisher, self.directory, self.packages, self.lab = publisher, directory, packages, lab
        self.root = directory / "www" / DIRECTORY
        self.machines = []

    def publish(self, packages):
        done = self.publisher.publish(self.root, packages, f"http://127.0.0.1:{PORT}/{DIRECTORY}", "owner")
        check(done.stdout, done.returncode == 0)

    def add_host(self, name, number):
        host = self.lab.add_host(name, f"10.0.0.{number}")
        host.boot()
        host.set_up(PREPARE)
        return host

    def expect(self, host, lines, code=0, text=""):
        """Runs the lines while the site is served on the host's loopback interface."""
        with concurrent.futures.ThreadPoolExecutor(1, initializer=hosts.enter_network, initargs=[host.box.init]) as inside:
            server = inside.submit(http.server.ThreadingHTTPServer, ("127.0.0.1", PORT), functools.partial(Handler, directory=self.root.parent)).result()
        with server:
            threading.Thread(target=server.serve_forever, args=[0.05]).start()
            try:
                return expect(host, f"exec 2>&1; export DEBIAN_FRONTEND=noninteractive\n{lines}", code, text)
            finally:
                server.shutdown()

    def install(self, host, block):
        output = self.expect(host, instructions(self.root)[block])
        check(f"{host}: apt warns: {output}", "\nW: " not in output)
        expect(host, "clustd --version; id clustd; test -x /etc/needrestart/restart.d/clustd.service; test -f /etc/needrestart/conf.d/clustd.conf")

    def refuses_altered(self, host, block, file, code, text):
        flip_a_bit(file)
        self.expect(host, instructions(self.root)[block], code, text)
        flip_a_bit(file)
        expect(host, "test ! -e /usr/bin/clustd")


@contextlib.contextmanager
def live_upgrade(machines):
    """Checks that each daemon is replaced, while the master keeps its virtual IP and its nginx. A follower restarts its drivers."""
    def service():
        expect(machines[0], "clustd status --wait 1m")
        return status(machines[0])["master"], expect(machines[0], "systemctl show -P InvocationID nginx clustd; ip -4 -brief address")

    def daemons():
        return {(host.name, expect(host, "pgrep -xo clustd")) for host in machines}

    before, previous = service(), daemons()
    yield
    check(f"the service was interrupted: {before} {(after := service())}", after == before)
    check(f"a daemon was not replaced: {previous}", not previous & daemons())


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
    def results():
        return site.client.box.read("exchange/requests").split()

    loop = site.client.start("until [ -e /exchange/stop ]; do curl -s -m 10 http://10.0.0.100/ || echo failed; sleep 0.05; done >/exchange/requests")
    until("the client gets an answer", results)
    with live_upgrade(site.machines):
        for host in site.machines:
            site.expect(host, "apt update; apt upgrade; clustd status --wait 1m")
            expect(host, "dpkg-query -W clustd", text=LATER)
    site.client.box.write("exchange/stop", "")
    loop.wait(60)
    check(f"the client got {set(results())}", set(results()) == {"cm-1"})
    print(f"  cm-1 answered all {len(results())} requests")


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


def main():
    options = package_parser(__doc__, STORY).parse_args()
    steps.skip_unless(os.geteuid() == 0 and all(map(shutil.which, (*TOOLS, "mmdebstrap"))), f"root, mmdebstrap, {', '.join(TOOLS)}")
    options.program = "/bin/false"  # The lab must not provide clustd.
    with tempfile.TemporaryDirectory(prefix="clustd-site-") as name, contextlib.closing(Publisher(pathlib.Path(name))) as publisher:
        directory = pathlib.Path(name)
        debian.unpack_base(options.release, PACKAGES, directory / "base")
        return hosts.play(STORY, options, functools.partial(Site, publisher, directory, options.packages), host_type=functools.partial(DebianHost, directory / "base"))


if __name__ == "__main__":
    sys.exit(main())
