#!/usr/bin/env python3
"""Checks that `clustd demo --auto` continues when the master changes between two of its steps."""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

PROGRAM = sys.argv.pop(1)


class TestDemoStory(unittest.TestCase):
    def test_the_next_fault_hits_the_current_master(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        demo = self.enterContext(subprocess.Popen([PROGRAM, "demo", "--auto"], env=dict(os.environ, TMPDIR=directory), stdout=subprocess.PIPE, text=True))
        output = ""
        for line in demo.stdout:
            output += line
            # The demo now waits until the killed machine has run for two seconds, and then for the end of the maintenance.
            if found := re.match(r"kill -9 of the master's runner +-> +(\S+)", line):
                config = next(pathlib.Path(directory).rglob(f"{found[1]}.yml"))
                for state in ("on", "off"):
                    subprocess.run([PROGRAM, "maintenance", state, "--config", config], check=True)
        self.assertEqual(demo.wait(), 0, output)
        self.assertRegex(output, r"meanwhile, cm-\d has taken over")


if __name__ == "__main__":
    unittest.main(verbosity=2)
