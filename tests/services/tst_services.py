#!/usr/bin/env python3
"""Do Debian's services, with their own units, serve a real client after `init` and after every kind of move?

    tst_services.py --program build/dev/bin/clustd [--service postfix] [--service redis-vip] [--step power_cut]

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, not Debian, no mmdebstrap, no namespaces).
"""

import contextlib
import functools
import io
import multiprocessing
import multiprocessing.connection
import os
import pathlib
import shutil
import sys
import tempfile

import catalog
from deployment import Deployment, RedisExample
from rig import debian, debian_host, steps
from rig.checks import run
from rig.hosts import Lab
from rig.sandbox import skip_without_sandboxes
from story import STORY

GALLERY = {"redis-replicated": RedisExample} | {name: functools.partial(Deployment, variant=variant) for name, variant in catalog.VARIANTS.items()}


def create_root(root, program):
    debian.unpack_base(debian.host_release(), catalog.SERVERS + catalog.OTHER_PACKAGES + debian_host.PACKAGES, root)
    run("chroot", root, "systemctl", "disable", *catalog.SERVERS)  # They would compete for ports.
    debian_host.install_clustd(program, root)


def play(name, root, options):
    """Runs one variant, prints its report in one piece, and exits. A Lab needs a process of its own."""
    report = io.StringIO()
    try:
        with tempfile.TemporaryDirectory(prefix="clustd-lab-") as directory, contextlib.redirect_stdout(report), \
                contextlib.closing(Lab(pathlib.Path(directory), options.program, host_type=functools.partial(debian_host.DebianHost, root))) as lab:
            site = GALLERY[name](lab, interval=options.interval)
            if code := steps.run(STORY, options, site, site.judge):
                for host in site.machines:
                    if host.is_on:
                        print(f"---- {host} ----\n{host.box.enter('clustd', 'status').stdout}{host.journal(50)}")
            elif site.downtimes:
                print("downtime:", ", ".join(f"{step} {seconds:.2f} s" for step, seconds in site.downtimes.items()))
    finally:
        print(f"==== {name} ====\n{report.getvalue()}", flush=True)
    sys.exit(code)


def play_all(names, root, options):
    """Returns the names of the variants that have failed."""
    players = [multiprocessing.get_context("fork").Process(target=play, name=name, args=(name, root, options)) for name in names]
    try:
        for player in players:
            while len(running := multiprocessing.active_children()) >= options.jobs:
                multiprocessing.connection.wait([other.sentinel for other in running])
            player.start()
        for player in players:
            player.join()
    finally:
        for player in multiprocessing.active_children():
            player.terminate()
            player.join()
    return [player.name for player in players if player.exitcode != 0]


def main():
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("--service", action="append", choices=sorted({*GALLERY, *(name.split("-")[0] for name in GALLERY)}), metavar="NAME",
                        help="run only this service or variant; may be repeated: %(choices)s")
    parser.add_argument("--jobs", type=int, choices=range(1, len(GALLERY) + 1), default=4, metavar="N", help="variants that run at once (default: %(default)s)")
    parser.add_argument("--interval", type=float, default=0.2, help="seconds between the client's requests (default: %(default)s)")
    options = parser.parse_args()
    skip_without_sandboxes()
    steps.skip_unless(debian.host_release() and shutil.which("mmdebstrap"), "Debian and mmdebstrap")
    steps.exit_on_signals()
    os.umask(0o022)
    names = [name for name in GALLERY if not options.service or {name, name.split("-")[0]} & set(options.service)]
    with tempfile.TemporaryDirectory(prefix="clustd-services-") as directory:
        root = pathlib.Path(directory) / "root"
        create_root(root, options.program)
        failed = play_all(names, root, options)
    print(f"FAILED: {', '.join(failed)}" if failed else f"passed: {', '.join(names)}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
