"""Local mocks of the providers' APIs that resources/examples uses. They delay, lock, rate-limit and reorder.

Each dialect accepts only the requests that the provider's documentation or client describes (docs/PROVIDERS.md).
The timing and the faults are invented, and so are Scaleway's and AWS's replies to a locked address.
"""
import contextlib
import http.server
import json
import threading
import time
import urllib.parse
from collections.abc import Callable
from dataclasses import dataclass, field

TOKEN = "dXNlcjpwYXNzd29yZA=="


@dataclass(frozen=True)
class Dialect:
    """The requests and replies of one provider."""

    example: str
    base_url: str
    targets: tuple[str, ...]
    authorization: tuple[str, str]
    read: str  # Method and path
    assign: str
    assignment: Callable[[str], object]  # The decoded body that assigns the address to a target
    state: Callable[[str | None], object]  # The reply that names the holder
    accepted: int
    locked: int
    limited: int = 429
    already_assigned: int | None = None
    is_synchronous: bool = False  # The assignment is answered when it is complete.
    content_type: str = "application/json"
    requests_per_hour: int | None = None  # None: no published figure was found


SCALEWAY_IP = "/instance/v1/zones/fr-par-1/ips/11111111-2222-3333-4444-555555555555"
DIALECTS = (
    Dialect("hetzner-cloud", "https://api.hetzner.cloud", ("1001", "1002", "1003"), ("Authorization", f"Bearer {TOKEN}"),
            "GET /v1/floating_ips/4711", "POST /v1/floating_ips/4711/actions/assign",
            lambda target: {"server": int(target)},
            lambda holder: {"floating_ip": {"id": 4711, "server": holder and int(holder)}},
            accepted=201, locked=423, already_assigned=422, requests_per_hour=3600),
    Dialect("hetzner-robot", "https://robot-ws.your-server.de", ("198.51.100.1", "198.51.100.2", "198.51.100.3"),
            ("Authorization", f"Basic {TOKEN}"), "GET /failover/203.0.113.10", "POST /failover/203.0.113.10",
            lambda target: {"active_server_ip": [target]},
            lambda holder: {"failover": {"server_ip": "198.51.100.1", "active_server_ip": holder}},
            accepted=200, locked=409, limited=403, already_assigned=409, is_synchronous=True,
            content_type="application/x-www-form-urlencoded", requests_per_hour=50),
    Dialect("digitalocean", "https://api.digitalocean.com", ("1001", "1002", "1003"), ("Authorization", f"Bearer {TOKEN}"),
            "GET /v2/reserved_ips/203.0.113.10", "POST /v2/reserved_ips/203.0.113.10/actions",
            lambda target: {"type": "assign", "droplet_id": int(target)},
            lambda holder: {"reserved_ip": {"droplet": holder and {"id": int(holder)}}},
            accepted=201, locked=422, requests_per_hour=5000),
    Dialect("scaleway", "https://api.scaleway.com", tuple(f"aaaaaaaa-0000-0000-0000-00000000000{n}" for n in (1, 2, 3)),
            ("X-Auth-Token", TOKEN), f"GET {SCALEWAY_IP}", f"PATCH {SCALEWAY_IP}",
            lambda target: {"server": target}, lambda holder: {"ip": {"server": holder and {"id": holder}}},
            accepted=200, locked=409),
    # The stand-in for the `aws` program sends its arguments here.
    Dialect("aws", "", ("i-0001", "i-0002", "i-0003"), ("X-Region", "eu-central-1"),
            "POST /describe-addresses", "POST /associate-address",
            lambda target: f"--allocation-id eipalloc-64d5890a --instance-id {target} --allow-reassociation",
            lambda holder: str(holder), accepted=200, locked=400, limited=503, is_synchronous=True, content_type="text/plain"),
)


def aws_stand_in(url: str) -> str:
    """A shell script that takes the place of the `aws` program."""
    return f"""#!/bin/sh
[ "$1" = ec2 ] || exit 252
action=$2
shift 2
[ "$action" != describe-addresses ] ||
    [ "$*" = '--allocation-ids eipalloc-64d5890a --query Addresses[0].InstanceId --output text' ] || exit 252
exec curl -q -fsS --noproxy '*' -H "X-Region: $AWS_DEFAULT_REGION" -H 'Content-Type: text/plain' --data-raw "$*" "{url}/$action"
"""


@dataclass
class Faults:
    """What the mock does to the next requests."""

    errors: int = 0  # So many requests get 500.
    limited: int = 0  # So many requests hit the rate limit.
    failed_operations: int = 0  # So many assignments are accepted and have no effect.
    is_down: bool = False  # Connections are closed without an answer.
    held_target: str | None = None  # Assignments to this target stay in transit until `release` is set.
    release: threading.Event = field(default_factory=threading.Event)


class Provider:
    """One address at one provider, served on loopback. An assignment locks the address for OPERATION_SECONDS."""

    def __init__(self, dialect: Dialect, operation_seconds: float) -> None:
        self.dialect = dialect
        self.operation_seconds = operation_seconds
        self.faults = Faults()
        self.holder: str | None = None
        self.is_locked = False
        self.requests = 0
        self.in_transit = 0
        self.invalid: list[str] = []
        self.mutex = threading.Lock()
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                provider.serve(self)

            do_POST = do_PATCH = do_GET

            def log_message(self, format: str, *args: object) -> None:
                """The mock counts requests instead of logging them."""

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.faults.release.set()
        self.server.shutdown()
        self.server.server_close()

    def serve(self, request: http.server.BaseHTTPRequestHandler) -> None:
        body = request.rfile.read(int(request.headers.get("Content-Length", "0"))).decode()
        with self.mutex:
            self.requests += 1
        if self.faults.is_down:
            return
        status = self.injected_status() or self.handle(request, body)
        state = self.dialect.state(self.holder) if status == 200 else {"status": status}
        reply = (state if isinstance(state, str) else json.dumps(state)).encode() + b"\n"
        with contextlib.suppress(ConnectionError):  # A previous master no longer waits for the answer.
            request.send_response(status)
            request.send_header("Content-Length", str(len(reply)))
            request.end_headers()
            request.wfile.write(reply)

    def injected_status(self) -> int | None:
        with self.mutex:
            if self.faults.errors:
                self.faults.errors -= 1
                return 500
            if self.faults.limited:
                self.faults.limited -= 1
                return self.dialect.limited
        return None

    def handle(self, request: http.server.BaseHTTPRequestHandler, body: str) -> int:
        dialect = self.dialect
        line = f"{request.command} {request.path}"
        if request.headers.get(dialect.authorization[0]) == dialect.authorization[1]:
            if line == dialect.read:
                return 200
            if line == dialect.assign and request.headers.get("Content-Type") == dialect.content_type:
                decoded = (json.loads(body) if "json" in dialect.content_type
                           else urllib.parse.parse_qs(body) if "form" in dialect.content_type else body)
                for target in dialect.targets:
                    if decoded == dialect.assignment(target):
                        return self.receive(target)
        self.invalid.append(f"{line} {body}")
        return 400

    def receive(self, target: str) -> int:
        faults = self.faults
        if target == faults.held_target:
            with self.mutex:
                self.in_transit += 1
            faults.release.wait()
            with self.mutex:
                self.holder = target
                self.in_transit -= 1
            return self.dialect.accepted
        with self.mutex:
            if self.is_locked:
                return self.dialect.locked
            if self.holder == target and self.dialect.already_assigned:
                return self.dialect.already_assigned
            has_effect = faults.failed_operations == 0
            faults.failed_operations = max(0, faults.failed_operations - 1)
        operation = self.begin_operation(target if has_effect else None)
        if self.dialect.is_synchronous:
            operation.join()
        return self.dialect.accepted

    def begin_operation(self, target: str | None) -> threading.Thread:
        """Locks the address, and then gives it to TARGET, if there is one."""
        def operate() -> None:
            time.sleep(self.operation_seconds)
            with self.mutex:
                self.holder = target or self.holder
                self.is_locked = False

        self.is_locked = True
        operation = threading.Thread(target=operate, daemon=True)
        operation.start()
        return operation
