#!/usr/bin/env python3
"""Does each version in the changelog have short bullets, with those about security first?"""

import pathlib
import re
import unittest

CHANGELOG = pathlib.Path(__file__).resolve().parents[2] / "CHANGELOG.md"
WORDS_MAX = 30


class TestChangelog(unittest.TestCase):
    def test_each_version_is_a_summary(self):
        lists = re.findall(r"(?:^ *[-*] .*\n(?: .*\n)*)+", CHANGELOG.read_text(encoding="utf-8"), re.M)
        self.assertTrue(lists)
        for text in lists:
            with self.subTest(start=text[:40]):
                bullets = re.split(r"^ *[-*] ", text, flags=re.M)[1:]
                self.assertEqual([bullet for bullet in bullets if len(bullet.split()) > WORDS_MAX], [])
                security = [bullet for bullet in bullets if bullet.startswith("**Security")]
                self.assertEqual(bullets[:len(security)], security)


if __name__ == "__main__":
    unittest.main()
