"""An author who publishes posts and uploads files through WordPress's REST API, and remembers what was acknowledged."""

import base64
import concurrent.futures
import contextlib
import dataclasses
import http.client
import itertools
import json
import socket
import ssl
import threading
import time
import urllib.parse

from rig.checks import check, until
from rig.hosts import enter_network

NAME, VIP = "blog.example.com", "10.0.0.100"
API = "/?rest_route=/wp/v2"
INTERVAL = 0.25  # Seconds between two requests. Posts and uploads alternate.
CONCURRENCY = 4
PATIENCE = 90


@dataclasses.dataclass(frozen=True)
class Write:
    acknowledged_at: float
    title: str  # It is unique, and is also the slug.
    path: str  # The path of an upload's URL. It is empty for a post.

    @property
    def content(self):
        return content_of(self.title)


def content_of(title):
    """Returns 16 kB of text that no other upload has. PHP does not recognize 16 KiB of it as text, and WordPress would refuse that."""
    return f"This is the file {title:>14}\n".encode() * 500


class Author:
    def __init__(self, host, login, authority):
        self.writes = []
        self.last_refusal = None
        self._authorization = f"Basic {base64.b64encode(login.encode()).decode()}"
        self._tls = ssl.create_default_context(cadata=authority)
        self._upload_directory = ""
        self._numbers = itertools.count(1)
        self._pool = concurrent.futures.ThreadPoolExecutor(CONCURRENCY, initializer=enter_network, initargs=(host.box.init,))

    def _connect(self):
        return self._tls.wrap_socket(socket.create_connection((VIP, 443), 1), server_hostname=NAME)

    def _request(self, path, body=None, headers=None, timeout=30):
        """Returns the status and the body. If there is no answer, it returns 0 and the reason."""
        try:
            with contextlib.closing(http.client.HTTPConnection(NAME)) as link:
                link.sock = self._connect()
                link.sock.settimeout(timeout)
                link.request("POST" if body else "GET", path, body, headers or {})
                reply = link.getresponse()
                return reply.status, reply.read()
        except (OSError, http.client.HTTPException) as error:
            return 0, repr(error).encode()

    def _write(self, **fields):
        number = next(self._numbers)
        title, headers = f"item-{number}", {"Authorization": self._authorization}
        if number % 2 or fields:
            route, body = "posts", json.dumps({"title": title, "status": "publish"} | fields)
            headers |= {"Content-Type": "application/json"}
        else:
            route, body = "media", content_of(title)
            headers |= {"Content-Type": "text/plain", "Content-Disposition": f"attachment; filename={title}.txt"}
        status, text = self._request(f"{API}/{route}&_fields=id,source_url", body, headers, timeout=30 if fields else 3)
        if status != 201 or not text.endswith(b"}"):
            self.last_refusal = f"{route}: {status} {text[-300:]}"
            return None
        # If the database stops right after the commit, WordPress acknowledges the write without its id and URL.
        if url := json.loads(text).get("source_url"):
            self._upload_directory = urllib.parse.urlsplit(url).path.rpartition("/")[0]
        return Write(time.monotonic(), title, f"{self._upload_directory}/{title}.txt" if route == "media" else "")

    def schedule(self, seconds):
        """Creates a post that the cron job must publish, and returns it."""
        date = time.strftime("%FT%T", time.gmtime(time.time() + seconds))
        write = self._pool.submit(self._write, status="future", date_gmt=date).result()
        check("WordPress did not accept the scheduled post", write)
        return write

    def _keep_writing(self, delay, done):
        while not done.wait(delay):
            begin = time.monotonic()
            if write := self._write():
                self.writes.append(write)
            delay = (begin - time.monotonic()) % (INTERVAL * CONCURRENCY)

    @contextlib.contextmanager
    def writing(self):
        """Writes before, during and after the block."""
        done = threading.Event()
        workers = [self._pool.submit(self._keep_writing, INTERVAL * number, done) for number in range(CONCURRENCY)]
        try:
            self.await_writes()
            yield
            self.await_writes()
        finally:
            done.set()
            for worker in workers:
                worker.result()

    def await_writes(self, count=3):
        before = len(self.writes)

        def is_served():
            kinds = [bool(write.path) for write in self.writes[before:]]
            return min(kinds.count(True), kinds.count(False)) >= count

        until("WordPress accepts posts and uploads", is_served, PATIENCE)

    def missing_posts(self, writes):
        """Returns the posts that a visitor does not find."""
        return self._unlisted("posts", [write for write in writes if not write.path])

    def missing_uploads(self, writes):
        """Returns the uploads that the media library lacks, or that a visitor cannot download intact."""
        uploads = [write for write in writes if write.path]
        unlisted = self._unlisted("media", uploads)
        replies = self._pool.map(self._request, [write.path for write in uploads])
        return [write for write, reply in zip(uploads, replies) if reply != (200, write.content) or write in unlisted]

    def _unlisted(self, route, writes):
        titles = set()
        for first in range(0, len(writes), 100):
            slugs = ",".join(write.title for write in writes[first:first + 100])
            status, text = self._pool.submit(self._request, f"{API}/{route}&_fields=title&per_page=100&slug={slugs}").result()
            check(f"the list of {route}: {status} {text[-300:]}", status == 200)
            titles |= {item["title"]["rendered"] for item in json.loads(text)}
        return [write for write in writes if write.title not in titles]

    def certificate_serial(self):
        """Returns the serial number of the site's certificate, or None if there is no trusted connection."""
        def ask():
            with contextlib.suppress(OSError), self._connect() as link:
                return link.getpeercert()["serialNumber"]
            return None

        return self._pool.submit(ask).result()
