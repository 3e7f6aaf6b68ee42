"""The application behind nginx in drain_bench.py. It answers `POST /slow/SECONDS` after that time, with the checksum of the body."""

import contextlib
import http.server
import time
import zlib


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        with contextlib.suppress(OSError):
            reply = b"%d" % zlib.crc32(self.rfile.read(int(self.headers["Content-Length"])))
            time.sleep(float(self.path.split("/")[-1]))
            self.send_response(200)
            self.send_header("Content-Length", str(len(reply)))
            self.end_headers()
            self.wfile.write(reply)

    def log_message(self, *_: object) -> None:
        pass


if __name__ == "__main__":
    http.server.ThreadingHTTPServer.request_queue_size = 64
    http.server.ThreadingHTTPServer(("127.0.0.1", 8000), Handler).serve_forever()
