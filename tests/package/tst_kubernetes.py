#!/usr/bin/env python3
"""Does docs/TUTORIAL-KUBERNETES.md work as written, and how long do the clients of the API wait after a fault? As root:

    tst_kubernetes.py --packages build/package [--repeat 5] [--keepalived] [--step NAME]

Kubernetes and etcd are from conda-forge. Exit codes: 0 passed, 1 failed, 77 not possible here."""

import functools
import glob
import os
import pathlib
import shutil
import statistics
import sys
import tempfile

import kubernetes_hosts as kubernetes
import tutorial
from cluster import all_at_once, package_parser
from kubernetes_clients import SERVICE, Clients, longest_pause
from kubernetes_hosts import KUBECTL, VIP
from machines import needs_of
from reader import RebootReader, follow_page
from rig import checks, debian, hosts, steps
from rig.checks import check
from rig.debian_host import RebootingHost
from rig.shell import ask, expect, run, until

PACKAGES = ["conntrack", "curl", "haproxy", "keepalived", "nftables", "procps", "systemd-sysv"]
PREPARE = "systemctl disable e2scrub_reap haproxy keepalived"
PROXY_PORT = 8443
# These two have the timing of kubeadm's "High Availability Considerations".
KEEPALIVED = """
vrrp_script api {{
    script "/usr/bin/curl -sfk --max-time 2 -o /dev/null https://localhost:{port}/healthz"
    interval 3
    weight -2
    fall 10
    rise 2
}}
vrrp_instance api {{
    interface eth0
    virtual_router_id 51
    priority {priority}
    virtual_ipaddress {{
        {vip}
    }}
    track_script {{
        api
    }}
}}
"""
HAPROXY = f"""
listen api
    bind :{PROXY_PORT}
    mode tcp
    option redispatch
    retries 1
    timeout connect 5s
    timeout client 35s
    timeout server 35s
    timeout check 10s
    option httpchk GET /healthz
""" + "".join(f"    server cm-{number} 10.0.0.{number}:6443 check check-ssl verify none\n" for number in (1, 2, 3))


class KubernetesReader(RebootReader):
    """Stands in for kubeadm's two commands, and checks what the page says about the status on the way."""

    def type(self, name, command):
        host, first = self.hosts[name], self.hosts["cm-1"]
        if command.startswith("kubeadm init "):
            expect_first_pass_awaited(first, "NOT SERVED", host)
            expect(first, f"ip address | grep {VIP}")
            kubernetes.kubeadm_init(host, command.removeprefix("kubeadm init "))
        elif command.startswith("kubeadm join "):
            expect_first_pass_awaited(first, "DEGRADED", host)
            kubernetes.kubeadm_join(host, first, command.split()[2])
        else:
            return super().type(name, command)
        return 0, ""


def expect_first_pass_awaited(asked, verdict, host):
    def status():
        text = run(asked, "clustd status").stdout
        return text.startswith(verdict) and f"never passed on {host.name}" in text.partition("\n")[0] and text

    text = until(f"the status is {verdict}", status) + run(asked, "clustd status --json").stdout
    check(f"the status advises a repair:\n{text}", "repair" not in text.lower())


class Site:
    def __init__(self, lab):
        checks.run("ip", "address", "add", "10.0.0.250/24", "dev", "side0")
        self.lab, self.port = lab, PROXY_PORT if OPTIONS.keepalived else 6443
        self.machines = [lab.add_host(name, f"10.0.0.{name[-1]}") for name in tutorial.MACHINES]
        self.worker = lab.add_host("client", "10.0.0.50")
        all_at_once(lab.hosts, RebootingHost.boot)

    def holder(self):
        holders = [host for host in self.machines if ask(host, f"ip address | grep {VIP}/")]
        return holders[0] if len(holders) == 1 else None

    def await_rest(self):
        for host in self.machines:
            until(f"the API server of {host} is ready", functools.partial(kubernetes.is_ready, host))
        if OPTIONS.keepalived:
            until("the first machine has the address", lambda: self.holder() is self.machines[0])
        else:
            expect(self.machines[0], "clustd status --wait 100s")

    def measure(self, title, fault, repair, limit):
        """Applies the fault to the holder of the address. With clustd, no pause may exceed the limit."""
        writes, watches, failures = [], [], []
        for _ in range(OPTIONS.repeat):
            self.await_rest()
            expect(self.worker, "systemctl restart kube-proxy")  # Its back-off would grow with each fault of a series.
            with Clients(self.worker, self.port) as clients:
                clients.await_steady(5)
                host = until("one machine has the address", self.holder)
                clients.restart_counting()
                fault(host)
                clients.await_steady(10)
            writes.append(longest_pause(clients.written))
            watches.append(longest_pause(clients.seen))
            failures.append(len(clients.failed))
            check("the address has not moved", OPTIONS.keepalived or self.holder() not in (host, None))
            repair(host)
        print(f"  {title}: {statistics.median(failures):.0f} writes failed (at most {max(failures)})",
              *(f"{name} paused for {statistics.median(pauses):.1f} s (at most {max(pauses):.1f} s)" for name, pauses in (("writes", writes), ("the watch", watches))),
              sep="; ", flush=True)
        check(f"a pause was longer than {limit} s", OPTIONS.keepalived or max(writes + watches) < limit)


def has_a_control_plane(site):
    first = site.machines[0]
    if OPTIONS.keepalived:
        for host in site.machines:
            kubernetes.write_file(host, "/etc/keepalived/keepalived.conf", KEEPALIVED.format(port=PROXY_PORT, priority=101 if host is first else 100, vip=VIP))
            kubernetes.write_file(host, "/etc/haproxy/haproxy.cfg", HAPROXY)
            expect(host, "systemctl enable --now haproxy keepalived")
        kubernetes.kubeadm_init(first, f"--control-plane-endpoint {VIP}:{PROXY_PORT} --apiserver-advertise-address {first.address}")
        for host in site.machines[1:]:
            kubernetes.kubeadm_join(host, first, f"{VIP}:{PROXY_PORT}")
    else:
        follow_page(tutorial.KUBERNETES, KubernetesReader(site.lab, {}, False))
    site.await_rest()
    expect(first, f"{KUBECTL} create service clusterip {SERVICE} --tcp 80")
    for host in site.lab.hosts:
        kubernetes.start_proxy(host, first)


def the_master_loses_power(site):
    site.measure("power cut", RebootingHost.power_off, RebootingHost.boot, 10)


def the_address_is_moved(site):
    move, undo = ("systemctl stop keepalived", "systemctl start keepalived") if OPTIONS.keepalived else ("clustd switchover", "true")
    site.measure("switchover", lambda host: expect(host, move), lambda host: expect(host, undo), 5)


def the_api_server_is_killed(site):
    site.measure("killed API server", lambda host: expect(host, "systemctl kill --signal KILL kube-apiserver; systemctl stop kube-apiserver"),
                 lambda host: expect(host, "systemctl start kube-apiserver"), 15)


def an_etcd_member_is_stopped(site):
    site.measure("stopped etcd member", lambda host: expect(host, "systemctl stop etcd"), lambda host: expect(host, "systemctl start etcd"), 20)


def no_second_host_goes_down(site):
    """The check has passed before the reboot, so its failure is a fault."""
    site.await_rest()
    master = site.holder()
    broken, other = (host for host in site.machines if host is not master)
    expect(broken, "systemctl disable etcd")
    broken.power_off()
    broken.boot()
    until("the status names the fault", lambda: ask(master, f"clustd status | grep 'health failed on {broken.name}'"))
    boots = other.boots
    expect(other, "clustd host update --reboot --wait 5s", 7, "redundancy check")
    check("a second host has rebooted", other.boots == boots)
    expect(broken, "systemctl enable --now etcd")


def all_hosts_reboot_in_turns(site):
    site.await_rest()
    boots = [host.boots + 1 for host in site.machines]
    with Clients(site.worker, site.port) as clients:
        clients.await_steady(5)
        for host in site.machines:
            expect(host, "systemd-run clustd host update --reboot")
        checks.until("all hosts have rebooted", lambda: [host.boots for host in site.machines] == boots, 900)
        for host in site.machines:
            until(f"{host} is back", functools.partial(ask, host, "clustd host update --follow"))
        clients.await_steady(5)
    pauses = longest_pause(clients.written), longest_pause(clients.seen)
    print("  three reboots: writes paused for at most {:.1f} s, and the watch for {:.1f} s".format(*pauses), flush=True)
    check("a pause was too long", max(pauses) < 10)


MEASUREMENTS = [has_a_control_plane, the_master_loses_power, the_address_is_moved, the_api_server_is_killed, an_etcd_member_is_stopped]
STORY = [*MEASUREMENTS, no_second_host_goes_down, all_hosts_reboot_in_turns]


def main():
    steps.skip_unless(os.geteuid() == 0 and shutil.which("mmdebstrap") and shutil.which("micromamba"), "root, mmdebstrap and micromamba")
    package, = glob.glob(f"{OPTIONS.packages}/clustd_*.deb")
    OPTIONS.program = "/bin/false"  # The lab must not provide clustd.
    with tempfile.TemporaryDirectory(prefix="clustd-kubernetes-") as name:
        base = pathlib.Path(name, "base")
        debian.unpack_base(OPTIONS.release, [*PACKAGES, *needs_of(package)], base)
        shutil.copy(package, base / "clustd.deb")
        checks.run("chroot", base, "sh", "-ec", f"dpkg --install /clustd.deb; {PREPARE}")
        kubernetes.install_programs(base)
        return hosts.play(MEASUREMENTS if OPTIONS.keepalived else STORY, OPTIONS, Site, host_type=functools.partial(RebootingHost, base))


if __name__ == "__main__":
    parser = package_parser(__doc__, STORY)
    parser.add_argument("--repeat", type=int, default=1, help="how often to measure each fault")
    parser.add_argument("--keepalived", action="store_true", help="measure keepalived and HAProxy instead")
    OPTIONS = parser.parse_args()
    sys.exit(main())
