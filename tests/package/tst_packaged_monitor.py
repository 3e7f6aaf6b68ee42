#!/usr/bin/env python3
"""Does the packaged monitor connect to the packaged daemon, and do both name their commit?

    tst_packaged_monitor.py build/package/unpacked/usr/bin"""

import json
import os
import pathlib
import socket
import subprocess
import sys
import tempfile
import unittest

from rig.checks import run, until

PROGRAMS = pathlib.Path(sys.argv.pop(1)).resolve()
DAEMON, MONITOR = PROGRAMS / "clustd", PROGRAMS / "clustd-monitor"


class TestPackagedMonitor(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        with socket.create_server(("127.0.0.1", 0)) as unused:
            self.uri = f"ws://127.0.0.1:{unused.getsockname()[1]}"
        config = self.home / "config.yml"
        config.touch(0o600)
        config.write_text(f"server: {{remote_address: '{self.uri}'}}\nstate_dir: {self.home}/state\n"
                          f"cluster: {{id: cm-1, secret: '{run(DAEMON, 'keygen').split()[-1]}', machines: []}}\n")
        os.environ.update(CLUSTD_CONFIG=str(config), HOME=str(self.home), XDG_RUNTIME_DIR=str(self.home), QT_QPA_PLATFORM="offscreen",
                          DBUS_SESSION_BUS_ADDRESS=f"unix:path={self.home}/no-bus")
        self.addCleanup(self.enterContext(subprocess.Popen([DAEMON, "run"])).terminate)
        self.node, = until("the daemon answers", self.nodes)

    @staticmethod
    def nodes():
        return json.loads(subprocess.run([DAEMON, "status", "--json"], capture_output=True).stdout or "{}").get("nodes")

    def test_all_name_the_same_commit(self):
        self.assertRegex(self.node["commit"], "^[0-9a-f]{8}")
        for program in (DAEMON, MONITOR):
            self.assertEqual(run(program, "--version").strip(), f"{program.name} {self.node['version']} ({self.node['commit']})")

    def test_repeated_starts_save_one_cluster(self):
        token, settings, picture = self.home / "token", self.home / "settings.ini", self.home / "picture.png"
        token.write_text(run(DAEMON, "token", "observer", "test"))
        for _ in range(2):
            run(MONITOR, "--connect", self.uri, "--token-file", token, "--settings", settings, "--screenshot", picture)
        self.assertTrue(picture.read_bytes().startswith(b"\x89PNG"))
        self.assertEqual(settings.read_text().count(str(token)), 1)


if __name__ == "__main__":
    unittest.main(verbosity=2)
