"""A site of ./dev publish with a throwaway key, and the fresh hosts that install from it."""

import concurrent.futures
import contextlib
import functools
import http.server
import os
import pathlib
import shutil
import tempfile
import threading

from publisher import TOOLS, Publisher, flip_a_bit, instructions
from rig import debian, hosts, steps
from rig.checks import check
from rig.debian_host import DebianHost
from rig.shell import expect, status, until

PORT = 8000
DIRECTORY = "clustd & co"  # Each client must cope with an encoded URL.
PACKAGES = ["curl", "dnf", "gpg", "gpgv", "needrestart", "nftables", "nginx", "procps", "rpm"]
VIP = "10.0.0.100"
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


@contextlib.contextmanager
def all_requests_answered(client, answer):
    """Checks that each request to the virtual IP gets this answer while the block runs."""
    def results():
        return client.box.read("exchange/requests").split()

    loop = client.start(f"until [ -e /exchange/stop ]; do curl -s -m 10 http://{VIP}/ || echo failed; sleep 0.05; done >/exchange/requests")
    until("the client gets an answer", results)
    yield
    client.box.write("exchange/stop", "")
    loop.wait(60)
    check(f"the client got {set(results())}", set(results()) == {answer})
    print(f"  {answer} answered all {len(results())} requests")


def play(story, options, packages=()):
    """Runs the story on a Site whose hosts also have `packages`, and returns the exit code."""
    steps.skip_unless(os.geteuid() == 0 and all(map(shutil.which, (*TOOLS, "mmdebstrap"))), f"root, mmdebstrap, {', '.join(TOOLS)}")
    options.program = "/bin/false"  # The lab must not provide clustd.
    with tempfile.TemporaryDirectory(prefix="clustd-site-") as name, contextlib.closing(Publisher(pathlib.Path(name))) as publisher:
        directory = pathlib.Path(name)
        debian.unpack_base(options.release, [*PACKAGES, *packages], directory / "base")
        return hosts.play(story, options, functools.partial(Site, publisher, directory, options.packages), host_type=functools.partial(DebianHost, directory / "base"))
