#!/usr/bin/env python3
"""Does `./dev lint` find a warning in any of many changed files? It exits with 77 if the linters are not installed."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

TOP = pathlib.Path(__file__).resolve().parents[2]
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(sample CXX)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
file(GLOB sources clustd-core/*.cpp)
add_library(sample ${sources})
target_compile_options(sample PRIVATE -Wall)
"""


class TestLint(unittest.TestCase):
    def setUp(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(TOP / ".dev", self.top / ".dev")
        for name in (".clang-format", ".clang-tidy", ".clazy", ".gitignore", "CMakePresets.json"):
            shutil.copy(TOP / name, self.top)
        (self.top / "CMakeLists.txt").write_text(PROJECT)
        (self.top / "clustd-core").mkdir()
        self.base = self.top / ".dev/linting/base"
        self.base.write_text("start\n")
        self.git("init")
        self.commit({})
        self.git("tag", "start")
        self.git("tag", "67abef9b")

    def git(self, *arguments):
        options = ["-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"]
        subprocess.run(["git", *options, *arguments], cwd=self.top, check=True, capture_output=True)

    def commit(self, files):
        for name, text in files.items():
            (self.top / "clustd-core" / name).write_text(text)
        self.git("add", "--all")
        self.git("commit", "--message", "Add files")

    def assert_lint(self, exit_code, pattern, *options):
        done = subprocess.run([self.top / ".dev/lint", *options], capture_output=True, text=True,
                              env={**os.environ, "XDG_CACHE_HOME": str(self.top / ".cache")})
        self.assertEqual(done.returncode, exit_code, done.stdout + done.stderr)
        self.assertRegex(done.stdout, pattern)

    def test_a_warning_in_the_oldest_of_100_files_fails_until_it_is_fixed(self):
        self.commit({"oldest.cpp": "void Bad_Name();\n"})
        self.commit({f"file{number}.cpp": f"void function{number}();\n" for number in range(99)})
        self.assert_lint(1, r"checking 100 sources.*\nclustd-core/oldest.cpp:1: .*Bad_Name")
        self.assert_lint(1, r"checking 1 sources.*\nclustd-core/oldest.cpp:1: .*Bad_Name")
        self.commit({"oldest.cpp": "void goodName();\n"})
        self.assert_lint(0, "nothing found")

    def test_an_error_does_not_expire(self):
        self.commit({"old.py": "undefined_name\n", "old.sh": "#!/bin/sh\nif true\n"})
        with unittest.mock.patch.dict(os.environ, GIT_COMMITTER_DATE="2090-01-01T00:00:00"):
            self.commit({"later.txt": ""})
        self.assert_lint(1, r"(?s)old.py:1.*undefined_name.*old.sh:2")

    def test_the_base_moves_only_after_a_clean_run(self):
        self.commit({"a.sh": "#!/bin/sh\nif true\n"})
        self.assert_lint(1, "a.sh:2", "--move-base")
        self.assertEqual(self.base.read_text(), "start\n")
        self.commit({"a.sh": "#!/bin/sh\ntrue\n"})
        self.assert_lint(0, "1 shell", "--move-base")
        self.assert_lint(0, "0 shell")

    def test_a_changed_header_is_checked_again(self):
        self.commit({"a.h": "void goodName();\n", "a.cpp": '#include "a.h"\n'})
        self.assert_lint(0, "nothing found")
        self.commit({"a.h": "void Bad_Name();\n"})
        self.assert_lint(1, r"a.h:1: .*Bad_Name")

    def test_a_unit_hides_no_missing_include(self):
        self.commit({"a.cpp": "#include <cstddef>\n", "b.cpp": "std::size_t size();\n"})
        self.assert_lint(1, r"b.cpp:1:1: error")

    def test_two_sources_may_define_the_same_name(self):
        self.commit({"a.cpp": "using Number = int;\n", "b.cpp": "using Number = long;\n"})
        self.assert_lint(0, "nothing found")


if __name__ == "__main__":
    if not all(map(shutil.which, ("clang-format", "clang++-22", "clang-tidy-22", "shellcheck"))):
        sys.exit(77)
    unittest.main()
