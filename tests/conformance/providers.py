"""The servers outside the cluster that direct clients to a machine. They listen on the lab's switch."""

import http.server
import json
import socket
import struct
import subprocess
import threading

from rig.checks import run
from rig.hosts import NETWORK
from rig.shell import until

ADDRESS = f"{NETWORK}.254"


def stop(process):
    process.kill()
    process.wait()


class NameServer:
    """BIND, with a zone that accepts dynamic updates."""

    RECORD = "www.example.test"

    def __init__(self, directory, cleanup):
        self.secret = run("tsig-keygen", "clustd")
        self._key = directory / "key"
        self._key.write_text(self.secret)
        (directory / "zone").write_text(f"$TTL 60\n@ SOA ns admin 1 60 60 60 60\n@ NS ns\nns A {ADDRESS}\n")
        (directory / "named.conf").write_text(f"""{self.secret}
            options {{ directory "{directory}"; pid-file none; session-keyfile none; recursion no; notify no; dnssec-validation no; }};
            controls {{ }};
            zone example.test {{ type primary; file "zone"; update-policy {{ grant clustd name {self.RECORD} ANY; }}; }};""")
        log = directory / "named.log"
        with log.open("w") as output:
            cleanup.callback(stop, subprocess.Popen(["named", "-g", "-n", "1", "-c", directory / "named.conf"], stderr=output))
        until("BIND runs", lambda: " running\n" in log.read_text())

    def target(self):
        labels = b"".join(bytes([len(label)]) + label for label in self.RECORD.encode().split(b"."))
        query = struct.pack("!6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack("!B2H", 0, 1, 1)
        with socket.socket(type=socket.SOCK_DGRAM) as resolver:
            resolver.settimeout(4)
            resolver.sendto(query, (ADDRESS, 53))
            reply = resolver.recv(512)
        # The reply repeats the question. The address follows 12 bytes into the only answer (RFC 1035, 4.1.3).
        return socket.inet_ntoa(reply[len(query) + 12:][:4]) if reply[6:8] == b"\0\1" else None

    def point_to(self, address):
        run("nsupdate", "-k", self._key, text=f"server {ADDRESS}\nzone example.test\ndel {self.RECORD} A\nadd {self.RECORD} 60 A {address}\nsend\n")


class AddressApi(http.server.ThreadingHTTPServer):
    """A mock of a cloud's API, which assigns one address to a server."""

    URL = f"http://{ADDRESS}/address"
    secret = "token-of-the-test"

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if self.headers["Authorization"] != self.server.secret:
                self.send_error(401)
                return
            if self.command == "PUT":
                self.server.point_to(body.decode())
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps({"server": self.server.target()}).encode())

        do_PUT = do_GET

        def log_message(self, *_):
            pass

    def __init__(self, _directory, cleanup):
        super().__init__((ADDRESS, 80), self.Handler)
        self._target = None
        threading.Thread(target=self.serve_forever, daemon=True).start()
        cleanup.callback(self.shutdown)

    def target(self):
        return self._target

    def point_to(self, address):
        self._target = address
