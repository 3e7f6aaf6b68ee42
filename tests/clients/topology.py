"""The machines of these tests, with IPv4 and IPv6.

    HOME ---- ROUTER (NAT) ----+---- SERVERS ---- CONTAINERS (after add_containers())
                    CLIENT ----+---- ETCD
"""

from rig.checks import run
from rig.network import Network

SERVERS = (0, 1, 2)
CONTAINERS = (3, 4, 5)
CLIENT, ROUTER, HOME, ETCD = 6, 7, 8, 9
MACHINES = 10
VIP4, VIP6 = "10.99.77.100", "fd00:77::100"
IPV4_PORT, IPV6_PORT, DUAL_PORT, PUBLISHED_PORT = 7004, 7006, 7046, 8080

# Like most routers, it drops what connection tracking finds invalid, such as an ACK outside the window.
NAT = """
table inet router {
    chain outgoing { type nat hook postrouting priority 100; oifname eth0 masquerade; }
    chain between { type filter hook forward priority 0; ct state invalid drop; }
}
"""
PUBLISHING = """
table inet docker {{
    chain incoming {{
        type nat hook prerouting priority -100
        iifname eth0 tcp dport {published} dnat ip to {ipv4}:{port}
        iifname eth0 tcp dport {published} dnat ip6 to [{ipv6}]:{port}
    }}
    chain outgoing {{ type nat hook postrouting priority 100; iifname inner masquerade; }}
}}
"""


def address6(machine):
    return f"fd00:77::{machine + 1}"


def inner_addresses(outer, host=2):
    """Returns the IPv4 and IPv6 address of the machine behind `outer`. Host 1 is `outer` itself."""
    return f"10.98.{outer}.{host}", f"fd00:98:{outer + 1}::{host}"


def client_addresses():
    """Returns the addresses from which the servers see clients connect."""
    return [address(machine) for machine in (CLIENT, ROUTER) for address in (Network.address, address6)]


def ip(network, machine, *commands):
    return run("ip", "-n", network.name(machine), "-batch", "-", text="".join(f"{command}\n" for command in commands))


def set_forwarding(network, machine, is_on):
    run(*network.enter(machine), "sysctl", f"net.ipv4.ip_forward={is_on:d}", f"net.ipv6.conf.all.forwarding={is_on:d}")


def put_behind(network, outer, inner):
    """Takes `inner` off the switch, and makes `outer` its router."""
    (gateway4, gateway6), (own4, own6) = inner_addresses(outer, 1), inner_addresses(outer)
    ip(network, inner, "link delete eth0")
    ip(network, outer, f"link add inner up type veth peer name eth0 netns {network.name(inner)}",
       f"address add {gateway4}/24 dev inner", f"address add {gateway6}/64 dev inner nodad")
    ip(network, inner, "link set eth0 up", f"address add {own4}/24 dev eth0", f"address add {own6}/64 dev eth0 nodad",
       f"route add default via {gateway4}", f"route add default via {gateway6}")
    set_forwarding(network, outer, True)


def wire(network):
    for machine in (*SERVERS, CLIENT, ROUTER):
        ip(network, machine, f"address add {address6(machine)}/64 dev eth0 nodad")
        set_forwarding(network, machine, False)  # A new namespace inherits the setting of the host.
    put_behind(network, ROUTER, HOME)
    run(*network.enter(ROUTER), "nft", "-f", "-", text=NAT)


def add_containers(network):
    """Each server publishes DUAL_PORT of its container as PUBLISHED_PORT, and forwards packets from then on."""
    for server, container in zip(SERVERS, CONTAINERS):
        put_behind(network, server, container)
        ipv4, ipv6 = inner_addresses(server)
        run(*network.enter(server), "nft", "-f", "-", text=PUBLISHING.format(published=PUBLISHED_PORT, port=DUAL_PORT, ipv4=ipv4, ipv6=ipv6))
        ip(network, CLIENT, f"route add {ipv4} via {Network.address(server)}")
