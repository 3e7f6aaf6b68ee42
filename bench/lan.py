"""Three servers and a client on one switch, in network namespaces, with clustd or keepalived holding a floating address."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterable, Iterator
from typing import Any

from rig.checks import run, until
from rig.network import Network
from rig.processes import remove_cgroups, send_signal

SERVERS = (0, 1, 2)
CLIENT = 3
PREFIX = Network.address(0).rpartition(".")[0] + "."
MARK = "CLUSTD_BENCH"

NGINX = """daemon off; master_process off; pid {folder}/nginx.pid; error_log {folder}/nginx.log;
events {{}}
http {{ access_log off; server {{ listen 80; return 200 'ok'; }} }}
"""
KEEPALIVED = """global_defs {{
  vrrp_version 3
  {tuning}
}}
vrrp_instance bench {{
  state BACKUP
  nopreempt
  interface eth0
  virtual_router_id {number}
  priority {priority}
  advert_int {advert}
  virtual_ipaddress {{
    {address}/24
  }}
}}
"""


class Lan:
    """Use open_lan(), which removes everything afterwards."""

    def __init__(self, folder: pathlib.Path, network: Network) -> None:
        self.folder, self._network = folder, network
        self.namespace, self.enter = network.name, network.enter
        self._children: list[subprocess.Popen[bytes]] = []
        self._nft("add table bridge lan; add chain bridge lan faults { type filter hook forward priority 0; }")

    def remove(self) -> None:
        while pids := self.processes(""):
            send_signal(pids, signal.SIGKILL)
            time.sleep(0.05)
        for child in self._children:
            child.wait()
        remove_cgroups(f"{self.folder.name.replace('_', '-')}-*")

    def drop(self, *matches: str) -> None:
        """The switch drops the packets that match any of these nftables expressions, and no others."""
        self._nft("; ".join(["flush chain bridge lan faults", *(f"add rule bridge lan faults {match} drop" for match in matches)]))

    def cut_off(self, hosts: Iterable[int]) -> None:
        self.drop(*(f"{side} p{host}" for host in hosts for side in ("iifname", "oifname")))

    def start(self, host: int, group: str, words: list[str]) -> None:
        """processes() finds the program and its descendants by `group`."""
        with open(self.folder / f"{host}-{group}.log", "ab") as log:
            self._children.append(subprocess.Popen(
                [*self.enter(host), *words], stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
                env={**os.environ, MARK: f"{self.folder.name}/{host}/{group}"}))

    def processes(self, group: str, hosts: Iterable[int] = (*SERVERS, CLIENT)) -> list[int]:
        """With an empty `group`, all processes of these hosts."""
        found = []
        for host in hosts:
            mark = f"{MARK}={self.folder.name}/{host}/{group}\0".encode()
            for pid in self._network.pids(host):
                with contextlib.suppress(OSError):
                    if not group or mark in pathlib.Path(f"/proc/{pid}/environ").read_bytes():
                        found.append(pid)
        return found

    def holders(self, number: int) -> list[int]:
        return [host for host in SERVERS if f"{PREFIX}{number}/" in run("ip", "-n", self.namespace(host), "-o", "-4", "address")]

    def place(self, host: int, group: str) -> pathlib.Path:
        folder = self.folder / f"{host}-{group}"
        folder.mkdir(exist_ok=True)
        return folder

    def nginx(self, host: int) -> list[str]:
        folder = self.place(host, "nginx")
        (folder / "nginx.conf").write_text(NGINX.format(folder=folder))
        return ["nginx", "-e", "stderr", "-c", str(folder / "nginx.conf")]

    def _nft(self, script: str) -> None:
        run("nsenter", f"--net=/run/netns/{self._network.bridge}", "nft", script)


@contextlib.contextmanager
def open_lan() -> Iterator[Lan]:
    with tempfile.TemporaryDirectory(prefix="clustd-lan-") as folder, Network(CLIENT + 1) as network:
        lan = Lan(pathlib.Path(folder), network)
        try:
            yield lan
        finally:
            lan.remove()


class Clustd:
    """A cluster that holds the address PREFIX + `number`. `vip_keys` are more keys of that driver, each after a comma.

    `earlier_drivers` are lines of the list `drivers`."""

    def __init__(self, lan: Lan, program: str, number: int, failover_within: str, runs_nginx: bool = False, vip_keys: str = "",
                 earlier_drivers: str = "") -> None:
        self.name, self.number = f"clustd {failover_within}", number
        self._lan, self._program = lan, program
        secret = run(program, "keygen").split()[-1]
        machines = "".join(f"    - {{id: s{host}, uri: 'ws://{Network.address(host)}:{3000 + number}'}}\n" for host in SERVERS)
        for host in SERVERS:
            web = f"  - {{name: web, type: exec, run: {lan.nginx(host)}, suspend: true}}\n" if runs_nginx else ""
            self._config(host).touch(0o600)
            self._config(host).write_text(
                f"cluster:\n  name: {lan.folder.name.replace('_', '-')}-{number}\n  id: s{host}\n  secret: '{secret}'\n"
                f"  failover_within: {failover_within}\n  machines:\n{machines}state_dir: {self._config(host).parent}/state\n"
                f"drivers:\n{web}{earlier_drivers}  - {{name: address, type: vip, address: {PREFIX}{number}/24, interface: eth0{vip_keys}}}\n")

    def start(self, host: int) -> None:
        self._lan.start(host, str(self.number), [self._program, "run", "--config", str(self._config(host))])

    def hand_over(self, host: int, *options: str) -> None:
        run(*self._lan.enter(host), self._program, "switchover", *options, "--config", str(self._config(host)))

    def status(self, host: int) -> Any:
        words = [*self._lan.enter(host), self._program, "status", "--json", "--config", str(self._config(host))]
        return json.loads(subprocess.run(words, capture_output=True, text=True, timeout=60, check=False).stdout or "{}")

    def _config(self, host: int) -> pathlib.Path:
        return self._lan.place(host, str(self.number)) / "config.yml"


class Keepalived:
    """Tuned means advertisements every 100 ms, and real-time priority."""

    def __init__(self, lan: Lan, number: int, is_tuned: bool) -> None:
        self.name, self.number = "keepalived 100ms" if is_tuned else "keepalived", number
        self._lan = lan
        for host in SERVERS:
            (lan.place(host, str(number)) / "keepalived.conf").write_text(KEEPALIVED.format(
                number=number, address=f"{PREFIX}{number}", priority=110 - host, advert=0.1 if is_tuned else 1,
                tuning="vrrp_rt_priority 10\n  vrrp_no_swap" if is_tuned else ""))

    def start(self, host: int) -> None:
        folder = self._lan.place(host, str(self.number))
        for stale in folder.glob("*.pid"):
            stale.unlink()
        self._lan.start(host, str(self.number), [
            "keepalived", "--dont-fork", "--log-console", "--no-syslog", "--vrrp", f"--use-file={folder}/keepalived.conf",
            f"--pid={folder}/main.pid", f"--vrrp_pid={folder}/vrrp.pid"])

    def hand_over(self, host: int) -> None:
        """keepalived has no such command, so it is restarted."""
        pid = int((self._lan.place(host, str(self.number)) / "main.pid").read_text())
        os.kill(pid, signal.SIGTERM)
        until("keepalived to end", lambda: not self._lan.processes(str(self.number), [host]), 60, 0.05)
        self.start(host)
