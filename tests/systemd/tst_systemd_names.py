#!/usr/bin/env python3
"""Three hosts whose service is two units that are not what their names say: `mysql`, an alias of
db.service, and one without a process, which shares something until its ExecStop= has run, as
nfs-server does. Is neither ever active twice, whether clustd is killed on the master, its cable is
cut, or it is rebooted? In namespaces of their own (see rig/sandbox), joined by a bridge.

    tst_systemd_names.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces).
"""

import os
import signal
import sys
import time

from rig import three_hosts, units
from rig.checks import check, until
from rig.three_hosts import hosts, ip, kill, run

NET = "10.78.0"
CONFIG = f"""\
cluster:
  secret: cTXDhq9lLmr46BR5MTXc39KUaaFjZXzYNhtA8BNNbtr5GPdpjCVBx7NaSj2cOgiI
  failover_within: 4s
  machines:
    - {{id: cm-1, uri: 'ws://{NET}.1:3001'}}
    - {{id: cm-2, uri: 'ws://{NET}.2:3001'}}
    - {{id: cm-3, uri: 'ws://{NET}.3:3001'}}
state_dir: /var/lib/clustd
drivers:
  - {{name: share, type: systemd, unit: share}}
  - {{name: db, type: systemd, unit: mysql}}
"""
# DefaultDependencies= without the early units that the sandbox lacks.
STOPS = "[Unit]\nDefaultDependencies=no\nConflicts=shutdown.target\nBefore=shutdown.target\n"
UNITS = {
    "db.service": STOPS + "[Service]\nExecStart=/programs/stamp_service /exchange/stamps --ignore-term\nTimeoutStopSec=1\n",
    "share.service": STOPS + "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/programs/note on\n"
        "ExecStop=/bin/sleep 0.1\nExecStop=/programs/note off\n",
    "dbus.service": units.UNITS["dbus.service"].replace("[Unit]\nDefaultDependencies=no\n", STOPS),
    "dbus.socket": units.UNITS["dbus.socket"],
    "clustd.service.d/stops.conf": STOPS,
    "down.target": "[Unit]\nDefaultDependencies=no\nRequires=shutdown.target\nAfter=shutdown.target\n",
}


def prepare(box):
    for name, text in UNITS.items():
        box.write(os.path.join("units", name), text)
    os.symlink("db.service", box.path("units/mysql.service"))
    box.write("programs/note", "#!/bin/sh\nread up _ </proc/uptime\necho $1 $up >>/exchange/shared\n")
    os.chmod(box.path("programs/note"), 0o755)
    box.write("programs/clustd.yml", CONFIG)


def served(box):
    """(from, to) of each life of the database, in seconds of the boot clock."""
    return [(first / 1e9, last / 1e9) for first, last in box.stamps().values()]


def shared(box):
    """The same of what is shared; the last may go on."""
    spans = []
    for line in box.read("exchange/shared").splitlines():
        word, stamp = line.split()
        if word == "on":
            spans.append((float(stamp), time.clock_gettime(time.CLOCK_BOOTTIME)))
        else:
            spans[-1] = (spans[-1][0], float(stamp))
    return spans


def judge():
    for what in (served, shared):
        spans = sorted(span for box in hosts for span in what(box))
        for (_, last), (first, _) in zip(spans, spans[1:]):
            check(f"{what.__name__} twice for {last - first:.3f} s", last <= first)


def master():
    """The host where both are active, or nothing."""
    return next((box for box in hosts if box.serving() and box.read("exchange/shared").split()[-2:-1] == ["on"]), None)


def another_life(before, besides=()):
    """@param before how many lives there were
    @param besides hosts that it must not be on"""
    until("another life of the service", lambda: sum(len(served(box)) for box in hosts) > before and master()
        and master() not in besides)
    judge()


def lives():
    return sum(len(served(box)) for box in hosts)


def becomes_a_cluster(first):
    three_hosts.connect(first, NET, prepare)
    for box in hosts:
        check("dbus does not start", box.systemctl("start", "dbus.socket").returncode == 0)
        box.systemctl("start", "--no-block", "clustd.service")
    until("a master that serves", master)
    doctor = run(first, "clustd doctor --config /programs/clustd.yml").stdout
    check(f"doctor does not ask for a reset: {doctor}", "share.service has no process to kill" in doctor)


def is_killed(_):
    box, before = master(), lives()
    kill(box, signal.SIGKILL, ["clustd-runner"])
    another_life(before)


def is_cut_off(_):
    box, before = master(), lives()
    # Without its address nothing goes in or out. The eth0 of the first host is the bridge of all.
    own = f"{NET}.{hosts.index(box) + 1}/24 dev eth0"
    ip(box, f"addr del {own}")
    another_life(before, [box])
    ip(box, f"addr add {own}")


def is_rebooted(_):
    """The units wait for clustd, which hands over and stops them in its order."""
    box, before = master(), lives()
    said = len(box.read("exchange/log"))
    # Told beside the start, which waits for nothing.
    until("systemd knows that both units wait", lambda: box.systemctl("list-units", "--all", "--type=slice").stdout.count("is stopped after") == 2)
    box.systemctl("start", "--no-block", "--job-mode=replace-irreversibly", "down.target")
    another_life(before, [box])
    check("not stopped in order: the database first", served(box)[-1][1] < shared(box)[-1][1])
    check("a false failure", "stopped by somebody" not in box.read("exchange/log")[said:])


STORY = [becomes_a_cluster, is_killed, is_cut_off, is_rebooted]


if __name__ == "__main__":
    sys.exit(three_hosts.play(__doc__, STORY, prepare))
