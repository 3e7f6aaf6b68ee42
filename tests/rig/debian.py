"""Root file systems of a minimal Debian. Their packages are neither installed nor started on this host."""

import hashlib
import os
import pathlib
import platform
import re
import shutil
import time

from . import ROOT
from .checks import run

ALWAYS = ["systemd", "dbus", "iproute2"]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "clustd-roots"
CACHE_SECONDS = 7 * 24 * 3600
EXAMPLES = ROOT / "resources/examples"


def host_release():
    """Returns the code name of this host's Debian, or None on another distribution."""
    system = platform.freedesktop_os_release()
    return system.get("VERSION_CODENAME") if system["ID"] == "debian" else None


def unpack_base(release, packages, directory):
    """Unpacks a Debian with these packages into a new directory. The archive is cached for a week, for all checkouts."""
    include = ",".join(ALWAYS + packages)
    archive = CACHE / f"{release}-{hashlib.sha256(include.encode()).hexdigest()[:12]}.tar"
    if not archive.exists() or time.time() - archive.stat().st_mtime > CACHE_SECONDS:
        print(f"creating a Debian {release} with {include}", flush=True)
        archive.parent.mkdir(parents=True, exist_ok=True)
        partial = archive.with_suffix(f".{os.getpid()}.tar")
        # The namespaces remove every process and mount, also after an interruption.
        run("unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "mmdebstrap", "--variant=minbase", "--mode=root", "--dpkgopt=force-unsafe-io",
            f"--include={include}", release, partial, timeout=1800)
        partial.rename(archive)
    os.mkdir(directory)
    run("tar", "-C", directory, "--numeric-owner", "--exclude=./dev/*", "-xf", archive)


def add_examples(root):
    """Copies the examples to where clustd's package installs them."""
    shutil.copytree(EXAMPLES, root / "usr/share/doc/clustd/examples")


def add_libraries(program, root):
    """Copies the shared libraries that the program needs and the root lacks. A root of a later release must have its own Qt."""
    # This machine may prefer the libraries of its compiler, in a directory that the root does not search.
    for library in re.findall(r"=> (/\S+)", run("env", f"LD_LIBRARY_PATH=/usr/lib/{platform.machine()}-linux-gnu", "ldd", program)):
        copy = root / os.path.realpath(os.path.dirname(library))[1:] / os.path.basename(library)
        if not os.path.lexists(copy):
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(library, copy)
            if copy.name.startswith("libQt6Network"):  # It loads these plugins at run time.
                shutil.copytree(f"{os.path.dirname(library)}/qt6/plugins/tls", copy.parent / "qt6/plugins/tls", dirs_exist_ok=True)
