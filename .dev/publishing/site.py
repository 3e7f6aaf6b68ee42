"""Adds packages to the site, and writes its indexes.

Everything is prepared and signed in a staging directory first, so that a failure leaves the site as it was.
The signed list of checksums records what has been published."""

import contextlib
import fcntl
import os
import pathlib
import shutil
import signal
from collections.abc import Iterator

from . import packages
from .index_page import CHECKSUMS, PUBLIC_KEY, REPO_FILE, Owner, render
from .signing import Key
from .tools import Error, run

STAGING = ".publishing"
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


@contextlib.contextmanager
def locked(site: pathlib.Path) -> Iterator[None]:
    descriptor = os.open(site, os.O_RDONLY)
    try:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Error(f"another run is writing to {site}; try again when it has finished") from None
        yield
    finally:
        os.close(descriptor)


def published_packages(site: pathlib.Path, key: Key) -> dict[str, pathlib.Path]:
    """Returns the packages of earlier runs. Each is verified, because this run would otherwise sign an altered one."""
    if not (site / CHECKSUMS).exists():
        if foreign := set(os.listdir(site)) - {STAGING, ".git", "lost+found"}:
            raise Error(f"{site} contains {min(foreign)}, but not the {CHECKSUMS} of an earlier run; name a new or empty directory")
        return {}
    if (listing := key.verified_text(site / CHECKSUMS)) is None:
        raise Error(f"{site / CHECKSUMS} was altered, or signed with another key than {key.fingerprint}. "
                    "Machines accept only the key that they have installed: use that key, or publish into a new directory.")
    checksums = {path: checksum for checksum, _, path in (line.partition("  ") for line in listing.splitlines())}
    found = {str(file.relative_to(site)): file for file in packages.find(site, packages.PUBLISHED)}
    for path, file in found.items():
        if checksums.get(path) != packages.checksum(file):
            raise Error(f"{file} was altered or added after the previous run; restore it or delete it")
    for path in sorted(checksums.keys() - found.keys()):
        print(f"{path} is no longer on the site")
    return found


def stage_packages(staging: pathlib.Path, published: dict[str, pathlib.Path], built: dict[str, pathlib.Path], key: Key) -> None:
    for path in sorted(built.keys() & published.keys()):
        if packages.content_digest(built[path]) != packages.content_digest(published[path]):
            raise Error(f"{built[path]} has the same version as {published[path]}, but different contents, so no machine would upgrade to it. "
                        "Build it again with a higher version: './dev package --version VERSION'.")
    for path, file in (built | published).items():
        target = staging / path
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(file, target)
        if target.suffix == ".rpm" and path not in published:
            key.sign_rpm(target)


def index_apt(repository: pathlib.Path, key: Key) -> None:
    """Writes a flat repository, whose one index lists all versions and architectures."""
    (repository / "Packages").write_text(run("apt-ftparchive", "packages", repository.name, cwd=repository.parent), encoding="utf-8")
    run("gzip", "--keep", "--no-name", "Packages", cwd=repository)
    # apt warns unless the suite is spelled as in its list of sources, with the slash.
    release = f"Origin: clustd\nLabel: clustd\nSuite: {repository.name}/\n" + run("apt-ftparchive", "release", ".", cwd=repository)
    (repository / "InRelease").write_text(key.sign("--clearsign", release))


def index_dnf(staging: pathlib.Path, key: Key, url: str) -> None:
    run("createrepo_c", "--no-database", "--general-compress-type=gz", "rpm", cwd=staging)
    index = staging / "rpm/repodata/repomd.xml"
    index.with_suffix(".xml.asc").write_text(key.sign("--detach-sign", index.read_text()))
    (staging / REPO_FILE).write_text(f"[clustd]\nname=clustd\nbaseurl={url}/rpm\ngpgcheck=1\nrepo_gpgcheck=1\ngpgkey={url}/{PUBLIC_KEY}\n")


def write_indexes(staging: pathlib.Path, key: Key, owner: Owner) -> None:
    for repository in staging.glob("apt/*"):
        index_apt(repository, key)
    if (staging / "rpm").exists():
        index_dnf(staging, key, owner.url)
    listing = "".join(f"{packages.checksum(file)}  {file.relative_to(staging)}\n" for file in packages.find(staging, packages.PUBLISHED))
    (staging / CHECKSUMS).write_text(key.sign("--clearsign", listing))
    (staging / PUBLIC_KEY).write_text(key.export())
    (staging / "index.html").write_text(render(staging, key.fingerprint, owner), encoding="utf-8")


def move_into_place(staging: pathlib.Path, site: pathlib.Path, published: dict[str, pathlib.Path]) -> None:
    """The checksums move first, so that the next run accepts whatever a crash leaves. Each index moves after the files that it names."""
    ranks = {CHECKSUMS: -1, "Packages": 1, "Packages.gz": 1, "InRelease": 2, "repomd.xml": 2, "repomd.xml.asc": 2, "index.html": 3}
    paths = [file.relative_to(staging) for file in staging.rglob("*") if file.is_file()]
    previous = signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
    try:
        for path in sorted(paths, key=lambda path: ranks.get(path.name, 0)):
            if str(path) not in published:
                (site / path).parent.mkdir(parents=True, exist_ok=True)
                (staging / path).replace(site / path)
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, previous)


def publish(site: pathlib.Path, built: dict[str, pathlib.Path], key: Key, owner: Owner) -> None:
    if site.exists() and not site.is_dir():
        raise Error(f"{site} is not a directory; name a new or empty one")
    site.mkdir(parents=True, exist_ok=True)
    staging = site / STAGING
    with locked(site):
        published = published_packages(site, key)
        if staging.exists():
            shutil.rmtree(staging)
        try:
            # A repository whose packages were all deleted needs a new index too.
            for index in packages.find(site, ("apt/*/InRelease", "rpm/repodata")):
                (staging / index.parent.relative_to(site)).mkdir(parents=True)
            stage_packages(staging, published, built, key)
            write_indexes(staging, key, owner)
            move_into_place(staging, site, published)
        finally:
            shutil.rmtree(staging, ignore_errors=True)
    for path in sorted(built.keys() - published.keys()):
        print(f"added {path}")
    if published:
        print(f"kept {len(published)} packages of earlier runs")
    if not any(site.glob(f"apt/{packages.PORTABLE}/*.deb")):
        print("The site has no portable packages yet. To add them, run './dev package --portable', and publish again.")
