#!/usr/bin/env python3
"""Does a build know its commit wherever the sources came from, and is every kind of skipped test noticed?"""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

TOP = pathlib.Path(__file__).resolve().parents[2]
GIT = "git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false"
PLANTED_SKIPS = """
add_test(qt echo "SKIP   : TestVip::initTestCase() needs nft")
add_test(python printf "test_a (x.A) ... ok\\ntest_b (x.A)\\nIts docstring. ... skipped 'needs X'\\n")
add_test(quiet echo "OK (skipped=1)")
add_test(whole sh -c "exit 77")
set_tests_properties(whole PROPERTIES SKIP_RETURN_CODE 77)
add_test(good echo "Totals: 3 passed, 0 failed, 0 skipped")
"""


class TestBuildScripts(unittest.TestCase):
    def setUp(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def shell(self, line, code=0):
        done = subprocess.run(["sh", "-ec", line], cwd=self.top, capture_output=True, text=True)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    @unittest.skipUnless((TOP / ".git").exists(), "needs a git checkout")
    def test_a_shallow_clone_and_an_archive_know_their_commit(self):
        (self.top / ".dev").mkdir()
        for name in (".dev/commit", ".gitattributes"):
            shutil.copy(TOP / name, self.top / name)
        self.assertRegex(self.shell(".dev/commit"), r"^unknown \d+\n$")
        expected = self.shell(f"git init -q; git add .; {GIT} commit -qm first; git log --abbrev=8 --format='%h %ct'")
        self.shell(f"git clone -q --depth 1 file://$PWD shallow; git archive --prefix=archive/ HEAD | tar -x; {GIT} commit --allow-empty -m later")
        self.assertEqual(self.shell("shallow/.dev/commit"), expected)
        self.assertEqual(self.shell("archive/.dev/commit"), expected)
        self.assertEqual(self.shell("echo >>shallow/.gitattributes; shallow/.dev/commit"), expected.replace(" ", "-dirty "))

    def test_a_skip_fails_unless_it_is_listed(self):
        (self.top / "CTestTestfile.cmake").write_text(PLANTED_SKIPS)
        self.shell("ctest --output-junit report.xml")
        skips = f"'{TOP}/.dev/skips' report.xml"
        self.assertEqual(self.shell(skips).strip().split("\n  "), [
            "Skipped:", "python: test_b needs X", "qt: initTestCase() needs nft", "quiet: OK (skipped=1)", "whole: no reason was given"])
        self.assertRegex(self.shell(f"echo '(python|quiet|whole): .*' >list; {skips} --allowed list", 1), r"FAILED.*\n  qt: .*\n$")
        self.shell(f"echo 'qt: .* needs nft' >>list; {skips} --allowed list")


if __name__ == "__main__":
    unittest.main(verbosity=2)
