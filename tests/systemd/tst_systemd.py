#!/usr/bin/env python3
"""Does the unit for systemd start, stop and reload clustd in order, and leave nothing running after
any crash? A real systemd, in namespaces of its own (see rig/sandbox).

    tst_systemd.py --program build/dev/bin/clustd --service build/dev/tests/stamp_service

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces).
"""

import os
import signal
import sys
import time

from judge import judge
from rig import ROOT, three_hosts
from rig.checks import Failure, check, until
from rig.sandbox import Sandbox
from rig.units import CONFIG, UNIT

__all__ = ["CONFIG", "Failure", "Sandbox", "check", "until"]  # Scripts outside the repository import these from here.


def starts_and_tells(box):
    box.begin()
    check("not active", box.show("ActiveState") == "active")
    until("a status text", lambda: "master" in box.show("StatusText"))


def reloads(box):
    before = box.show("MainPID")
    answer = box.systemctl("reload", "clustd.service")
    check(f"reload failed: {answer.stderr}", answer.returncode == 0)
    check("reload made another process", box.show("MainPID") == before)


def diagnoses_from_inside(box):
    """A driver that works in root's shell and not under the unit: both commands must say so."""
    box.write("programs/clustd.yml", CONFIG + """\
  - name: address
    type: exec
    start: ip address replace 192.0.2.9/32 dev lo
    stop: ip address del 192.0.2.9/32 dev lo || true
    check: ip address replace 192.0.2.9/32 dev lo
""")
    by_hand = box.enter("ip", "address", "replace", "192.0.2.9/32", "dev", "lo")
    check(f"root may set addresses here: {by_hand.stderr}", by_hand.returncode == 0)
    clustd = ["/programs/clustd", "--config", "/programs/clustd.yml"]
    tried = box.enter(clustd[0], "driver", "test", "address", "check", *clustd[1:])
    check(f"tried with more rights than the unit has: {tried.stdout}{tried.stderr}",
        tried.returncode == 1 and "not permitted" in tried.stdout)
    doctor = box.enter(clustd[0], "doctor", *clustd[1:])
    check(f"doctor does not miss CAP_NET_ADMIN: {doctor.stdout}{doctor.stderr}",
        "'ip' will fail without CAP_NET_ADMIN" in doctor.stdout)
    box.write("programs/clustd.yml", CONFIG)


def moves_an_address(box):
    """What vip.conf allows beside the unit is needed and enough, for the daemon and for what fences."""
    box.write("programs/clustd.yml", CONFIG + """\
  - name: address
    type: vip
    address: 192.0.2.100/24
    interface: vip0
""")
    for words in ("link add name vip0 type veth peer name vip1", "link set vip0 up", "link set vip1 up",
            "addr add 192.0.2.1/24 dev vip0"):
        made = box.enter("ip", *words.split())
        check(f"ip {words}: {made.stderr}", made.returncode == 0)
    has = lambda: " 192.0.2.100/" in box.enter("ip", "-o", "addr", "show", "dev", "vip0").stdout
    doctor = box.enter("/programs/clustd", "doctor", "--config", "/programs/clustd.yml")
    check(f"doctor does not miss the rights: {doctor.stdout}{doctor.stderr}",
        all(f"without {right}" in doctor.stdout for right in ("CAP_NET_ADMIN", "CAP_NET_RAW")))

    # Not started again after the crash, so that only what the unit does then can take it away.
    with open(os.path.join(os.path.dirname(UNIT), "vip.conf"), encoding="utf-8") as file:
        box.write("programs/vip.conf", file.read() + "Restart=no\n")
    drop_in = "/etc/systemd/system/clustd.service.d/vip.conf"
    box.enter("cp", "/programs/vip.conf", drop_in)
    box.systemctl("daemon-reload")
    check("restart failed", box.systemctl("restart", "clustd.service").returncode == 0)
    until("the address is there", has)
    own = [pid for pid, name in box.members().items() if name.startswith("clustd")]
    box.kill(signal.SIGKILL, own)
    until("the address is gone though guard, daemon and fencer are dead", lambda: not has())

    box.enter("rm", drop_in)
    box.write("programs/clustd.yml", CONFIG)
    box.enter("ip", "link", "del", "vip0")
    box.systemctl("daemon-reload")
    box.begin()


def reaches_its_last_nets(box):
    """The unit shows a watchdog, also one that comes later, and no other device nor the kernel's settings."""
    box.write("programs/clustd.yml", CONFIG + """\
  - name: looks
    type: exec
    start: for file in /dev/watchdog /dev/other /proc/sys/kernel/panic /sys/fs/cgroup; do [ ! -w $file ] || echo $file; done >/exchange/writable
    stop: "true"
""")
    check("restart failed", box.systemctl("restart", "clustd.service").returncode == 0)
    box.enter("mknod", "/dev/watchdog", "c", "10", "130")
    box.enter("mknod", "/dev/other", "c", "1", "11")
    until("the driver has looked", lambda: box.read("exchange/writable"))
    check("restart failed", box.systemctl("restart", "clustd.service").returncode == 0)
    until(f"the driver sees what it should: {box.read('exchange/writable')}",
        lambda: box.read("exchange/writable").split() == ["/dev/watchdog", "/sys/fs/cgroup"])
    box.enter("rm", "/dev/watchdog", "/dev/other")
    box.write("programs/clustd.yml", CONFIG)
    box.begin()


def tells_a_program(box):
    """One of another user reaches its socket under the unit as it is shipped."""
    example = os.path.join(ROOT, "resources", "examples", "app", "stamp.py")
    with open(example, encoding="utf-8") as file:
        box.write("programs/stamp.py", file.read())
    box.write("programs/clustd.yml", CONFIG + "  - {name: jobs, type: app, user: nobody}\n")
    check("restart failed", box.systemctl("restart", "clustd.service").returncode == 0)
    # It waits for its turn, and for clustd too.
    box.enter("sh", "-c", "setsid setpriv --reuid=nobody --clear-groups /usr/bin/python3 /programs/stamp.py "
        "/run/clustd/app/jobs.sock /tmp/jobs </dev/null >/tmp/said 2>&1 & echo $! >/tmp/jobs.pid")
    try:
        until("it works as master", lambda: box.enter("cat", "/tmp/jobs").stdout)
    except Failure as why:
        raise Failure(f"{why}; the program said: {box.enter('cat', '/tmp/said').stdout}") from None
    box.write("programs/clustd.yml", CONFIG)
    box.begin()
    box.enter("sh", "-c", "kill $(cat /tmp/jobs.pid)")


def stops_in_order(box):
    stops = box.read("exchange/stops").count("stop")
    answer = box.systemctl("stop", "clustd.service")
    check(f"stop failed: {answer.stderr}", answer.returncode == 0)
    stamps = box.read("exchange/stamps")
    time.sleep(0.1)  # some twenty stamps of a service that lives
    check("still serving after the stop", box.read("exchange/stamps") == stamps)
    check("the stop command was not run", box.read("exchange/stops").count("stop") > stops)
    check(f"not inactive but {box.show('ActiveState')}, {box.show('Result')}",
        box.show("ActiveState") == "inactive" and box.show("Result") == "success")
    check("processes are left", not box.members())
    check("a plan is left", box.enter("sh", "-c", "ls /run/clustd/*/plan").returncode != 0)
    box.begin()


def stops_as_typed(box):
    """A shell knows nothing of the unit's folders, and finds its daemon all the same."""
    answer = box.enter("/programs/clustd", "stop", "--config", "/programs/clustd.yml")
    check(f"stop failed: {answer.stderr}", answer.returncode == 0 and "no clustd" not in answer.stderr)
    until("the unit has ended", lambda: box.show("ActiveState") == "inactive")
    box.begin()


def is_back(box, before, restarts):
    until("another life of the service", lambda: box.serving() not in (None, before))
    until("restarted by systemd", lambda: int(box.show("NRestarts")) > restarts)
    judge(box)


def killed_together(box):
    """SIGKILL to guard, daemon and fencer at once; the service, which has detached, stays."""
    before, restarts = box.serving(), int(box.show("NRestarts"))
    fences = box.read("exchange/stops").count("fence")
    own = [pid for pid, name in box.members().items() if name.startswith("clustd")]
    check(f"guard, runner, daemon and fencer expected: {box.members()}", len(own) == 4)
    box.kill(signal.SIGKILL, own)
    until("the fence command of the plan", lambda: box.read("exchange/stops").count("fence") > fences)
    is_back(box, before, restarts)


def guard_killed(box):
    before, restarts = box.serving(), int(box.show("NRestarts"))
    box.kill(signal.SIGKILL, [int(box.show("MainPID"))])
    is_back(box, before, restarts)


def daemon_killed(box):
    """The guard's own work: systemd need not see it."""
    before, restarts = box.serving(), int(box.show("NRestarts"))
    main = box.show("MainPID")
    daemon = [pid for pid, name in box.members().items() if name == "clustd-runner"]
    check(f"one runner expected: {box.members()}", len(daemon) == 1)
    box.kill(signal.SIGKILL, daemon)
    until("another life of the service", lambda: box.serving() not in (None, before))
    check("systemd restarted it", int(box.show("NRestarts")) == restarts and box.show("MainPID") == main)
    judge(box)


def stopped_together(box):
    """SIGSTOP to all three: only the watchdog of the unit is left."""
    before, restarts = box.serving(), int(box.show("NRestarts"))
    own = [pid for pid, name in box.members().items() if name.startswith("clustd")]
    box.kill(signal.SIGSTOP, own)
    is_back(box, before, restarts)


STORY = [starts_and_tells, reloads, diagnoses_from_inside, moves_an_address, reaches_its_last_nets, tells_a_program,
    stops_in_order, stops_as_typed, daemon_killed, guard_killed, killed_together, stopped_together]


if __name__ == "__main__":
    sys.exit(three_hosts.play(__doc__, STORY))
