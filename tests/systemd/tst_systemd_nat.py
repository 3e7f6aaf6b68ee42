#!/usr/bin/env python3
"""Do init and join record only addresses that lead to their machine, when every machine is behind its own NAT?

    tst_systemd_nat.py --program build/dev/bin/clustd

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, no nftables).
"""

import shutil
import sys

from rig import hosts, steps
from rig.checks import check
from rig.nat import Nat
from rig.shell import expect, invite, status, until

FIRST, SECOND, HOME, RENUMBERED, NOWHERE = (f"203.0.113.{number}" for number in (1, 2, 3, 4, 9))
VIP = "10.9.0.100"


class Sites:
    def __init__(self, lab):
        self.nat = Nat(lab)
        self.first, self.second, self.witness = self.hosts = [lab.add_host(address=f"10.{number}.0.{number}") for number in (1, 2, 3)]


def refused(host, line, code, text):
    expect(host, line, code, text)
    check("a refused command leaves no configuration and enables nothing", not host.read(hosts.CONFIG) and not host.read(hosts.ENABLED))


def init_accepts_a_public_address(sites):
    for host in sites.hosts:
        host.boot()
    sites.nat.add(sites.first, FIRST)
    sites.nat.add(sites.second, SECOND, is_forwarded=False)
    sites.nat.add(sites.witness, HOME, is_forwarded=False)
    init = f"clustd init --vip {VIP}/32 --interface eth0 --address"
    refused(sites.first, f"{init} {VIP}", 3, VIP)
    refused(sites.first, f"{init} other={FIRST}", 2, "other is not its host name")
    sites.first.write("/etc/systemd/system/shop.service", "[Service]\nExecStart=/bin/sh -c 'exec docker compose up'\n")
    refused(sites.first, f"{init} {FIRST} --service shop", 1, "--compose")
    expect(sites.first, f"{init} {sites.first.address}")
    refused(sites.witness, invite(sites.first).replace(sites.first.address, FIRST) + " --witness", 1, f"--force --address {FIRST}")
    expect(sites.first, f"{init} {FIRST} --force", text="assumes NAT")
    refused(sites.second, f"{init} {FIRST}", 2, "leads to another machine")


@steps.required
def a_join_command_survives_refusals(sites):
    join = invite(sites.first)
    refused(sites.second, join, 1, f"--address {SECOND}")
    refused(sites.second, f"{join} --address {SECOND}", 2, "open TCP port 3001")
    sites.nat.forward(SECOND, sites.second)
    refused(sites.second, f"{join} --address {NOWHERE}", 2, f"use --address {SECOND}")
    refused(sites.second, f"{join} --address {FIRST}", 1, "is the address of cm-1")
    refused(sites.second, f"{join} --address {VIP}", 3, VIP)
    expect(sites.second, join, text=f"joins with its public address {SECOND}")


@steps.required
def only_a_witness_joins_if_its_port_leads_elsewhere(sites):
    sites.nat.forward(HOME, sites.second)
    join = invite(sites.first)
    refused(sites.witness, join, 1, "leads to another machine")
    expect(sites.witness, f"{join} --witness")
    check("the witness keeps its local address", sites.witness.address in sites.witness.read(hosts.CONFIG))
    until("all machines vote", lambda: all(len(status(host)["set"]["voters"]) == 3 for host in sites.hosts))


def a_witness_needs_no_open_port(sites):
    until("the witness is connected", lambda: status(sites.first).get("quorum", {}).get("reachable") == 3)
    expect(sites.first, "clustd doctor | grep ^ok", text="needs no open port")
    expect(sites.first, "clustd check --peers", text="no differences in what it reports")


def machines_find_their_entries_after_apply_and_a_restart(sites):
    """One server also gets a new host name and a new public address."""
    sites.second.set_up("hostname renamed")
    sites.nat.forward(RENUMBERED, sites.second)
    expect(sites.witness, f"sed -i s/{SECOND}/{RENUMBERED}/ {hosts.CONFIG}; clustd apply")
    for host in sites.hosts:
        check(f"{host} has the new file", RENUMBERED in host.read(hosts.CONFIG))
        expect(host, "clustd check; systemctl restart clustd")
    until("all machines are connected", lambda: all(status(host).get("quorum", {}).get("reachable") == 3 for host in sites.hosts))


if __name__ == "__main__":
    story = [init_accepts_a_public_address, a_join_command_survives_refusals, only_a_witness_joins_if_its_port_leads_elsewhere,
             a_witness_needs_no_open_port, machines_find_their_entries_after_apply_and_a_restart]
    parser = steps.parser(__doc__, story)
    parser.add_argument("--program", required=True, help="clustd")
    options = parser.parse_args()
    steps.skip_unless(shutil.which("nft"), "nftables")
    sys.exit(hosts.play(story, options, Sites))
