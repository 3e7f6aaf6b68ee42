"""Machines at different sites: a Network in which each pair has its own round trip and packet loss."""

import itertools
import json
from collections.abc import Iterable

from .checks import run
from .network import Network, Relay
from .switch import mac_of


class Wan(Network):
    """All links start without delay or loss. Use set_link() instead of delay() and lose(), which need a bridge."""

    def __init__(self, machines: int) -> None:
        super().__init__(machines)
        self._paths = dict.fromkeys(itertools.permutations(range(machines), 2), (0.0, 0.0))
        self._unplugged: set[int] = set()

    def create(self) -> None:
        everyone = range(self.machines)
        run("ip", "-batch", "-", text="".join(f"netns add {name}\n" for name in [self.bridge, *map(self.name, everyone)]))
        self._relay = Relay(self.bridge, "wan_switch.py", [mac_of(self.address(i)) for i in everyone])
        self._apply()
        for i in everyone:
            run("ip", "-n", self.bridge, "link", "set", f"tap{i}", "netns", self.name(i))
            # The route selects Debian's default congestion control, whatever this host uses.
            run("ip", "-n", self.name(i), "-batch", "-", text=(
                f"link set lo up\nlink set tap{i} name eth0 address {mac_of(self.address(i))} up\n"
                f"address add {self.address(i)}/24 dev eth0\nroute replace {self.address(-1)}/24 dev eth0 congctl cubic\n"))

    def set_link(self, machines: Iterable[int], round_trip_ms: float, loss_percent: float = 0) -> None:
        """Changes the link between every two of these machines. The loss applies to each direction."""
        for path in itertools.permutations(machines, 2):
            self._paths[path] = (round_trip_ms / 2000, loss_percent / 100)
        self._apply()

    def unplug(self, machine: int, is_plugged: bool) -> None:
        """The machine keeps its carrier, and packets that are in flight still arrive."""
        self._unplugged = self._unplugged - {machine} if is_plugged else self._unplugged | {machine}
        self._apply()

    def _apply(self) -> None:
        dropped = set().union(*self._dropped.values())
        self._relay.ask(json.dumps([[*path, *quality] for path, quality in self._paths.items()
                                    if path not in dropped and self._unplugged.isdisjoint(path)]))
