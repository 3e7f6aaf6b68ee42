#!/usr/bin/env python3
"""Does ./dev publish keep a site valid through later runs, mistakes and interruptions? The packages are tiny stand-ins.

tst_site.py installs the real packages from a site."""

import fcntl
import os
import pathlib
import re
import shutil
import tempfile
import unittest

from publisher import TOOLS, Publisher, empty_rpm, flip_a_bit, instructions
from rig import ROOT, steps
from rig.checks import run

URL = "https://packages.example.org/clustd"
FIRST_DEB = "apt/portable/clustd_1.9+portable_amd64.deb"


def write(file, text):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)
    file.chmod(0o755)


def build_deb(directory, version, arch, program, content=""):
    directory.mkdir(parents=True, exist_ok=True)
    tree = directory / "tree"
    write(tree / program, content)
    write(tree / "DEBIAN/control", f"Package: clustd\nVersion: {version}\nArchitecture: {arch}\nMaintainer: Test\nDescription: stand-in\n")
    run("dpkg-deb", "-Zgzip", "--build", tree, directory)


def build_packages(directory, version, qt, arch="amd64", machine="x86_64"):
    """Imitates the output of ./dev package --portable."""
    build_deb(directory, f"{version}+debian13", arch, "usr/bin/clustd", qt)
    build_deb(directory / "portable", f"{version}+portable", arch, "usr/libexec/clustd/clustd", qt)
    empty_rpm(directory, "clustd", version, f"bundled(qt6-base) = {qt}", machine)
    name = f"clustd-{version}-{machine}"
    write(directory / name / "root/usr/share/doc/clustd/libraries/versions", f"qt6-base {qt}\n")
    run("tar", "-C", directory, "-czf", directory / f"{name}.tar.gz", name)
    return directory


class TestPublish(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        os.umask(0o022)
        shared = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.publisher = Publisher(shared)
        cls.addClassCleanup(cls.publisher.close)
        cls.publisher.add_key("owner key")
        cls.publisher.add_key("other key")
        cls.first, cls.second = build_packages(shared / "first", "1.9", "6.8-1"), build_packages(shared / "second", "1.10", "6.8-2")
        cls.first_site = shared / "site"
        done = cls.publisher.publish(cls.first_site, cls.first, URL, "owner")
        assert done.returncode == 0, done.stdout

    def setUp(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.site = shutil.copytree(self.first_site, self.top / "site")

    def attempt(self, **changes):
        return self.publisher.publish(**{"site": self.site, "packages": self.second, "url": URL, "key": "owner"} | changes)

    def publish(self, **changes):
        done = self.attempt(**changes)
        self.assertEqual(done.returncode, 0, done.stdout)

    def contents(self, pattern="*"):
        return {file: file.read_bytes() for file in self.site.rglob(pattern) if file.is_file()}

    def assert_refused(self, message, **changes):
        before = self.contents()
        done = self.attempt(**changes)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertRegex(done.stdout, f"^publish: .*{message}")
        self.assertEqual(self.contents(), before)

    def apt_versions(self, repository="portable", arch="amd64"):
        """Returns the versions that apt offers, after it has verified the repository."""
        root = pathlib.Path(tempfile.mkdtemp(dir=self.top))
        write(root / "apt.conf", f'Dir "{root}"; APT::Architecture "{arch}"; APT::Architectures {{"{arch}";}}; APT::Sandbox::User "root";\n')
        write(root / "etc/apt/sources.list", f"deb [signed-by={self.site}/clustd.asc] file:{self.site}/apt {repository}/\n")
        for name in ("var/lib/apt/lists", "var/cache/apt"):
            (root / name).mkdir(parents=True)
        run("env", f"APT_CONFIG={root}/apt.conf", "apt-get", "update", "--error-on=any")
        return re.findall(r"clustd \| +([\d.]+)", run("env", f"APT_CONFIG={root}/apt.conf", "apt-cache", "madison", "clustd"))

    def with_createrepo(self, script):
        """Returns a command whose createrepo_c is this script. It runs when the packages and apt's indexes are staged."""
        write(self.top / "bin/createrepo_c", f"#!/bin/sh\n{script}\n")
        return "env", f"PATH={self.top}/bin:{os.environ['PATH']}", ROOT / ".dev/publish"

    def test_later_runs_keep_earlier_versions_and_the_owners_files(self):
        write(self.site / "CNAME", "packages.example.org")
        earlier = self.contents("*1.9*") | self.contents("CNAME")
        self.publish()
        self.publish(packages=build_packages(self.top / "arm", "1.10", "6.8-2", "arm64", "aarch64"))
        self.publish(packages=self.first)
        self.assertEqual(self.contents("*1.9*") | self.contents("CNAME"), earlier)
        self.assertEqual(self.apt_versions(), ["1.10", "1.9"])
        self.assertEqual(self.apt_versions("debian13", "arm64"), ["1.10"])
        self.assertIn("clustd-1.10-x86_64/install", instructions(self.site)["archive-x86_64"])
        for text in ("(amd64, arm64)", "(aarch64, x86_64)", "/qt6-base/6.8-1/", "/qt6-base/6.8-2/"):
            self.assertIn(text, (self.site / "index.html").read_text())

    def test_the_rpm_and_its_index_are_signed(self):
        rpm = ("rpmkeys", "--dbpath", self.top / "rpmdb")
        run(*rpm, "--import", self.site / "clustd.asc")
        self.assertIn("signatures OK", run(*rpm, "--checksig", self.site / "rpm/clustd-1.9-1.x86_64.rpm"))
        index = self.site / "rpm/repodata/repomd.xml"
        run("gpg", "--homedir", self.publisher.keyring, "--verify", f"{index}.asc", index)

    def test_everyone_can_read_the_site_despite_a_strict_umask(self):
        self.assertEqual([file for file in (self.site, *self.site.rglob("*")) if not file.stat().st_mode & 0o004], [])

    def test_the_same_version_with_other_contents_is_refused(self):
        rebuilt = build_packages(self.top / "rebuilt", "1.9", "6.8-2")
        for kind in ("deb", "rpm", "gz"):
            (self.top / kind).mkdir()
            shutil.copy(next(rebuilt.glob(f"*.{kind}")), self.top / kind)
            self.assert_refused("has the same version", packages=self.top / kind)

    def test_an_altered_site_is_not_signed(self):
        flip_a_bit(self.site / FIRST_DEB)
        self.assert_refused("deb was altered")
        checksums = self.site / "SHA256SUMS.asc"
        checksums.write_text(re.sub(rf"\w+(?=  {re.escape(FIRST_DEB)})", run("sha256sum", self.site / FIRST_DEB).split()[0], checksums.read_text()))
        self.assert_refused("SHA256SUMS.asc was altered")

    def test_a_deleted_package_leaves_the_index_and_the_page(self):
        (self.site / FIRST_DEB).unlink()
        build_deb(self.top / "native", "2+debian12", "amd64", "usr/bin/clustd")
        self.publish(packages=self.top / "native")
        self.assertEqual(self.apt_versions(), [])
        self.assertEqual(list(instructions(self.site)), ["apt-debian13", "apt-debian12", "dnf", "archive-x86_64"])

    def test_a_failed_or_interrupted_run_changes_nothing(self):
        self.assert_refused("createrepo_c failed: disk full", command=self.with_createrepo("echo disk full >&2; exit 1"))
        self.assert_refused("interrupted", command=self.with_createrepo("kill -INT $PPID"))

    def test_a_killed_run_can_be_repeated(self):
        for self.site, versions in ((self.site, ["1.10", "1.9"]), (self.top / "new", ["1.10"])):
            before = self.contents()
            self.assertEqual(self.attempt(command=self.with_createrepo("kill -KILL $PPID")).returncode, -9)
            self.assertLessEqual(before.items(), self.contents().items())
            self.publish()
            self.assertEqual(self.apt_versions(), versions)
            self.assertEqual(list(self.site.glob(".*")), [])

    def test_a_concurrent_run_is_refused(self):
        descriptor = os.open(self.site, os.O_RDONLY)
        self.addCleanup(os.close, descriptor)
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        write(self.site / ".publishing/of-the-other-run", "")
        self.assert_refused("another run")

    def test_a_wrong_key_is_refused(self):
        self.assert_refused("there is no secret key", key="nobody")
        self.assert_refused("matches 2 secret keys", key="key")
        self.assert_refused("signed with another key", key="other")

    def test_the_agent_asks_for_a_passphrase(self):
        self.site = self.top / "new"
        self.publisher.add_key("protected", passphrase="sesame")
        self.assert_refused("If it has a passphrase", key="protected")
        self.publisher.enter_passphrase("sesame")
        self.publish(key="protected")
        self.assertEqual(self.apt_versions(), ["1.10"])

    def test_an_odd_url_is_escaped(self):
        self.publish(url="http://[::1]:8000/a b%20<i>&'\"$arch/")
        escaped = "http://[::1]:8000/a%20b%20%3Ci%3E%26%27%22%24arch"
        self.assertIn(f"curl -fsSL '{escaped}/clustd.asc' ", instructions(self.site)["apt-portable"])
        self.assertIn("/a%2520b", instructions(self.site)["apt-portable"])
        self.assertIn(f"baseurl={escaped}/rpm\n", (self.site / "clustd.repo").read_text())
        self.assertNotIn("<i>", (self.site / "index.html").read_text())
        for url in ("example.org", "https://<i>/", "https://user:password@example.org", f"{URL}?a=1", f"{URL}\ngpgcheck=0"):
            self.assert_refused("cannot be the URL", url=url)

    def test_missing_and_unusable_packages_are_refused(self):
        self.assert_refused("there are no packages", packages=self.top)
        build_deb(self.top / "quick", "2+20270101", "amd64", "usr/bin/clustd")
        self.assert_refused("does not name the system", packages=self.top / "quick")
        for kind in ("deb", "rpm", "gz"):
            file = next(self.second.glob(f"*.{kind}"))
            (self.top / kind).mkdir()
            (self.top / kind / file.name).write_bytes(file.read_bytes()[:-20])
            self.assert_refused(re.escape(file.name), packages=self.top / kind)

    def test_a_foreign_directory_is_refused(self):
        self.site = self.top / "www"
        write(self.site / "index.html", "another site")
        self.assert_refused("contains index.html")
        self.assert_refused("is not a directory", site=self.site / "index.html")

    def test_relative_paths_start_at_the_callers_directory(self):
        site = self.top / "my site %{name}"
        (site / ".git").mkdir(parents=True)
        self.publish(command=(ROOT / "dev", "publish"), cwd=self.top, site=site.name, packages=os.path.relpath(self.first, self.top))
        self.assertTrue((site / FIRST_DEB).exists())

    def test_the_defaults_come_from_the_checkout(self):
        shutil.copytree(ROOT / ".dev", self.top / ".dev")
        write(self.top / "resources/project.conf", "CLUSTD_REPOSITORY_URL=\n")
        self.assert_refused("pass --url, or set CLUSTD_REPOSITORY_URL", command=[self.top / ".dev/publish"], url="")
        write(self.top / "resources/project.conf", f"CLUSTD_REPOSITORY_URL={URL}/moved\nCLUSTD_CONTACT='A & B <ab@example.org>'\n")
        shutil.copytree(self.second, self.top / "build/package-trixie-amd64")
        build_deb(self.top / "build/package", "1.10+debian13", "amd64", "usr/bin/clustd")
        output = run("env", f"GNUPGHOME={self.publisher.keyring}", self.top / ".dev/publish", self.site, "--key", "owner")
        self.assertRegex(output, r"skipped \S+/build/package/clustd_1.10")
        for text in (f"{URL}/moved/apt", "A &amp; B &lt;ab@example.org&gt;", "clustd_1.10+portable_amd64.deb"):
            self.assertIn(text, (self.site / "index.html").read_text())


if __name__ == "__main__":
    steps.skip_unless(all(map(shutil.which, TOOLS)), ", ".join(TOOLS))
    unittest.main(verbosity=2)
