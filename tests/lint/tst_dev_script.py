#!/usr/bin/env python3
"""Checks how ./dev and CMake treat systems that lack apt, permissions, tools or libraries, which tests
`./dev quick` selects, and what .ci/run runs and reports. Stand-ins replace the tools."""

import json
import os
import pathlib
import pty
import re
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
        self.stand_in("cmake", "echo cmake version 4.3.1")
        (self.top / "bin/g++").unlink()
        self.assertRegex(self.demo(1), r"(?s)CMake 4\.4.*g\+\+ 16.*Qt 6\.4.*yaml-cpp 0\.7")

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

    def test_a_failing_apt_does_not_end_the_build(self):
        self.add_apt_and_sudo_with_password()
        self.stand_in("id", "echo 0")
        self.stand_in("apt-get", "echo no network; exit 100")
        self.assertRegex(self.demo(), r"(?s)no network.*the demo")
        self.assertIn("COMPILER=g++", self.calls())

    def test_quick_builds_and_runs_only_what_the_areas_select(self):
        (self.top / ".dev").mkdir()
        for name in ("cut", "tr"):
            (self.top / "bin" / name).symlink_to(shutil.which(name))
        self.stand_in("ctest")
        for selection, options, targets, labels in (("unit/node gui | views", [], " everyday_gui everyday_unit_node", "everyday -L ^(gui|unit/node)/"),
                                                    ("unit/node | views", ["--system"], "", "^(unit/node|views)/"),
                                                    ("gui . |", [], " everyday", "everyday -L .")):
            self.stand_in("../.dev/areas", f"echo '{selection}'")
            (self.top / "calls").write_text("")
            run(self.top / "dev", "quick", *options, env={"PATH": str(self.top / "bin")}, check=True)
            self.assertIn("areas --changed\n", self.calls())
            self.assertIn(f" --{targets}\n", self.calls())
            self.assertTrue(self.calls().endswith(f"0 -L {labels}\n"), self.calls())

    def test_cmake_names_all_missing_libraries(self):
        hidden = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON" for name in ("Qt6", "OpenSSL", "yaml-cpp", "PkgConfig")]
        (self.top / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 4.4)\nproject(test NONE)\ninclude(resources/cmake/ClustdDependencies.cmake)\n")
        for metrics, is_required in (("AUTO", False), ("ON", True)):
            done = subprocess.run(["cmake", "-B", "build", f"-DCLUSTD_METRICS={metrics}", "-DCMAKE_MAKE_PROGRAM=true", *hidden],
                                  cwd=self.top, capture_output=True, text=True)
            self.assertNotEqual(done.returncode, 0)
            self.assertRegex(done.stderr, r"(?s)Qt 6\.4.*WebSockets.*yaml-cpp 0\.7.*libmicrohttpd 0\.9")
            self.assertEqual("prometheus-cpp" in done.stderr, is_required)


def run(*command, cwd=TOP, **options):
    return subprocess.run(command, cwd=cwd, capture_output=True, text=True, **options)


class TestAreas(unittest.TestCase):
    def selection(self, *areas, top=TOP):
        """Returns two lists for each area: the directories of `./dev quick`, and those that --system adds."""
        done = run(top / ".dev/areas", *areas)
        self.assertEqual(done.returncode, 0, done.stderr)
        return [[part.split() for part in line.split("|")] for line in done.stdout.splitlines()]

    def labels_of_tests(self):
        build = next((directory for directory in pathlib.Path.cwd().parents if (directory / "CMakeCache.txt").exists()), TOP / "build/dev")
        # In the build directory itself, a second ctest would overwrite the log of the first.
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "CTestTestfile.cmake").write_text(f'subdirs("{build}")\n')
        tests = json.loads(run("ctest", "--show-only=json-v1", cwd=directory, check=True).stdout)["tests"]
        return [entry["value"] for test in tests for entry in test["properties"] if entry["name"] == "LABELS"]

    def test_every_directory_has_tests_and_every_test_has_an_area(self):
        tests = self.labels_of_tests()
        everyday = {label for labels in tests if "everyday" in labels for label in labels if label.endswith("/")}
        registered = {label for labels in tests for label in labels if label.endswith("/")}
        # Some builds lack these tests: those without the monitor, without spin, or with a sanitizer.
        optional = {"gui/", "model/", "clients/", "turns/", "services/"} - registered
        tops = [*TOP.glob("clustd-*"), *(TOP / name for name in ("resources", "docs", "debian", "bench", "tests", ".dev", ".ci"))]
        directories = [os.path.relpath(path, TOP) for top in tops for path, _, _ in os.walk(top) if "__pycache__" not in path]

        def selected(names, labels):
            return {label for label in labels for name in names if name == "." or label.startswith(f"{name}/")}

        reached = set()
        for directory, (quick, system) in zip(directories, self.selection(*(f"./{path}" for path in directories)), strict=True):
            with self.subTest(directory):
                for name in quick + system:
                    self.assertTrue(selected([name], registered | optional), f"tests/{name} has no test")
                if not directory.startswith(("tests", "bench")):
                    self.assertTrue(selected(quick, everyday | optional), "it has no everyday test")
                elif f"{directory.removeprefix('tests/')}/" in registered:
                    self.assertIn(directory.removeprefix("tests/"), quick)
                if directory.startswith("clustd-") and "." not in quick:
                    reached |= selected(quick + system, registered)
        self.assertEqual(registered - reached, {"lint/", "package/"})

    def test_an_area_is_a_name_or_a_path(self):
        for area, expected in (("election", "unit/election"), ("drivers/vip", "unit/drivers/vip"), ("provisioning", "unit/provisioning"),
                               ("monitor", "gui"), ("node/state", "unit/node"), ("clustd-core/drivers/postgresql/replica/", "unit/drivers/postgresql"),
                               (TOP / "clustd-daemon/main.cpp", "unit/daemon"), ("docs/ALARMS.md", "unit/election"), ("docs", "manual")):
            self.assertIn(expected, self.selection(area)[0][0], area)
        for area in ("nonsense", "", "/"):
            done = run(TOP / ".dev/areas", "election", area)
            self.assertEqual((done.returncode, done.stderr.startswith("dev: there is no area")), (2, True), done.stderr)

    def test_new_moved_and_deleted_files_are_changes(self):
        top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (top / ".dev").mkdir()
        shutil.copy(TOP / ".dev/areas", top / ".dev")
        run("bash", "-ec", """mkdir -p clustd-monitor clustd-core/{etcd,http,guard}; echo text | tee clustd-core/{etcd,guard}/a.h; git init -q; git add .
            git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit -qm first
            git mv clustd-core/etcd/a.h clustd-core/http; touch clustd-monitor/new.h notes.txt""", cwd=top, check=True)
        self.assertEqual([quick for quick, _ in self.selection("--changed", top=top)], [["unit/etcd"], ["unit/http"], ["gui"]])


class TestCi(unittest.TestCase):
    PHASES = ["install", "package --lintian", "test", "test --all --label-exclude ^(everyday|system)$", "lint", "test --packaged --label-exclude everyday|checklist"]

    def phases(self, failing):
        """Runs .ci/run with a ./dev that fails for the given arguments, and returns the exit code and the outcome of each phase."""
        top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(TOP / ".ci", top / ".ci")
        for name, body in (("dev", f'[ "$*" != "{failing}" ]'), (".dev/at-idle-priority", 'exec "$@"'), ("bin/id", "echo 0"),
                           ("bin/unshare", 'exec .ci/run "${4##* }"'), ("build/ci-phases", "1 s  passed  ./dev of an earlier run"),
                           ("build/dev/test-report.xml", '<testcase name="quick" classname="quick" time="9.5">\n<testcase name="slow" time="12.5">')):
            (top / name).parent.mkdir(parents=True, exist_ok=True)
            (top / name).write_text(f"#!/bin/sh\n{body}\n")
            (top / name).chmod(0o755)
        done = run(top / ".ci/run", env={"PATH": f"{top}/bin:{os.environ['PATH']}"})
        self.assertRegex(done.stdout, r"\d+ s  in total\n$")
        self.assertEqual("slowest tests:\n    12 s  slow\n     9 s  quick\nThe phases" in done.stdout, failing != "install")
        return done.returncode, {phase: outcome for outcome, phase in re.findall(r"\d+ s  (\w+)  \./dev (.*)", done.stdout)}

    def test_all_phases_run_and_are_timed_although_one_fails(self):
        for failing in (None, "test", "package --lintian", "lint"):
            self.assertEqual(self.phases(failing), (int(bool(failing)), {phase: "FAILED" if phase == failing else "passed" for phase in self.PHASES}))

    def test_a_failed_installation_ends_the_run_with_its_time(self):
        self.assertEqual(self.phases("install"), (1, {"install": "FAILED"}))


if __name__ == "__main__":
    unittest.main(verbosity=2)
