"""The Ethernet switch of every rig."""

from .checks import run


class Switch:
    """A bridge that lives as long as its network namespace. `enter` is the command prefix that enters that namespace."""

    def __init__(self, name, enter=()):
        self.name, self._enter = name, enter
        # Without an address of its own, a bridge changes its address when a port is removed or added.
        self.ip(f"link add {name} address 02:00:00:00:01:00 up type bridge mcast_snooping 0")

    def ip(self, *commands: str) -> None:
        run(*self._enter, "ip", "-batch", "-", text="".join(f"{command}\n" for command in commands))

    def connect(self, port, namespace, address):
        """Gives the network namespace at the path `namespace` an eth0 with this address, and a cable to a new port."""
        self.ip(f"link add {port} up master {self.name} type veth peer name eth0 address {mac_of(address)} netns {namespace}")
        run("nsenter", f"--net={namespace}", "ip", "-batch", "-", text=f"link set lo up\naddress add {address}/24 dev eth0\nlink set eth0 up\n")

    def attach(self, *ports):
        self.ip(*(f"link set {port} master {self.name}" for port in ports))

    def detach(self, *ports):
        """The hosts keep their carrier, but their packets are lost."""
        self.ip(*(f"link set {port} nomaster" for port in ports))


def mac_of(address):
    """A replacement has the hardware address of its predecessor, so that no ARP cache has to expire."""
    return f"02:00:00:00:00:{int(address.split('.')[-1]):02x}"
