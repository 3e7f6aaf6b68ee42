#!/usr/bin/env python3
"""Does the release checklist repeat exactly the steps that it must, and publish only when all of them have passed?"""

import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

TOP = pathlib.Path(__file__).resolve().parents[2]
COMMIT = "git add .; git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit -qm change"
IDENTITY = "git config user.name test; git config user.email test@example.org"
STEPS = """
step code code 'echo code >>build/ran; grep good code; true'
step candidate . 'echo candidate >>build/ran; mkdir -p build/candidate/files; cd build/candidate/files; echo 1 >package; sha256sum package >SHA256SUMS' \\
    code build/candidate/files/SHA256SUMS
"""


@unittest.skipUnless((TOP / ".git").exists(), "needs a git checkout")
class TestReleaseCheck(unittest.TestCase):
    def setUp(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.published = self.top / "build/publish"
        (self.top / ".dev").mkdir()
        for name in (".dev/at-idle-priority", ".dev/commit", ".dev/release-check", ".dev/release-scheduler"):
            shutil.copy(TOP / name, self.top / name)
        (self.top / ".dev/release-steps").write_text(STEPS)
        self.shell(f"git init -q; {IDENTITY}; mkdir build; echo build >.gitignore; echo good >code; {COMMIT}")

    def shell(self, line, code=0):
        done = subprocess.run(["sh", "-ec", line], cwd=self.top, capture_output=True, text=True)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    def steps_run(self, names="", code=0):
        self.shell(f": >build/ran; .dev/release-check {names}", code)
        return (self.top / "build/ran").read_text().split()

    def test_a_step_runs_again_when_its_inputs_or_its_command_change(self):
        self.assertEqual(self.steps_run(), ["code", "candidate"])
        self.assertEqual(self.steps_run(), [])
        self.shell(f"echo text >manual; {COMMIT}")
        self.assertEqual(self.steps_run(), ["candidate"])
        for change in ("echo more >>code", "sed -i 's/grep/grep -q/' .dev/release-steps"):
            self.shell(f"{change}; {COMMIT}")
            self.assertEqual(self.steps_run(), ["code", "candidate"])

    def test_a_failed_step_withdraws_the_release(self):
        self.steps_run()
        self.assertEqual(sorted(file.name for file in self.published.iterdir()), ["SHA256SUMS", "package"])
        self.shell(f"echo bad >code; {COMMIT}")
        self.assertEqual(self.steps_run(code=1), ["code"])
        self.assertFalse(self.published.exists())

    def test_a_deleted_artifact_is_built_again(self):
        self.steps_run()
        self.shell("rm -r build/candidate")
        self.assertEqual(self.steps_run(), ["candidate"])

    def save_and_lose_the_build_directory(self):
        self.shell(".dev/release-check --save; rm -r build; mkdir build")

    def test_another_checkout_repeats_only_the_steps_whose_artifact_it_lacks(self):
        self.steps_run()
        self.shell(".dev/release-check --save")
        self.assertEqual(self.steps_run(), [])
        self.shell("rm -r build; mkdir build")
        self.assertEqual(self.steps_run(), ["candidate"])
        self.assertTrue(self.published.exists())

    def test_results_travel_between_clones_without_touching_the_sources(self):
        self.use_steps("step a code 'echo a >>build/ran'", "step b code 'echo b >>build/ran'")
        head = self.shell("git rev-parse HEAD")
        self.steps_run("a")
        self.shell(".dev/release-check --save; git clone -q . build/other")
        self.shell(f"cd build/other; {IDENTITY}; .dev/release-check a b; .dev/release-check --save; git push -q origin release-results")
        self.assertEqual((self.top / "build/other/build/ran").read_text(), "b\n")
        self.assertEqual(self.steps_run("a b"), [])
        self.assertEqual(self.shell("git rev-parse HEAD; git status --porcelain"), head)

    def test_saving_keeps_the_results_of_other_checkouts(self):
        self.steps_run()
        self.save_and_lose_the_build_directory()
        self.save_and_lose_the_build_directory()
        self.assertEqual(self.steps_run("code"), [])

    def test_a_saved_result_expires_when_its_inputs_or_its_command_change(self):
        self.steps_run()
        for change in ("echo more >>code", "sed -i 's/grep/grep -q/' .dev/release-steps"):
            self.save_and_lose_the_build_directory()
            self.shell(f"{change}; {COMMIT}")
            self.assertEqual(self.steps_run("code"), ["code"])

    def test_a_failed_step_is_not_saved_as_passed(self):
        self.shell(f"echo bad >code; {COMMIT}")
        self.steps_run(code=1)
        self.save_and_lose_the_build_directory()
        self.assertEqual(self.steps_run(code=1), ["code"])

    def use_step(self, command):
        (self.top / ".dev/release-steps").write_text(f"step code code '{command}'\n")
        self.shell(COMMIT)

    def test_a_result_names_the_failed_attempts_of_all_checkouts(self):
        self.use_step("test -e build/lucky")
        commit = self.shell(".dev/commit").split()[0]
        self.steps_run("code", code=1)
        self.steps_run("code", code=1)
        self.assertEqual(len(list(self.top.glob("build/release-check/code.*.log"))), 2)
        self.save_and_lose_the_build_directory()
        self.assertEqual(self.shell(".dev/release-check --list").count(f"failed attempt at {commit}"), 2)
        self.steps_run("code", code=1)
        result = self.shell("touch build/lucky; .dev/release-check code")
        self.assertRegex(result, r"passed in .*\n(    failed attempt .*\n){3}$")
        self.shell(".dev/release-check --save")
        self.save_and_lose_the_build_directory()
        self.assertEqual(self.shell(".dev/release-check code"), result)

    def test_an_interrupted_attempt_counts_as_failed(self):
        self.use_step("test -e build/lucky || kill -9 $PPID")
        self.shell("! .dev/release-check code")
        self.assertEqual(self.shell("touch build/lucky; .dev/release-check code").count("failed attempt"), 1)

    def test_a_result_names_the_skips_of_its_own_run(self):
        (self.top / "code").write_text('<testcase name="tst_slow" status="notrun"><system-out>needs TAP</system-out></testcase>')
        self.use_step(f'"{TOP}/.dev/skips" code; echo done; echo "  indented"; echo "skipped: needs KVM"')
        result = self.shell(".dev/release-check code")
        self.assertEqual(result.splitlines()[1:], ["    skipped needs KVM", "    skipped tst_slow: needs TAP"])
        self.save_and_lose_the_build_directory()
        self.assertEqual(self.shell(".dev/release-check code"), result)
        self.use_step("true")
        self.assertNotIn("skipped", self.shell(".dev/release-check code"))

    def test_the_seed_follows_the_commit_but_does_not_expire_a_result(self):
        self.use_step("echo $COMMIT_SEED >>build/ran; test -e build/lucky")
        seed = self.steps_run("code", code=1)
        self.shell("touch build/lucky")
        self.assertEqual(self.steps_run("code"), seed)
        self.shell(f"echo text >manual; {COMMIT}")
        self.assertEqual(re.findall(r"with seed (\d+)", self.shell(".dev/release-check code")), seed * 2)
        self.shell(f"echo more >>code; {COMMIT}")
        self.assertNotIn(self.steps_run("code"), ([], seed))

    def test_a_commit_during_the_run_prevents_the_release(self):
        (self.top / ".dev/release-steps").write_text(f"{STEPS}step last manual 'echo more >>code; {COMMIT}'\n")
        self.shell(COMMIT)
        self.assertEqual(self.steps_run(code=1), ["code", "candidate"])
        self.assertFalse(self.published.exists())

    def use_steps(self, *lines):
        (self.top / ".dev/release-steps").write_text("\n".join(["lanes=2", *lines]))
        self.shell(f"mkfifo build/pipe; {COMMIT}")

    def test_only_a_full_run_needs_the_optional_steps(self):
        self.use_steps("full step extra code 'echo extra >>build/ran; false'", STEPS)
        self.assertEqual(self.steps_run(), ["code", "candidate"])
        self.assertTrue(self.published.exists())
        self.assertEqual(self.steps_run("--full", code=1), ["extra"])
        self.assertFalse(self.published.exists())

    def test_waiting_steps_share_the_lanes_and_other_steps_run_alone(self):
        ended = "cat build/release-check/*.passed >/dev/null"
        self.use_steps("waiting step a code 'timeout 30 cat build/pipe >>build/ran'",
                       "step alone code 'cat build/release-check/{a,b,c}.passed; echo alone >>build/ran'",
                       "waiting step b code 'echo together | timeout 30 tee build/pipe'", f"waiting step c code '{ended}'")
        self.assertEqual(self.steps_run("a alone b c"), ["together", "alone"])

    def test_one_idle_step_runs_beside_any_other(self):
        self.use_steps("step alone code 'timeout 30 cat build/pipe >>build/ran'", "idle step a code 'chrt -p $$ | timeout 30 tee build/pipe'",
                       "idle step b code 'cat build/release-check/a.passed'")
        self.assertIn("SCHED_IDLE", self.steps_run("alone a b"))

    def test_a_step_waits_for_its_prerequisite_although_a_lane_is_free(self):
        self.use_steps("waiting step a code 'echo a >>build/ran'", "waiting step b code 'echo b >>build/ran' a", "waiting step c code 'echo c >>build/ran' b")
        self.assertEqual(self.steps_run("a b c"), ["a", "b", "c"])

    def test_a_second_run_is_refused(self):
        self.use_steps("step a code '.dev/release-check b || echo refused >>build/ran'", "step b code 'echo b >>build/ran'")
        self.assertEqual(self.steps_run("a"), ["refused"])

    def test_a_step_receives_sigint(self):
        self.use_step('trap "echo interrupted >>build/ran" INT; kill -INT $$')
        self.assertEqual(self.steps_run("code"), ["interrupted"])

    def test_an_interrupted_run_stops_its_steps(self):
        self.use_steps("""step a code 'trap "echo stopped >>build/ran" TERM; kill $PPID; read -t 30 <>build/pipe & wait'""")
        self.shell("! .dev/release-check a")
        self.assertEqual((self.top / "build/ran").read_text(), "stopped\n")

    def test_single_steps_publish_nothing(self):
        self.assertEqual(self.steps_run("code candidate"), ["code", "candidate"])
        self.assertFalse(self.published.exists())

    def test_an_uncommitted_change_or_a_changed_package_is_refused(self):
        for change in ("echo more >>code", "echo 2 >build/candidate/files/package"):
            self.shell("git checkout -q code")
            self.steps_run()
            self.shell(change)
            self.assertEqual(self.steps_run(code=1), [])
            self.assertFalse(self.published.exists())


@unittest.skipUnless((TOP / ".git").exists(), "needs a git checkout")
class TestReleaseSteps(unittest.TestCase):
    def inputs(self):
        """Returns the tracked files that each step depends on."""
        script = """set -f; step() { echo "$1" $(git ls-files -- $2); }; for word in waiting heavy idle full; do eval "$word"'() { "$@"; }'; done; . .dev/release-steps"""
        lines = subprocess.check_output(["bash", "-ec", script], cwd=TOP, text=True).splitlines()
        return {name: set(files) for name, *files in map(str.split, lines)}

    def sources_of(self, program):
        """Returns the files that CMake compiles for a program and its libraries, their CMakeLists.txt, and all that they include."""
        build = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        api = build / ".cmake/api/v1"
        (api / "query").mkdir(parents=True)
        (api / "query/codemodel-v2").touch()
        subprocess.run(["cmake", "--preset", "release", "-B", build, "-DCLUSTD_MONITOR=OFF"], cwd=TOP, check=True, stdout=subprocess.DEVNULL)
        targets = {target["id"]: target for target in (json.loads(file.read_text()) for file in api.glob("reply/target-*.json"))}
        needed = [target for target in targets.values() if target["name"] == program]
        files = []
        for target in needed:
            needed += [targets[other["id"]] for other in target.get("dependencies", []) if targets[other["id"]] not in needed]
            files += [TOP / target["paths"]["source"] / "CMakeLists.txt", *(TOP / source["path"] for source in target.get("sources", []))]
        found = set()
        while files:
            file = files.pop().resolve()
            if file not in found and file.is_file():
                found.add(file)
                for name in re.findall(r'^\s*#\s*include\s*["<](.*?)[">]', file.read_text(), re.M):
                    files += [directory / name for directory in (file.parent, TOP / "clustd-core", TOP / "tests")]
        return {str(file.relative_to(TOP)) for file in found if file.is_relative_to(TOP) and not file.is_relative_to(build)}

    def test_the_simulator_steps_depend_on_all_that_it_is_built_from(self):
        sources = self.sources_of("clustd-sim")
        self.assertLessEqual({"clustd-core/election/lease.cpp", "clustd-core/storage/failure_span.h"}, sources)
        steps = {name: files for name, files in self.inputs().items() if name.startswith("simulator")}
        self.assertTrue(steps)
        for name, files in steps.items():
            self.assertEqual(sources - files, set(), name)

    def test_a_change_expires_the_steps_that_use_it_and_no_others(self):
        inputs = self.inputs()
        for file, expired, kept in (
                ("clustd-monitor/CMakeLists.txt", "views monitor asan", "simulator chaos services machine fuzz upgrade-from-f40a4e4f"),
                ("resources/icons/icons.qrc", "views monitor asan", "simulator chaos services"),
                ("docs/SERVICES.md", "services candidate", "simulator chaos asan views changelog"),
                ("docs/drivers/app.md", "asan", "simulator chaos services"),
                ("tests/package/tst_ansible.py", "debian13-ansible candidate", "rolling-update patching machine"),
                ("tests/package/cluster.py", "debian13-ansible rolling-update machine", "chaos"),
                ("tests/sim/README.md", "candidate", "simulator asan"),
                ("clustd-core/node/CMakeLists.txt", "chaos asan", "simulator model")):
            for name in f"{expired} {kept}".split():
                self.assertEqual(file in inputs[name], name in expired.split(), f"{file}, {name}")

    def test_each_step_waits_for_the_builds_that_it_uses(self):
        script = """step() { echo "$1\t$3\t" ${4:-}; }; for word in waiting heavy idle full; do eval "$word"'() { "$@"; }'; done; . .dev/release-steps"""
        builds = {"candidate/bookworm": "packages-bookworm", "candidate/trixie": "packages-trixie", "candidate/arm64": "packages-arm64",
                  "candidate/files": "candidate", "build/dev/tests": "helpers", "build/previous/": "earlier-packages", "--earlier": "earlier-packages"}
        awaited = {}
        for line in subprocess.check_output(["bash", "-ec", script], cwd=TOP, text=True).splitlines():
            name, command, prerequisites = line.split("\t")
            self.assertLessEqual(set(prerequisites.split()), set(awaited), f"{name} precedes a prerequisite")
            awaited[name] = set(prerequisites.split()).union(*(awaited[other] for other in prerequisites.split()))
            self.assertLessEqual({build for text, build in builds.items() if text in command}, awaited[name], name)
        self.assertNotIn("packages-arm64", awaited["chaos"])


if __name__ == "__main__":
    unittest.main(verbosity=2)
