"""A router that puts each host of a Lab behind its own NAT. It runs in the lab's network namespace."""

from .checks import run
from .hosts import Host, Lab

RULES = """
table ip sites {
    map public { type ipv4_addr : ipv4_addr; }
    map forwarded { type ipv4_addr : ipv4_addr; }
    chain incoming { type nat hook prerouting priority -100; dnat to ip daddr map @forwarded; }
    chain outgoing { type nat hook postrouting priority 100; snat to ip saddr map @public; }
    chain between { type filter hook forward priority 0; policy drop; ct status dnat accept; }
}
"""


class Nat:
    """Give each host a subnet of its own, so that the others can reach it only through the router."""

    def __init__(self, lab: Lab) -> None:
        self._switch = lab.switches[0]
        run("sysctl", "-qe", "net.ipv4.ip_forward=1", "net.ipv4.conf.all.send_redirects=0",
            f"net.ipv4.conf.{self._switch.name}.send_redirects=0", "net.bridge.bridge-nf-call-iptables=0")
        run("nft", "-f", "-", text=RULES)

    def add(self, host: Host, public: str, is_forwarded: bool = True, has_hairpin: bool = False) -> None:
        """The host must be running. Without forwarding, it can only make outgoing connections. With hairpinning, it reaches its own public address."""
        host.gateway = host.address.rpartition(".")[0] + ".250"
        self._switch.ip(f"address replace {host.gateway}/24 dev {self._switch.name}")
        host.set_up(f"ip route add default via {host.gateway}")
        run("nft", f"add element ip sites public {{ {host.address} : {public} }}")
        if not has_hairpin:
            run("nft", f"insert rule ip sites between ip saddr {host.address} ip daddr {host.address} drop")
        if is_forwarded:
            self.forward(public, host)

    def forward(self, public: str, host: Host) -> None:
        host.public_addresses.append(public)
        run("nft", f"add element ip sites forwarded {{ {public} : {host.address} }}")
