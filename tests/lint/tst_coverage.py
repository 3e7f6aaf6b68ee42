#!/usr/bin/env python3
"""Does the coverage report count every process that has ended, even if others were killed while they wrote their counts?"""

import pathlib
import resource
import signal
import subprocess
import tempfile
import unittest

TOP = pathlib.Path(__file__).resolve().parents[2]
PROGRAM = """#include <unistd.h>
void early() {}
void late() {}
int main(int count, char **)
{
    if (count > 1) {
        early();
        _exit(0);
    }
    late();
}
"""


class TestCoverage(unittest.TestCase):
    def setUp(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.top / "code").mkdir()
        (self.top / "build").mkdir()
        (self.top / "code/program.cpp").write_text(PROGRAM)
        for arguments in (["-c", TOP / "resources/cmake/coverage_exit.cpp"],
                          ["--coverage", "-Wl,--wrap=_exit", "../code/program.cpp", "coverage_exit.o", "-o", "program"]):
            subprocess.run(["g++", "-std=c++23", *arguments], cwd=self.top / "build", check=True)

    def run_program(self, *arguments, **options):
        return subprocess.run(["build/program", *arguments], cwd=self.top, capture_output=True, **options).returncode

    def kill_while_writing(self, offset):
        def limit_files():
            resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
            resource.setrlimit(resource.RLIMIT_FSIZE, (offset, offset))
        self.assertEqual(self.run_program(preexec_fn=limit_files), -signal.SIGXFSZ)

    def report(self, code):
        done = subprocess.run([TOP / ".dev/coverage", "build", "--under", "100", "code"], cwd=self.top, capture_output=True, text=True)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    def test_a_killed_process_does_not_damage_the_counts_of_others(self):
        self.kill_while_writing(offset=60)
        self.assertEqual(self.run_program(), 0)
        self.assertEqual(self.run_program("early"), 0)
        self.assertIn("100.0 %  code:", self.report(code=0))

    def test_deleted_counts_do_not_reach_the_next_report(self):
        self.run_program("early")
        self.assertIn("program.cpp: 3 10-11\n", self.report(code=1))
        for counts in list(self.top.rglob("*.gcda")):
            counts.unlink()
        self.run_program()
        self.assertIn("program.cpp: 2 7-8\n", self.report(code=1))


if __name__ == "__main__":
    unittest.main(verbosity=2)
