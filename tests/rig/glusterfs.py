"""An upload server on GlusterFS, set up with the commands of docs/UPLOADS.md."""

import contextlib
import http.client
import json
import pathlib
import shutil
import zlib

from . import ROOT
from .checks import Timeout, check
from .engine import VIP, WRITE_TIMEOUT, Engine, commands_under, on_each
from .shell import expect, run, status, until

INSTALL_APP = "printf '[Service]\\nExecStart=python3 -S /programs/upload_server.py\\n' >/etc/systemd/system/app.service\n"
DESCRIBE_HEALING = "tail -n 10 /var/log/glusterfs/glustershd.log; timeout 60 gluster volume heal files info | head -n 30"


def content_of(number):
    return b"%15d\n" % number * 1024


def request(method, path, body, timeout):
    with contextlib.closing(http.client.HTTPConnection(VIP, timeout=timeout)) as connection:
        connection.request(method, path, body)
        reply = connection.getresponse()
        check(f"{method} {path}: {reply.status} {reply.reason}", reply.status == 200)
        return reply.read()


def prepare_machine(host):
    prepare, start, _, _ = commands_under("UPLOADS.md", "Set up GlusterFS")
    shutil.copy(ROOT / "tests/rig/upload_server.py", host.box.path("programs"))
    host.set_up(INSTALL_APP + prepare + start)


def await_peers(host):
    until("the peers have joined", lambda: expect(host, "gluster peer status").count("Peer in Cluster (Connected)") == 2)


class GlusterFs(Engine):
    EXAMPLE = "uploads.yml"
    WRITE_INTERVAL = 0.2

    def unit_of(self, host):
        return "glusterd"

    def install(self):
        _, _, probe, create = commands_under("UPLOADS.md", "Set up GlusterFS")
        on_each(self.machines, prepare_machine)
        first = self.machines[0]
        first.set_up(probe)
        await_peers(first)
        first.set_up(create.replace("replica 3", "replica 3 arbiter 1") if self.witness else create)

    @contextlib.contextmanager
    def _resetting_brick(self, host):
        """Yields the manual's commands for a new disk and for a new machine, and runs the steps around them."""
        working = next(other for other in self.machines if other is not host)
        stop, new_disk, new_machine, start = commands_under("UPLOADS.md", "Replace a disk or a machine")
        working.set_up(stop.replace("10.0.0.3", host.address))
        self.await_writes(20)
        yield new_disk, new_machine.replace("10.0.0.1", working.address)
        expect(host, "/usr/local/sbin/check-copies", 1, "Replace a disk or a machine")
        await_peers(working)
        working.set_up(start.replace("10.0.0.3", host.address))

    def replace_disk(self, host):
        with self._resetting_brick(host) as (new_disk, _):
            until("the brick releases its disk", lambda: run(host, "umount /srv/brick").returncode == 0)
            host.set_up(f"wipefs --all /dev/vdb\n{new_disk}")

    def install_replacement(self, host):
        until("GlusterFS notices the loss", lambda: all("Disconnected" in expect(other, "gluster peer status") for other in self.machines if other is not host), interval=1)
        with self._resetting_brick(host) as (_, new_machine):
            prepare_machine(host)
            host.set_up(new_machine)

    def await_redundancy(self) -> None:
        """A new brick receives one file at a time, which can outlast the usual limit on a slow host. The wait then goes on while the backlog shrinks."""
        def is_redundant() -> bool:
            return bool(status(self.master()).get("can_lose"))

        try:
            super().await_redundancy()
        except Timeout:
            while not is_redundant():
                backlog = self._count_missing_copies()
                print(f"{backlog} copies are still missing\n{run(self.master(), DESCRIBE_HEALING).stdout}", flush=True)
                until("the status says 'can lose 1', or the backlog shrinks", lambda: is_redundant() or self._count_missing_copies() < backlog, interval=5)

    def _count_missing_copies(self) -> int:
        expected = {number for number, _, _ in self._acknowledged}
        return sum(len(expected - self.read_copy(host)) for host in self.servers)

    def read_copy(self, host):
        files = pathlib.Path(f"/proc/{host.box.init}/root/srv/brick/files").glob("[0-9]*/*[0-9]")
        return {int(file.name) for file in files if file.read_bytes() == content_of(int(file.name))}

    def write(self, number):
        request("PUT", f"/{number // 100}/{number}", content_of(number), WRITE_TIMEOUT)

    def read_all(self):
        checksums = json.loads(request("GET", "/", None, 300))
        return {int(name) for name, checksum in checksums.items() if checksum == zlib.crc32(content_of(int(name)))}

    @contextlib.contextmanager
    def broken_copy(self, host):
        expect(host, "kill -KILL $(cat /run/gluster/vols/files/*.pid)")
        yield
        expect(host, "gluster volume start files force")
