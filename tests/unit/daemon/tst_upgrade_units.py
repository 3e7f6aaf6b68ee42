#!/usr/bin/env python3
"""Does a package upgrade take its user and environment only from a process of the unit's user?"""

import os
import pathlib
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[3] / "resources/systemd/upgrade-units"
RECORD = 'echo "${0##*/} $*" >>"$CALLS"'
FAKES = {
    "systemctl": f"""case "$*" in
        list-units*) echo "clustd.service loaded active running clustd" ;;
        *=MainPID*) echo {os.getpid()} ;;
        *=User*) echo "$UNIT_USER" ;;
        start*) ;;
        *) {RECORD} ;;
        esac""",
    "install": "true",
    "setpriv": RECORD,
    "deb-systemd-invoke": RECORD,
}


def upgrade(unit_user):
    """Runs the script with this process as MainPID. Returns its stderr and the commands that it ran."""
    with tempfile.TemporaryDirectory() as name:
        directory = pathlib.Path(name)
        for program, text in FAKES.items():
            (directory / program).write_text(f"#!/bin/sh\n{text}\n")
            (directory / program).chmod(0o755)
        calls = directory / "calls"
        calls.touch()
        environment = {"PATH": f"{name}:{os.environ['PATH']}", "CALLS": str(calls), "UNIT_USER": unit_user}
        done = subprocess.run(["sh", SCRIPT], env=environment, capture_output=True, text=True, check=True)
        return done.stderr, calls.read_text().splitlines()


class UpgradeUnits(unittest.TestCase):
    def test_a_process_of_the_units_user_is_upgraded(self):
        errors, calls = upgrade(str(os.geteuid()))
        self.assertEqual(errors, "")
        prefix = f"setpriv --reuid={os.geteuid()} --regid={os.getegid()} --init-groups /usr/bin/clustd"
        self.assertEqual(calls, [f"{prefix} check --file-only", f"{prefix} upgrade"])

    def test_a_process_of_another_user_is_refused(self):
        # A unit without User= runs as root.
        errors, calls = upgrade("nobody" if os.geteuid() == 0 else "")
        self.assertIn("does not belong to the unit's user", errors)
        self.assertEqual(calls, [])


if __name__ == "__main__":
    unittest.main()
