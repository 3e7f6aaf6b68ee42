#!/usr/bin/python3
"""Does the WordPress tutorial work as written, and does its cluster keep every post and upload through each kind of fault?

    tst_wordpress.py --program build/dev/bin/clustd [--repeat N] [--rounds N]
    tst_wordpress.py --program build/dev/bin/clustd --step follows_the_tutorial --update

No fence deadline may be missed, and the cron job must never run on two machines. The certificates come from pebble on the rig's client.

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, not Debian, no mmdebstrap, no namespaces, no FUSE).
"""

import functools
import itertools
import os
import statistics
import sys
import time

from rig import steps
from rig.checks import check
from rig.data_host import data_lab
from rig.engine import on_each
from rig.shell import expect, status, until
from wordpress_client import NAME
from wordpress_site import Site

# The commands that break and repair one copy.
BREAKAGES = {
    "database": ("systemctl kill --signal=KILL mariadb; systemctl stop mariadb", "systemctl start --no-block mariadb"),
    "brick": ("kill -KILL $(cat /run/gluster/vols/files/*.pid)", "gluster volume start files force"),
}


def follows_the_tutorial(site):
    site.follow_tutorial()


def another_master_renews_the_certificate(site):
    master, old = site.master(), site.author.certificate_serial()
    check("cm-1 has requested the certificate, so another machine must serve it now", old and master.name != "cm-1")
    for host in site.machines:
        expect(host, "systemctl is-active certbot.timer", 0 if host is master else 3)
    settings = f"/srv/files/letsencrypt/renewal/{NAME}.conf"
    expect(master, f"sed -i '1i renew_before_expiry = 10 years' {settings}; systemctl start certbot.service; sed -i 1d {settings}")
    new = until("Apache serves a new certificate", lambda: (serial := site.author.certificate_serial()) != old and serial)
    site.await_ok()
    expect(master, "clustd switchover")
    check("the next master serves another certificate", site.author.certificate_serial() == new)


@steps.required
def the_timer_publishes_a_post(site):
    post = site.author.schedule(65)  # WordPress publishes at once what is due within a minute.
    check("the post is public too early", site.author.missing_posts([post]))
    site.run_job_constantly()
    until("the job publishes the post", lambda: not site.author.missing_posts([post]), patience=200, interval=2)


def write_during(site, fault):
    """Returns the writes that were acknowledged around the fault, up to the full recovery."""
    site.await_ok()
    site.judge()
    first = len(site.author.writes)
    with site.author.writing():
        site.await_job()
        fault(site)
        site.author.await_writes()
        site.await_ok()
    return site.author.writes[first:]


def repeated(fault):
    """Turns a fault and its repair into a step that must lose nothing."""
    @functools.wraps(fault)
    def step(site):
        downtimes = []
        for _ in range(site.options.repeat):
            writes = write_during(site, fault)
            site.audit(writes)
            uploads = sorted(write.acknowledged_at for write in writes if write.path)
            downtime = max(later - earlier for earlier, later in itertools.pairwise(uploads))
            print(f"  {len(writes) - len(uploads)} posts, {len(uploads)} uploads, at most {downtime:.1f} s between two uploads", flush=True)
            downtimes.append(downtime)
        print(f"  median {statistics.median(downtimes):.2f} s, at a load of {os.getloadavg()[0]:.1f}")

    return step


def power_cycle(site, host):
    host.power_off()
    site.author.await_writes()
    host.boot()


def interrupt_network(site, seconds):
    site.lab.unplug_all()
    time.sleep(seconds)
    site.lab.plug_in_all()


@repeated
def switchover(site):
    expect(site.master(), "clustd switchover")


@repeated
def master_loses_power(site):
    power_cycle(site, site.master())


@repeated
def follower_loses_power(site):
    power_cycle(site, site.followers()[0])


@repeated
def partition(site):
    master = site.master()
    master.set_cut_off(True)
    site.author.await_writes()
    site.await_job()
    master.set_cut_off(False)


@repeated
def outage_of_1_s(site):
    interrupt_network(site, 1)


@repeated
def outage_of_20_s(site):
    interrupt_network(site, 20)


@repeated
def rolling_reboot(site):
    for host in site.machines:
        host.shut_down()
        host.boot()
        expect(host, "clustd status --wait 110s")


@repeated
def all_lose_power(site):
    site.lab.switches[0].detach(*(host.port for host in site.machines))
    on_each(site.machines, lambda host: host.power_off())
    on_each(site.machines, lambda host: host.boot())


def can_lose_one_is_true(site):
    """Breaks and repairs one copy, and cuts another machine's power as soon as the status allows it."""
    cases = itertools.product([(1, 0), (0, 1), (1, 2)], BREAKAGES)  # Position 0 is the master.
    for positions, part in itertools.islice(itertools.cycle(cases), site.options.rounds):
        site.await_ok()
        machines, first = [site.master(), *site.followers()], len(site.author.writes)
        broken, victim = (machines[position] for position in positions)
        damage, repair = BREAKAGES[part]
        with site.author.writing():
            expect(broken, damage)
            until("can_lose falls to 0", lambda: status(victim)["can_lose"] == 0)
            site.author.await_writes(10)
            site.judge()
            expect(broken, repair)
            until("the status says 'can lose 1'", lambda: status(victim)["can_lose"] == 1)
            victim.power_off()
        site.audit(site.author.writes[first:])
        print(f"  the {part} of {broken.name} was repaired, {victim.name} is off, and nothing is missing", flush=True)
        victim.boot()


def every_machine_serves_everything(site):
    for _ in site.machines:
        site.await_ok()
        expect(site.machines[0], f"clustd switchover --to {site.machines[site.machines.index(site.master()) - 1].name}")
        site.audit(site.author.writes)
    bad = site.count_bad_copies(site.author.writes)
    check(f"bad copies on the bricks: {bad}", not any(bad))
    uploads = sum(bool(write.path) for write in site.author.writes)
    print(f"  {len(site.author.writes) - uploads} posts, {uploads} uploads, {len(site.job_runs())} runs of the job")


def count_lost_uploads_without_sync(site):
    """Measures what the tutorial's mount option prevents. Posts must survive all the same."""
    for host in site.machines:
        # The kernel's newer mount API, which Debian 13 uses, refuses to remount a file system that has the option dirsync.
        expect(host, "sed -i 's/ sync,/ /' /etc/fstab; sync --file-system /; LIBMOUNT_FORCE_MOUNT2=always mount -o remount,async /srv/brick")
    for fault in (master_loses_power, all_lose_power):
        for _ in range(site.options.repeat):
            on_each(site.machines, lambda host: expect(host, "sync --file-system /srv/brick"))
            first = len(site.author.writes)
            with site.author.writing():
                site.author.await_writes(10)
            earlier = site.author.writes[first:]
            writes = write_during(site, fault.__wrapped__)
            check("posts are lost", not site.author.missing_posts(earlier + writes))
            print(f"  {fault.__name__}: of {sum(bool(write.path) for write in earlier)} uploads shortly before, {len(site.author.missing_uploads(earlier))} are lost; "
                  f"bad copies on the bricks: {site.count_bad_copies(earlier)}", flush=True)


STORY = [follows_the_tutorial, another_master_renews_the_certificate, the_timer_publishes_a_post, switchover, master_loses_power, follower_loses_power, partition,
         outage_of_1_s, outage_of_20_s, rolling_reboot, all_lose_power, can_lose_one_is_true, every_machine_serves_everything, count_lost_uploads_without_sync]


def main():
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--update", action="store_true", help="write the real output into the page if that is out of date")
    parser.add_argument("--repeat", type=int, default=3, help="runs of each fault (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=6, help="repairs that are followed by a power cut (default: %(default)s)")
    options = parser.parse_args()
    with data_lab(options.program) as lab:
        site = Site(lab, options)
        if code := steps.run(STORY, options, site, site.judge):
            site.print_state()
        return code


if __name__ == "__main__":
    sys.exit(main())
