"""An upload server on GlusterFS, set up with the commands of docs/UPLOADS.md."""

import contextlib
import http.client
import json
import shutil
import zlib

from . import ROOT
from .checks import check
from .engine import VIP, WRITE_TIMEOUT, Engine, commands_under, on_each
from .shell import expect, until

INSTALL_APP = "printf '[Service]\\nExecStart=python3 -S /programs/upload_server.py\\n' >/etc/systemd/system/app.service\n"


def content_of(number):
    return b"%15d\n" % number * 1024


def request(method, path, body, timeout):
    with contextlib.closing(http.client.HTTPConnection(VIP, timeout=timeout)) as connection:
        connection.request(method, path, body)
        reply = connection.getresponse()
        check(f"{method} {path}: {reply.status} {reply.reason}", reply.status == 200)
        return reply.read()


class GlusterFs(Engine):
    EXAMPLE = "uploads.yml"
    WRITE_INTERVAL = 0.2

    def install(self):
        prepare, start, probe, create = commands_under("UPLOADS.md", "Set up GlusterFS")
        for host in self.machines:
            shutil.copy(ROOT / "tests/rig/upload_server.py", host.box.path("programs"))
        on_each(self.machines, lambda host: host.set_up(INSTALL_APP + prepare + start))
        first = self.machines[0]
        first.set_up(probe)
        until("the peers have joined", lambda: expect(first, "gluster peer status").count("Peer in Cluster") == 2)
        first.set_up(create.replace("replica 3", "replica 3 arbiter 1") if self.witness else create)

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
