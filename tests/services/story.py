"""The steps that every service goes through. Deployment.judge() runs after each."""

import time

from rig import steps
from rig.checks import check
from rig.shell import expect, invite, run

OUTAGE_SECONDS = 3


def init(site):
    for host in site.lab.hosts:
        host.boot()
    for host in site.machines:
        site.install(host)
    site.init()


@steps.required
def join(site):
    for host in site.machines[1:]:
        expect(host, invite(site.master))
        site.members.append(host)


def switchover(site):
    old = site.master

    def move():
        expect(old, "clustd switchover")
        site.await_master(lambda host, _: host is not old)

    with site.client.subscribed():
        site.downtimes["switchover"] = site.client.downtime_of(move)


def killed_process(site):
    old = site.master
    processes = site.processes(old)

    def is_replaced(host, _):
        return set(processes).isdisjoint(site.processes(old)) and site.processes(host)

    def kill():
        expect(old, f"kill -9 {processes[0]}")
        site.await_master(is_replaced)

    site.downtimes["killed process"] = site.client.downtime_of(kill)


def network_outage(site):
    def interrupt():
        site.lab.unplug_all()
        time.sleep(OUTAGE_SECONDS)
        check("a machine without a majority has kept the virtual IP", not site.address_holders())
        site.lab.plug_in_all()
        site.await_master()

    site.downtimes["network outage"] = site.client.downtime_of(interrupt)


def power_cut(site):
    old = site.master

    def cut():
        old.power_off()
        site.await_master()

    site.downtimes["power cut"] = site.client.downtime_of(cut)
    old.boot()
    if not site.variant.is_everywhere:
        expect(old, f"systemctl is-enabled {site.service.name}", 1, "disabled")


def leave_all(site):
    site.leave()
    site.members = []
    expect(site.master, f"systemctl is-enabled {site.service.name}")
    for host in site.machines:
        check(f"{host}: clustd still runs", run(host, "systemctl is-active clustd").returncode != 0)
        check(f"{host}: the service runs twice", host is site.master or site.variant.is_everywhere or not site.processes(host))


STORY = [init, join, switchover, killed_process, network_outage, power_cut, leave_all]
