"""The application of the GlusterFS rig. PUT stores a file durably, and GET returns the checksums of all readable files."""

import contextlib
import http.server
import json
import os
import pathlib
import socketserver
import zlib

VOLUME = pathlib.Path("/srv/files")


class Handler(http.server.BaseHTTPRequestHandler):
    def _reply(self, body):
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(body)

    def do_PUT(self):
        path = VOLUME / self.path[1:]
        path.parent.mkdir(exist_ok=True)
        with open(f"{path}.part", "wb") as file:
            file.write(self.rfile.read(int(self.headers["Content-Length"])))
            file.flush()
            os.fsync(file.fileno())
        os.rename(file.name, path)
        directory = os.open(path.parent, os.O_RDONLY)
        os.fsync(directory)
        os.close(directory)
        self._reply(b"")

    def do_GET(self):
        checksums = {}
        for path in VOLUME.glob("[0-9]*/*[0-9]"):
            with contextlib.suppress(OSError):
                checksums[path.name] = zlib.crc32(path.read_bytes())
        self._reply(json.dumps(checksums).encode())


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128


if __name__ == "__main__":
    Server(("", 80), Handler).serve_forever()
