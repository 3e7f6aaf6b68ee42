#!/usr/bin/env python3
"""Does a follower report what its unit lacks, and nothing that the start would provide? Does it still take over?

    tst_systemd_needs.py --program build/dev/bin/clustd

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces).
"""

import sys

from rig import hosts, steps
from rig.checks import check
from rig.shell import expect, invite, run, status, until

UNITS = "/etc/systemd/system"
HEAD = "[Unit]\nDefaultDependencies=no\n[Service]\n"
SLEEP = "ExecStart=/bin/sleep infinity\n"
MISSING = {
    "ExecStart=/var/app/server": "the program /var/app/server",
    "ExecStart=app-server": "the program app-server",
    'ExecStart=/bin/sh "/var/my app/run.sh"': "the script /var/my app/run.sh",
    "ExecStart=/bin/sh ./run.sh\nWorkingDirectory=/var": "run.sh",
    SLEEP + "User=app\nGroup=apps\nSupplementaryGroups=keys": "the user app, the group apps, the group keys",
    SLEEP + "EnvironmentFile=/etc/app.env": "the environment file /etc/app.env",
    SLEEP + "WorkingDirectory=/var/app": "the working directory /var/app",
    SLEEP + "[Unit]\nRequires=cache.service": "cache.service, which is not installed",
    SLEEP + "[Unit]\nRequires=var-old.mount": "var-old.mount, which is not installed",
    SLEEP + "[Unit]\nRequires=masked.service": "masked.service, which is masked",
    "ExecStart=/var/app/server\n[Unit]\nRequires=var-data.mount": "the program /var/app/server",
    "ExecStart=/etc/passwd": "/etc/passwd is not executable",
    "ExecStart=/var/gunicorn": "needs the interpreter /var/venv/python",
    "ExecStart=+/var/app/server\nUser=app": "the program /var/app/server, the user app",
    "ExecStartPre=/bin/true\nExecStart=/usr/sbin/app-server\n[Unit]\nWants=deploy.service": "the program /usr/sbin/app-server",
    "ExecStart=/var/app/server\n[Unit]\nWants=nss-lookup.target": "the program /var/app/server",
    SLEEP + "ExecStartPre=-/bin/true\nEnvironmentFile=/etc/app.env": "the environment file /etc/app.env",
    SLEEP + "DynamicUser=yes\nSupplementaryGroups=keys": "the group keys",
    SLEEP + "ReadWritePaths=/var/app\nLoadCredential=key:/etc/key\n[Unit]\nConditionPathExists=/etc/app": (
        "the ConditionPathExists path /etc/app, the writable path /var/app, the credential /etc/key"
    ),
}
NOT_MISSING = [
    SLEEP + "EnvironmentFile=-/etc/app.env\nEnvironmentFile=/etc/passw*\nWorkingDirectory=-/var/app",
    SLEEP + "User=app\nDynamicUser=yes",
    SLEEP + "StateDirectory=app\nWorkingDirectory=/var/lib/app",
    SLEEP + "ExecStartPre=-/var/app/optional",
    SLEEP + "[Unit]\nWants=cache.service",
    "ExecStartPre=/bin/cp /bin/true /var/server\nExecStart=/var/server",
    "ExecStart=/server\nRootDirectory=/var",
    "ExecStart=/var/app/true\nBindReadOnlyPaths=/bin:/var/app",
    "ExecStart=/var/app/server\n[Unit]\nWants=deploy.service",
    "ExecStart=/var/link/server\n[Unit]\nRequires=var-data.mount",
    "ExecStartPre=/bin/cp /bin/true /usr/bin/app-server\nExecStart=/usr/bin/app-server",
    "ExecStart=/usr/bin/app-server\nRootDirectory=/var",
    SLEEP + "ExecStartPre=+/bin/mkdir /var/app\nReadWritePaths=/var/app",
    SLEEP + "ReadWritePaths=-/var/app\nLoadCredential=key:/etc/key\nSetCredential=key:none\n[Unit]\nConditionPathExists=!/etc/app",
    SLEEP + "DynamicUser=yes\nStateDirectory=app:link\nWorkingDirectory=/var/lib/private/app\nReadWritePaths=/var/lib/link",
]


def install_unit(host, settings):
    host.write(f"{UNITS}/app.service", f"{HEAD}{settings}\n")
    expect(host, "systemctl daemon-reload")


def own_verdict(host, command):
    """Returns what 'clustd check' itself says of the machine. It also prints the daemon's alarms, which may concern an earlier unit."""
    output = run(host, command).stdout
    lines = [line for line in output.splitlines() if line.startswith("machine ")]
    check(f"no verdict on the machine: {output}", len(lines) == 1)
    return lines[0]


def set_up(lab):
    first, second, witness = (lab.add_host() for _ in range(3))
    for host in lab.hosts:
        host.boot()
    for host in first, second:
        install_unit(host, SLEEP)
    expect(first, "clustd init --yes --service app")
    expect(second, invite(first))
    expect(witness, f"{invite(first)} --witness")
    expect(first, "clustd status --wait 100s && clustd switchover --if-needed --to cm-1")


def only_certain_needs_are_reported(lab):
    follower = lab.hosts[1]
    follower.write(f"{UNITS}/deploy.service", HEAD + SLEEP)
    follower.write(f"{UNITS}/var-data.mount", "[Mount]\nWhat=tmpfs\nWhere=/var/data\nType=tmpfs\n")
    expect(follower, f"ln -s data/current /var/link && ln -s /dev/null {UNITS}/masked.service")
    follower.write("/var/gunicorn", "#!/var/venv/python\n")
    expect(follower, "chmod +x /var/gunicorn")
    for settings in [*MISSING, *NOT_MISSING]:
        install_unit(follower, settings)
        output = own_verdict(follower, "clustd check")
        is_reported = "this machine lacks" in output or "app.service requires" in output
        check(f"{settings}: {output}", is_reported == (settings in MISSING) and MISSING.get(settings, "") in output)


def a_later_mount_may_provide_a_job(lab):
    follower = lab.hosts[1]
    follower.write(f"{UNITS}/job.timer", "[Unit]\nDefaultDependencies=no\n[Timer]\nOnCalendar=daily\n")
    follower.write(f"{UNITS}/job.service", HEAD + "ExecStart=/var/data/job\n")
    head = follower.read(hosts.CONFIG).split("drivers:")[0] + "drivers:\n  - {name: job, type: systemd, unit: job.timer}\n"
    for mount in "", "  - {name: data, type: systemd, unit: var-data.mount}\n":
        follower.write("/etc/job.yml", head + mount)
        output = own_verdict(follower, "CLUSTD_CONFIG=/etc/job.yml clustd check")
        check(output, ("lacks the program /var/data/job" in output) != bool(mount))


def an_unready_follower_is_still_elected(lab):
    master, follower, _ = lab.hosts
    expect(follower, "install -d -o nobody -m 700 /var/private")  # The daemon itself may not look into it.
    install_unit(follower, "User=nobody\nExecStart=/var/private/sleep infinity")
    until("the problem", lambda: any("/var/private/sleep" in one["cause"] and "cm-2" in one["machines"] for one in status(master)["problems"]))
    until("no failover is promised", lambda: status(master)["can_lose"] == 0)
    master.power_off()
    until("the follower is master", lambda: status(follower).get("master") == "cm-2")
    expect(follower, "ln -s /bin/sleep /var/private/sleep")
    until("the service runs", lambda: run(follower, "systemctl is-active app").returncode == 0)


STORY = [set_up, only_certain_needs_are_reported, a_later_mount_may_provide_a_job, an_unready_follower_is_still_elected]

if __name__ == "__main__":
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--program", required=True)
    sys.exit(hosts.play(STORY, parser.parse_args()))
