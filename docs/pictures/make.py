#!/usr/bin/env python3
"""Makes pictures of the monitor: real daemons on loopback, photographed by the monitor itself.

    docs/pictures/make.py BUILD_FOLDER                    those that docs/MONITOR.md shows, into docs/pictures
    docs/pictures/make.py BUILD_FOLDER --moments FOLDER   bad moments and large clusters, light and dark, to look at

Everything it starts has ended when it ends. Pictures become a third as large where pngquant is installed.
"""
import argparse
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time

here = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(here.parent.parent / "bench"))
from live_cluster import LiveCluster  # noqa: E402
from rig.checks import Failure  # noqa: E402

PAGE, LAPTOP, DESK = "1360x900", "1366x768", "2560x1440"


def misses_one(status):
    return any(n["state"] == "unreachable" for n in status["nodes"])


class Camera:
    def __init__(self, build, out):
        self.monitor, self.out = build / "bin/clustd-monitor", out
        out.mkdir(parents=True, exist_ok=True)

    def start(self, name, *words):
        file = self.out / f"{name}.png"
        return file, subprocess.Popen([self.monitor, "--screenshot", file, *words], stderr=subprocess.DEVNULL,
                                      env={**os.environ, "QT_QPA_PLATFORM": "offscreen"})

    def take(self, name, *words, size=PAGE):
        self.finish([self.start(name, *words, "--size", size)])

    def finish(self, started):
        for file, process in started:
            if process.wait(60) != 0:
                raise Failure(f"{file.name}: the monitor ended with {process.returncode}")
            if quant := shutil.which("pngquant"):
                subprocess.run([quant, "--force", "--skip-if-larger", "--output", file, file], check=False)
            print(file, flush=True)

    def both(self, name, *words, size=LAPTOP):
        """Light and dark, at the same moment."""
        self.finish([self.start(f"{name}-{theme}", *words, "--size", size, "--theme", theme) for theme in ("light", "dark")])


# ---- What the documentation shows

def for_docs(build, camera):
    three = [f"cm-{i}" for i in (1, 2, 3)]
    web, mail = LiveCluster(build, "web", three), LiveCluster(build, "mail", three)
    try:
        web.start_all()
        mail.start_all()
        master = web.master()
        other, third = [i for i in range(3) if i != master]
        seen = web.seen_from(other)
        camera.take("healthy", *seen, "--theme", "light")
        camera.take("dark", *seen, "--theme", "dark")
        web.run(master, "maintenance", "on", web.name(third), "--for", "2h", "--reason", "kernel update")
        web.wait(other, lambda s: any(n["maintenance"] for n in s["nodes"]))
        camera.take("maintenance", *seen, "--select", web.name(third))
        web.run(master, "maintenance", "off", web.name(third))
        mail.power_off(2)
        mail.wait(0, lambda s: s["active"] and misses_one(s))
        camera.take("clusters", *seen, *mail.seen_from(0), "--tab", "overview")
        web.power_off(master)
        web.wait(other, lambda s: s["active"] and s["master"] != web.name(master))
        camera.take("master-lost", *seen)
        web.power_off(third)
        web.wait(other, lambda s: not s["master"] and s["quorum"]["reachable"] < s["quorum"]["needed"])
        camera.take("no-quorum", *seen)
    finally:
        web.close()
        mail.close()
    camera.take("one-way", "--open", here / "one-way.jsonl")
    camera.take("timeline", "--open", here / "failovers.jsonl", "--at", "2026-11-25T11:01:26.900Z", "--select", "cm-1")
    many(build, 30, lambda cluster, other: camera.take("thirty", *cluster.seen_from(other), size=LAPTOP))


# ---- Moments to look at

def cut_off(build, camera):
    """The machine that the monitor was told of is cut off; the others go on."""
    cluster = LiveCluster(build, "web", ["cm-1", "cm-2", "cm-3"], cut=True)
    try:
        cluster.start_all()
        alone = next(i for i in range(3) if i != cluster.master())
        cluster.cut_off(alone)
        cluster.wait(alone, lambda s: not s["master"] and s["quorum"]["reachable"] == 1)
        camera.both("cut-off", *cluster.seen_from(alone))
    finally:
        cluster.close()


def unhealthy(build, camera):
    """The service fails wherever it is started."""
    cluster = LiveCluster(build, "web", ["cm-1", "cm-2", "cm-3"])
    try:
        cluster.start_all()
        cluster.set_service("{name: web, type: exec, run: [/bin/false], restarts: 0}")
        cluster.reload()
        cluster.wait(0, lambda s: any(alarm["code"] == "service-unhealthy" for alarm in s["alarms"]), 60)
        camera.both("unhealthy", *cluster.seen_from(0))
    finally:
        cluster.close()


def electing_and_paused(build, camera):
    cluster = LiveCluster(build, "web", ["cm-1", "cm-2", "cm-3"])
    try:
        # Long enough for two pictures to be taken before there is a new master.
        cluster.set_service("{name: web, type: exec, run: [/bin/sleep, '86400']}", failover_within="30s")
        cluster.start_all()
        master = cluster.master()
        other = (master + 1) % 3
        cluster.run(other, "pause", "--reason", "switch replacement", "--for", "1h")
        cluster.wait(other, lambda s: s["paused"])
        camera.both("paused", *cluster.seen_from(other))
        cluster.run(other, "resume")
        cluster.wait(other, lambda s: not s["paused"])
        cluster.power_off(master)
        cluster.wait(other, misses_one)
        camera.both("electing", *cluster.seen_from(other))
    finally:
        cluster.close()


def many(build, count, photograph, pattern="cm-{}"):
    """One machine without power, one in maintenance; the monitor watches through another than the master."""
    cluster = LiveCluster(build, "grid", [pattern.format(i + 1) for i in range(count)])
    try:
        cluster.start_all()
        master = cluster.master()
        other = (master + 1) % count
        cluster.run(master, "maintenance", "on", cluster.name((master + 3) % count), "--reason", "kernel update")
        cluster.power_off((master + 5) % count)
        cluster.wait(other, lambda s: misses_one(s) and any(n["maintenance"] for n in s["nodes"]), 90)
        photograph(cluster, other)
    finally:
        cluster.close()


def sizes(build, camera, count, pattern="cm-{}", name=""):
    def photograph(cluster, other):
        for size in (LAPTOP, DESK):
            camera.both(f"{count}{name}-{size}", *cluster.seen_from(other), size=size)
    many(build, count, photograph, pattern)


MOMENTS = {
    "cut-off": cut_off,
    "unhealthy": unhealthy,
    "electing": electing_and_paused,
    "7": lambda build, camera: sizes(build, camera, 7),
    "15": lambda build, camera: sizes(build, camera, 15),
    "30": lambda build, camera: sizes(build, camera, 30),
    "30-long": lambda build, camera: sizes(build, camera, 30, "db-frankfurt-rack12-node{:02}", "-long"),
}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--moments", type=pathlib.Path, metavar="FOLDER")
    parser.add_argument("--only", type=lambda text: text.split(","), default=list(MOMENTS), help=",".join(MOMENTS))
    options = parser.parse_args()
    if unknown := [word for word in options.only if word not in MOMENTS]:
        parser.error(f"no such moment: {', '.join(unknown)}; there are {', '.join(MOMENTS)}")
    build = options.build.resolve()
    began = time.monotonic()
    if options.moments:
        camera = Camera(build, options.moments.resolve())
        for name in options.only:
            MOMENTS[name](build, camera)
    else:
        for_docs(build, Camera(build, here))
    print(f"{time.monotonic() - began:.0f} s")


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    try:
        main()
    except Failure as failure:
        sys.exit(f"make.py: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
