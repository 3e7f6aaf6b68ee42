#!/usr/bin/env python3
"""Do the lines of docs/ONE-HOST.md work as printed, and do the logs have priorities only in the journal?

    tst_one_host.py PROGRAM

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no namespaces).
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/ONE-HOST.md"
START, FAIL_OVER, STOP = re.findall(r"^```sh\n(.*?)^```", PAGE.read_text(encoding="utf-8"), re.M | re.S)
# The page's ports are free in a new network namespace, and the daemons end with the PID namespace.
ISOLATED = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
PROGRAM = pathlib.Path(sys.argv[1]).resolve()


class TestOneHost(unittest.TestCase):
    def follow(self, script):
        """Returns what the script prints, and the lines of cm-1's log."""
        with tempfile.TemporaryDirectory() as directory:
            done = subprocess.run([*ISOLATED, "sh", "-ec", f"ip link set lo up\n{script}wait"], cwd=directory, text=True,
                env={"PATH": f"{PROGRAM.parent}:{os.environ['PATH']}"}, capture_output=True, timeout=150, check=False)
            log = pathlib.Path(directory, "cm-1.log").read_text(encoding="utf-8")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr + log)
        return done.stdout, log.splitlines()

    def test_another_daemon_takes_over(self):
        # A program that a unit has started inherits the variable, even if its output is redirected.
        said, log = self.follow("export JOURNAL_STREAM=1:1\n" + START + FAIL_OVER + STOP)
        self.assertRegex(said, r"(?ms)^OK: cm-\d is master.*^DEGRADED: cm-[23] is master")
        self.assertRegex("\n".join(log), "on this machine -> connected")  # A debug message
        self.assertEqual([line for line in log if not re.match(r"\d\d:\d\d:\d\d\.\d+ clustd\.", line)], [])

    def test_the_journal_gets_priorities(self):
        _, log = self.follow("touch cm-1.log\nexport JOURNAL_STREAM=$(stat -c %d:%i cm-1.log)\n" + START + FAIL_OVER + STOP)
        self.assertLessEqual({"<6>", "<7>"}, {line[:3] for line in log})
        self.assertEqual([line for line in log if not re.match(r"<\d>clustd\.", line)], [])

    def test_the_help_names_the_variables(self):
        said = subprocess.run([PROGRAM, "--help"], capture_output=True, text=True, check=True).stdout
        self.assertRegex(said, r"(?ms)^  CLUSTD_CONFIG .*^  DEBUG ")


if __name__ == "__main__":
    if subprocess.run([*ISOLATED, "true"], check=False).returncode != 0:
        sys.exit(77)
    unittest.main(argv=sys.argv[:1])
