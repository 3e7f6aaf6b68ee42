#!/usr/bin/env python3
"""Do hosts that have only run `cmake --install` form a cluster and fail over? Each host installs an existing build with another prefix."""

import functools
import pathlib
import re
import shutil
import sys
import tempfile

from rig import ROOT, debian, debian_host, hosts, steps
from rig.checks import check, run
from rig.sandbox import skip_without_sandboxes
from rig.shell import expect, invite, status, until

PREFIXES = ("/usr/local", "/opt/clustd", "/usr")
INSTALL = "umask 077; cmake --install /build --component daemon"
VIP = f"{hosts.NETWORK}.100"
ADDRESSES = {
    "CLUSTD_HOMEPAGE": ("https://example.org/?a=1&b=2", "INDEX.md"),
    "CLUSTD_REPOSITORY_URL": ("https://example.org/packages", "INDEX.md"),
    "CLUSTD_CONTACT": ("A Maintainer <bugs@example.org>", "INDEX.md"),
    "CLUSTD_SECURITY_CONTACT": ("security@example.org", "SECURITY.md"),
}


def create_root(root, build):
    """Creates a Debian with CMake, clustd's libraries, and the files that the installation reads."""
    debian.unpack_base(debian.host_release(), ["cmake"], root)
    debian.add_libraries(build / "bin/clustd", root)
    sources = [ROOT / name for name in ("README.md", "CHANGELOG.md", "docs", "resources")]
    run("cp", "-r", "--preserve=timestamps", "--parents", *sources, build / "bin/clustd", build / "share", *build.rglob("cmake_install.cmake"), root)
    (root / "build").symlink_to(build)
    (root / "etc/tmpfiles.d/tmp.conf").symlink_to("/dev/null")  # The checkout may be in /tmp.
    (root / "etc/systemd/system/tmp.mount").symlink_to("/dev/null")
    (root / "etc/systemd/system/worker.service").write_text("[Service]\nExecStart=/bin/sleep infinity\n")


def staging_leaves_the_host_unchanged(lab):
    for _ in PREFIXES:
        lab.add_host().boot()
    host = lab.hosts[0]
    expect(host, f"export DESTDIR=/srv/stage; {INSTALL} --prefix /usr/local")
    expect(host, "cat /srv/stage/etc/needrestart/restart.d/clustd.service", text=" /usr/local/bin/clustd ")
    expect(host, f"cd /srv; {INSTALL} --prefix 'relative prefix'")
    expect(host, "cat /srv/relative*/lib/systemd/system/clustd@.service", text='ExecStart="/srv/relative prefix/bin/clustd" run')
    expect(host, "id clustd || test -e /etc/clustd || test -e /etc/needrestart", code=1)


def the_manual_names_the_owners_addresses(lab):
    host, manual = lab.hosts[0], "/srv/owner/share/doc/clustd"
    expect(host, f": >{ROOT}/resources/project.conf; {INSTALL} --prefix /srv/owner")
    expect(host, f"cat {manual}/SECURITY.md", text="privately to the person or site from which you received clustd.")
    lines = "".join(f"{name}='{value}'\n" for name, (value, _) in ADDRESSES.items())
    expect(host, f'echo "{lines}" >{ROOT}/resources/project.conf; {INSTALL} --prefix /srv/owner')
    for value, page in ADDRESSES.values():
        expect(host, f"cat {manual}/{page}", text=value)


@steps.required
def installs(lab):
    for host, prefix in zip(lab.hosts, PREFIXES):
        expect(host, f"{INSTALL} --prefix {prefix}")
        if not prefix.startswith("/usr"):
            expect(host, re.findall(rf"```sh\n(cd {prefix}.*?)```", (ROOT / "docs/INSTALLATION.md").read_text(), re.S)[0])
        expect(host, "clustd --version", text="clustd ")
        expect(host, "setpriv --reuid=clustd --regid=clustd --clear-groups ls /etc/clustd")
        expect(host, f"cat {prefix}/share/man/man1/clustd.1", text=f"{prefix}/share/doc/clustd/")


@steps.required
def forms_a_cluster(lab):
    first = lab.hosts[0]
    expect(first, f"systemctl start worker; clustd init --yes --name web --vip {VIP}/24 --service worker")
    for host in lab.hosts[1:]:
        expect(host, invite(first) + " --yes")
    until("a machine may fail", lambda: status(first).get("can_lose"))
    for host, prefix in zip(lab.hosts, PREFIXES):
        expect(host, "pgrep --uid clustd")
        expect(host, "clustd events --event nonexistent", code=2, text=f" {prefix}/share/doc/clustd")


def upgrades_under_the_service(lab):
    first, invocation = lab.hosts[0], "systemctl is-active worker; systemctl show -P InvocationID worker"
    before = expect(first, invocation)
    expect(first, f"touch -d yesterday /build/bin/clustd; {INSTALL} --prefix /usr/local")
    for hook in ("/usr/local/libexec/clustd/upgrade-units", "/etc/needrestart/restart.d/clustd.service"):
        expect(first, hook, text="now runs version")
    check("the service was restarted", expect(first, invocation) == before)


def fails_over_and_returns(lab):
    first, *others = lab.hosts
    first.power_off()
    until("another host serves", lambda: any(VIP in expect(host, "! systemctl is-active worker || ip address") for host in others))
    first.boot()
    until("the host is back in its cluster", lambda: status(first).get("can_lose"))


STORY = [staging_leaves_the_host_unchanged, the_manual_names_the_owners_addresses, installs, forms_a_cluster, upgrades_under_the_service, fails_over_and_returns]


def main():
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--build", required=True, type=pathlib.Path, help="a build directory of this checkout, with the targets clustd and manual")
    options = parser.parse_args()
    options.program = options.build / "bin/clustd"
    skip_without_sandboxes()
    steps.skip_unless(debian.host_release() and shutil.which("mmdebstrap"), "Debian and mmdebstrap")
    steps.exit_on_signals()
    with tempfile.TemporaryDirectory(prefix="clustd-install-") as directory:
        root = pathlib.Path(directory, "root")
        create_root(root, options.build.resolve())
        return hosts.play(STORY, options, host_type=functools.partial(debian_host.DebianHost, root))


if __name__ == "__main__":
    sys.exit(main())
