#!/usr/bin/env python3
"""Does the cross-compiled portable program run under qemu-user, with only the libraries of its package?

    tst_arm64.py --packages build/package-trixie-arm64

Exit codes: 0 passed, 1 failed, 77 not possible here."""

import pathlib
import shutil
import subprocess
import sys
import tempfile

from rig import steps
from rig.checks import check, run

CONFIG = """\
server: {{remote_address: "ws://127.0.0.1:3001"}}
cluster:
  id: cm-1
  secret: {secret}
  machines: ["ws://127.0.0.1:3002", "ws://127.0.0.1:3003"]
state_dir: {root}/state
drivers:
  - {{name: service, type: {driver}, run: sleep infinity}}
"""


def clustd(root, *words, succeeds=True):
    # qemu's option -L would find the loader too, but it also redirects "/", from which clustd opens its configuration.
    loader, = root.glob("usr/libexec/clustd/ld-*")
    done = subprocess.run(["qemu-aarch64", loader, loader.with_name("clustd"), *words], capture_output=True, text=True, timeout=300, check=False)
    check(str(done), done.returncode == 0 if succeeds else done.returncode > 0)
    return (done.stdout if succeeds else done.stdout + done.stderr).strip()


def write_config(root, driver):
    file = root / "config.yml"
    file.touch(0o600)
    file.write_text(CONFIG.format(secret=clustd(root, "keygen"), root=root, driver=driver))
    return file


def keygen_creates_different_secrets(root):
    check("keygen printed the same secret twice", clustd(root, "keygen") != clustd(root, "keygen"))


def check_accepts_a_valid_file(root):
    print(clustd(root, "check", write_config(root, "exec")))


def check_names_a_mistake(root):
    for driver, message in (("nonsense", "nonsense"), ("[", "config.yml")):  # The YAML library throws an exception for the second.
        output = clustd(root, "check", write_config(root, driver), succeeds=False)
        check(output, message in output)


def main():
    story = [keygen_creates_different_secrets, check_accepts_a_valid_file, check_names_a_mistake]
    parser = steps.parser(__doc__, story)
    parser.add_argument("--packages", required=True, type=pathlib.Path, help="directory with the packages")
    options = parser.parse_args()
    steps.skip_unless(shutil.which("qemu-aarch64"), "qemu-user")
    package, = options.packages.glob("portable/clustd_*_arm64.deb")
    with tempfile.TemporaryDirectory(prefix="clustd-arm64-") as root:
        run("dpkg-deb", "--extract", package, root)
        return steps.run(story, options, pathlib.Path(root))


if __name__ == "__main__":
    sys.exit(main())
