"""The 28 HTTP clients of drain_bench.py. They use libcurl, and check every byte of each reply."""

import contextlib
import dataclasses
import io
import random
import threading
import time
import zlib
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

import pycurl

from rig.hosts import enter_network

TIMEOUT = 15  # Seconds. The slowest request normally takes 5.
HOME_PAGE = b"home"
BIG_FILE = random.Random(1).randbytes(5 << 20)
UPLOAD_BYTES_PER_SECOND = 640 << 10


@dataclasses.dataclass(frozen=True)
class Request:
    path: str
    reply: bytes
    body: bytes = b""


@dataclasses.dataclass(frozen=True)
class Kind:
    name: str
    clients: int
    request: Callable[[], Request]
    keeps_connection: bool
    pause: float  # The average time between two requests, in seconds.


@dataclasses.dataclass(frozen=True)
class Outcome:
    kind: str
    error: str  # Empty after a success.


def post(seconds: float, body: bytes) -> Request:
    return Request(f"/slow/{seconds:.2f}", b"%d" % zlib.crc32(body), body)


KINDS = (
    Kind("get", 4, lambda: Request("/", HOME_PAGE), False, 0.03),
    Kind("get-kept", 4, lambda: Request("/", HOME_PAGE), True, 0.05),
    Kind("idle-kept", 4, lambda: Request("/", HOME_PAGE), True, 3600),
    Kind("post", 8, lambda: post(random.uniform(0.3, 3), b"order"), False, 0.02),
    Kind("post-kept", 4, lambda: post(random.uniform(0.3, 3), b"order"), True, 0.02),
    Kind("download", 2, lambda: Request("/big", BIG_FILE), False, 0.02),
    Kind("upload", 2, lambda: post(0, BIG_FILE[:4 * UPLOAD_BYTES_PER_SECOND]), False, 0.02),
)


def perform(curl: pycurl.Curl, site: str, request: Request) -> str:
    """Returns the error, or an empty string. libcurl repeats a request whose kept connection has died, which counts as an error."""
    reply, body, attempts = io.BytesIO(), io.BytesIO(request.body), 0

    def read_slowly(size: int) -> bytes:
        piece = body.read(size)
        time.sleep(len(piece) / UPLOAD_BYTES_PER_SECOND)
        return piece

    def count_attempts(kind: int, data: bytes) -> None:
        nonlocal attempts
        attempts += kind == pycurl.INFOTYPE_HEADER_OUT and data.startswith((b"GET ", b"POST "))

    options = {pycurl.URL: site + request.path, pycurl.WRITEFUNCTION: reply.write, pycurl.DEBUGFUNCTION: count_attempts, pycurl.VERBOSE: True,
               pycurl.TIMEOUT: TIMEOUT, pycurl.NOSIGNAL: True, pycurl.PROXY: "", pycurl.SSL_VERIFYPEER: False, pycurl.SSL_VERIFYHOST: 0}
    if request.body:
        options |= {pycurl.POST: True, pycurl.POSTFIELDSIZE: len(request.body), pycurl.READFUNCTION: read_slowly, pycurl.HTTPHEADER: ["Expect:"]}
    for option, value in options.items():
        curl.setopt(option, value)
    try:
        curl.perform()
    except pycurl.error as error:
        return {pycurl.E_OPERATION_TIMEDOUT: "hung", pycurl.E_COULDNT_CONNECT: "refused"}.get(error.args[0], "broken")
    if site.startswith("https:") and curl.getinfo(pycurl.INFO_HTTP_VERSION) != pycurl.CURL_HTTP_VERSION_2_0:
        return "not HTTP/2"
    return "repeated" if attempts != 1 else "" if reply.getvalue() == request.reply else "wrong reply"


@contextlib.contextmanager
def running_clients(site: str, pid: int) -> Iterator[list[Outcome]]:
    """Runs the clients in the network of the process `pid`. After the block, each finishes its request, and uses its kept connection once more."""
    outcomes: list[Outcome] = []
    is_over = threading.Event()

    def run_client(kind: Kind) -> None:
        enter_network(pid)
        with contextlib.closing(pycurl.Curl()) as curl:
            curl.setopt(pycurl.FORBID_REUSE, not kind.keeps_connection)

            def ask() -> None:
                outcomes.append(Outcome(kind.name, perform(curl, site, kind.request())))

            time.sleep(random.random())
            ask()
            while not is_over.wait(kind.pause * random.uniform(0.5, 1.5)):
                ask()
            if kind.keeps_connection:
                ask()

    kinds = [kind for kind in KINDS for _ in range(kind.clients)]
    with ThreadPoolExecutor(len(kinds)) as pool:
        clients = [pool.submit(run_client, kind) for kind in kinds]
        try:
            time.sleep(random.uniform(3, 6))  # The move must meet the requests at a random point.
            yield outcomes
        finally:
            is_over.set()
    for client in clients:
        client.result()
