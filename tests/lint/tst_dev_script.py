#!/usr/bin/env python3
"""Checks how ./dev and CMake treat systems that lack apt, permissions, tools or libraries. Stand-ins replace the tools."""

import os
import pathlib
import pty
import shutil
import subprocess
import tempfile
import unittest

TOP = pathlib.Path(__file__).resolve().parents[2]
UTILITIES = "bash cat dirname env flock grep mkdir nproc readlink rm sed sort tee true".split()


class TestDevScript(unittest.TestCase):
    def setUp(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(TOP / "dev", self.top)
        shutil.copytree(TOP / "resources/cmake", self.top / "resources/cmake")
        (self.top / "bin").mkdir()
        for name in UTILITIES:
            (self.top / "bin" / name).symlink_to(shutil.which(name))
        (self.top / "build/dev/bin").mkdir(parents=True)
        self.stand_in("../build/dev/bin/clustd", "echo the demo")
        self.stand_in("id", "echo 1000")
        self.stand_in("cmake", "echo '[ 50%] Building'; echo 'a.cpp:1: warning: deprecated'")
        self.stand_in("g++")
        self.stand_in("make")

    def stand_in(self, name, body=""):
        path = self.top / "bin" / name
        path.write_text(f'#!/bin/sh\necho "{name} $*" >>calls\n{body}\n')
        path.chmod(0o755)

    def add_apt_and_sudo_with_password(self):
        self.stand_in("dpkg-query", "exit 1")
        self.stand_in("apt-get")
        self.stand_in("apt-cache", '[ "$2" != prometheus-cpp-dev ]')
        self.stand_in("sudo", '[ "$1" != -n ] && exec "$@"')

    def demo(self, code=0, stdin=subprocess.DEVNULL):
        done = subprocess.run([self.top / "dev", "demo"], env={"PATH": str(self.top / "bin")}, stdin=stdin, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def calls(self):
        return (self.top / "calls").read_text()

    def test_without_apt_it_builds_quietly_with_what_is_installed(self):
        self.assertRegex(self.demo(), r"^Building clustd: 50% done in \d+ s\nthe demo\n$")
        self.assertRegex(self.calls(), r"-G Unix Makefiles .*COMPILER=g\+\+")

    def test_a_failed_build_shows_its_errors(self):
        self.stand_in("cmake", '[ "$1" != --build ] || { echo "a.cpp:1: error: wrong"; exit 1; }')
        self.assertIn("a.cpp:1: error: wrong", self.demo(1))

    def test_all_missing_tools_are_named_with_the_libraries(self):
        self.stand_in("cmake", "echo cmake version 3.22.1")
        (self.top / "bin/g++").unlink()
        self.assertRegex(self.demo(1), r"(?s)CMake 3\.25.*g\+\+ 12.*Qt 6\.4.*yaml-cpp 0\.7")

    def test_sudo_asks_at_a_terminal_and_unavailable_optional_packages_are_left_out(self):
        self.add_apt_and_sudo_with_password()
        terminal = pty.openpty()
        for end in terminal:
            self.addCleanup(os.close, end)
        self.demo(stdin=terminal[1])
        self.assertRegex(self.calls(), r"\nsudo .* install .* mold .*qt6-base-dev")
        self.assertNotRegex(self.calls(), r" install .*prometheus")

    def test_without_permission_it_prints_the_command_and_continues(self):
        self.add_apt_and_sudo_with_password()
        self.assertRegex(self.demo(), r"(?s)sudo apt-get install .*the demo")
        self.assertNotIn("apt-get", self.calls())

    def test_neither_a_failing_apt_nor_a_broken_clang_ends_the_build(self):
        self.add_apt_and_sudo_with_password()
        self.stand_in("id", "echo 0")
        self.stand_in("apt-get", "echo no network; exit 100")
        self.stand_in("clang++", "exit 1")
        self.assertRegex(self.demo(), r"(?s)no network.*the demo")
        self.assertIn("COMPILER=g++", self.calls())

    def test_cmake_names_all_missing_libraries(self):
        hidden = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in ("Qt6", "OpenSSL", "yaml-cpp", "PkgConfig")]
        (self.top / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 3.25)\nproject(test NONE)\ninclude(resources/cmake/ClustdDependencies.cmake)\n")
        for metrics, is_required in (("AUTO", False), ("ON", True)):
            done = subprocess.run(["cmake", "-B", "build", f"-DCLUSTD_METRICS={metrics}", "-DCMAKE_MAKE_PROGRAM=true", *hidden],
                                  cwd=self.top, capture_output=True, text=True)
            self.assertNotEqual(done.returncode, 0)
            self.assertRegex(done.stderr, r"(?s)Qt 6\.4.*WebSockets.*yaml-cpp 0\.7.*libmicrohttpd 0\.9")
            self.assertEqual("prometheus-cpp" in done.stderr, is_required)


if __name__ == "__main__":
    unittest.main(verbosity=2)
