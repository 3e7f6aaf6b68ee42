#!/usr/bin/env python3
"""Do the packages' scripts do the right thing at an upgrade, a removal and a purge?

They run against a temporary root directory, with stand-ins that record the calls of other programs.
"""

import pathlib
import re
import subprocess
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]
GATE = "etc/systemd/system/{}.d/zz-clustd-start-gate.conf"
COPY = GATE.replace("etc", "usr/local/lib")
PROGRAMS = ("systemctl", "systemd-sysusers", "firewall-cmd", "deb-systemd-invoke", "clustd")


class PackageScripts(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.root = pathlib.Path(directory.name)
        (self.root / "run/systemd/system").mkdir(parents=True)
        for path in [f"bin/{name}" for name in PROGRAMS] + ["usr/libexec/clustd/upgrade-units"]:
            self.write(path, f'#!/bin/sh\necho "${{0##*/}} $*" >>{self.root}/calls\n')
        self.write("bin/dpkg-query", '#!/bin/sh\necho "$WANT"\n')

    def write(self, path, text):
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(0o755)

    def run_script(self, text, argument, want=""):
        """@return what it printed, and the calls that it made"""
        self.write("calls", "")
        script = re.sub(r"(?<=[\s=\"])/(etc|run|usr|var)/", rf"{self.root}/\1/", text)
        done = subprocess.run(["sh", "-c", script, "script", *argument.split()], env={"PATH": f"{self.root}/bin:/usr/bin:/bin", "WANT": want},
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=30, check=True)
        return done.stdout + done.stderr, (self.root / "calls").read_text()

    def prerm(self, argument, want):
        return self.run_script((SOURCE / "debian/clustd.prerm").read_text(), argument, want)

    def run_debian_script(self, name, argument):
        return self.run_script((SOURCE / f"debian/clustd.{name}").read_text(), argument)

    def gates(self):
        return sorted(str(path.relative_to(self.root)) for path in self.root.rglob("*start-gate.conf"))

    def describe_units(self, triggers="", starters=""):
        """All units are enabled and active."""
        self.write("bin/systemctl", f'#!/bin/sh\ncase $* in *TriggeredBy*) echo {triggers};; show*) echo {starters};; is-enabled*) echo enabled;; '
                                    f'*is-active*) ;; *) echo "$*" >>{self.root}/calls;; esac\n')

    def test_only_the_first_installation_reloads_firewalld(self):
        post = (SOURCE / "resources/portable/clustd.spec").read_text().split("\n%post\n")[1].split("\n%")[0]
        self.assertIn("firewall-cmd --quiet --reload", self.run_script(post, "1")[1])
        _, calls = self.run_script(post, "2")
        self.assertIn("upgrade-units", calls)
        self.assertNotIn("firewall-cmd", calls)

    def test_a_removal_says_that_the_machine_is_still_a_member(self):
        self.write("etc/clustd/db.yml", "")
        said, calls = self.prerm("remove", "deinstall")
        self.assertIn("still a member", said)
        self.assertIn(f"clustd leave --config {self.root}/etc/clustd/db.yml", said)
        self.assertNotIn("clustd leave", calls)

    def test_the_start_gates_go_at_a_removal_but_not_at_an_upgrade(self):
        self.assertRegex(self.prerm("remove", "deinstall")[1], r"(?s)stop clustd.service.*clustd gate remove --all")
        self.assertEqual(self.prerm("upgrade 0.10.0+20270101", "install")[1], "")

    def test_a_broken_program_leaves_no_start_gate(self):
        for path in GATE, COPY:
            self.write(path.format("my.data.service"), "[Unit]\n")
        self.describe_units(triggers="my.socket")
        said, calls = self.run_debian_script("postrm", "remove")
        self.assertEqual(calls.splitlines(), ["disable my.socket", "deb-systemd-invoke stop my.socket", "disable my.data.service", "--system daemon-reload"])
        self.assertRegex(said, r"(?s)enable --now my.socket.*enable --now my.data.service")
        self.assertEqual(self.gates(), [])

    def test_a_removal_disables_neither_a_part_nor_a_unit_that_was_taken_back(self):
        self.write("run/permit", "manual\n")
        self.write(GATE.format("web.service"), f"ConditionPathExists={self.root}/run/permit\n")
        self.write(GATE.format("part.service"), "# Part of worker.service\n")
        self.describe_units(starters="worker.service")
        self.assertEqual(self.run_debian_script("postrm", "remove"), ("", "--system daemon-reload\n"))
        self.assertEqual(self.gates(), [])

    def test_a_purge_leaves(self):
        self.write("etc/clustd/db.yml", "")
        said, calls = self.prerm("remove", "purge")
        self.assertEqual(said, "")
        self.assertIn("clustd leave", calls)

    def test_nothing_is_said_without_a_cluster_or_at_an_upgrade(self):
        self.assertEqual(self.prerm("remove", "deinstall")[0], "")
        self.write("etc/clustd/db.yml", "")
        self.assertEqual(self.prerm("upgrade", "install"), ("", ""))


if __name__ == "__main__":
    unittest.main()
