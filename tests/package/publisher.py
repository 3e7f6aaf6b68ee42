"""An owner with a throwaway keyring, who runs .dev/publish, and stand-ins for real packages."""

import html
import os
import re
import subprocess

from rig import ROOT
from rig.checks import run

TOOLS = ("gpg", "dpkg-deb", "apt-ftparchive", "rpmbuild", "rpmsign", "createrepo_c")


class Publisher:
    def __init__(self, directory):
        self.keyring = directory / "gnupg"
        self.keyring.mkdir(mode=0o700)
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(directory), "GNUPGHOME": str(self.keyring)}
        # The agent never asks the person who runs the test.
        self.pinentry = self.keyring / "pinentry"
        (self.keyring / "gpg-agent.conf").write_text(f"pinentry-program {self.pinentry}\ns2k-count 65536\n")

    def add_key(self, name, algorithm="ed25519", passphrase=""):
        run("gpg", "--homedir", self.keyring, "--batch", "--pinentry-mode=loopback", "--passphrase", passphrase, "--quick-generate-key", name, algorithm, "sign", "never")

    def enter_passphrase(self, passphrase):
        self.pinentry.write_text(f'#!/bin/sh\necho OK\nwhile read -r command _; do [ "$command" != GETPIN ] || echo "D {passphrase}"; echo OK; done\n')
        self.pinentry.chmod(0o755)

    def publish(self, site, packages, url, key, command=(ROOT / ".dev/publish",), cwd=None):
        return subprocess.run([*command, site, "--packages", packages, "--url", url, "--key", key], env=self.environment, cwd=cwd, umask=0o077,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600, check=False)

    def close(self):
        run("gpgconf", "--homedir", self.keyring, "--kill", "all")


def instructions(site):
    """Returns the blocks of commands on the index page, by their id."""
    return {name: html.unescape(lines) for name, lines in re.findall(r'<pre id="(.*?)">(.*?)</pre>', (site / "index.html").read_text(), re.S)}


def empty_rpm(directory, name, version, provides, machine="noarch"):
    spec = directory / f"{name}.spec"
    spec.write_text(f"Name: {name}\nVersion: {version}\nRelease: 1\nSummary: Stand-in\nLicense: MIT\nProvides: {provides}\n%description\n%files\n")
    file = directory / f"{name}-{version}-{machine}.rpm"
    run("rpmbuild", "-bb", "--target", f"{machine}-linux", "--define", f"_topdir {directory}/rpmbuild", "--define", f"_rpmdir {directory}",
        "--define", f"_build_name_fmt {file.name}", spec)
    return file


def flip_a_bit(file):
    """A second call restores the file."""
    content = bytearray(file.read_bytes())
    content[-20] ^= 1
    file.write_bytes(content)
