"""How long does etcd, with its default settings, take to elect a leader after a power cut?"""

import contextlib
import datetime
import json
import pathlib
import random
import subprocess
import tempfile
import time

from rig.checks import until
from rig.network import Network
from rig.worker_cluster import PATIENCE, cut_power

SETTLE_SECONDS = 4


class EtcdCluster:
    def __init__(self, network: Network, directory: pathlib.Path) -> None:
        self._network, self._directory = network, directory
        self._members: dict[int, subprocess.Popen[bytes]] = {}

    def boot(self, member: int) -> None:
        peers = [f"http://{self._network.address(i)}:2380" for i in range(self._network.machines)]
        self._network.unplug(member, True)
        with open(self._directory / f"{member}.log", "wb") as log:
            self._members[member] = subprocess.Popen(
                [*self._network.enter(member), "etcd", f"--name={member}", f"--data-dir={self._directory}/{member}", "--logger=zap",
                 f"--listen-peer-urls={peers[member]}", f"--initial-advertise-peer-urls={peers[member]}",
                 "--initial-cluster=" + ",".join(f"{i}={peer}" for i, peer in enumerate(peers))], stdout=log, stderr=log, start_new_session=True)

    def power_off(self, member: int) -> None:
        cut_power(self._network, member)
        if process := self._members.pop(member, None):
            process.kill()
            process.wait()

    def logged(self, text: str, since: float = 0) -> list[tuple[float, int]]:
        """Returns the time and the member of each such message from a running member, oldest first."""
        found = [(datetime.datetime.fromisoformat(json.loads(line)["ts"]).timestamp(), member) for member in self._members
                 for line in (self._directory / f"{member}.log").read_text().split("\n")[:-1] if text in line]
        return sorted(entry for entry in found if entry[0] > since)

    def time_election(self) -> float:
        until("all members of etcd have joined", lambda: len(self.logged("published local member")) == len(self._members), PATIENCE, 0.5)
        time.sleep(SETTLE_SECONDS + random.random())
        leader = self.logged("became leader")[-1][1]
        self._network.unplug(leader, False)
        began = time.time()
        self.power_off(leader)
        elected = until("etcd elects a leader", lambda: self.logged("became leader", began), PATIENCE, 0.5)[0][0]
        self.boot(leader)
        return elected - began


def time_elections(network: Network, runs: int) -> list[float]:
    """Returns the seconds from each power cut until another member logs that it has won."""
    with tempfile.TemporaryDirectory(prefix="clustd-etcd-") as directory, contextlib.ExitStack() as stack:
        cluster = EtcdCluster(network, pathlib.Path(directory))
        for member in range(network.machines):
            stack.callback(cluster.power_off, member)
            cluster.boot(member)
        seconds = [cluster.time_election() for _ in range(runs)]
    return seconds
