#!/usr/bin/env python3
"""Does the conformance suite run every promise for every type of driver, or say why not?"""

import re
import unittest

from adapters import ADAPTERS, Adapter
from promises import PROMISES
from rig import ROOT


def find_all(pattern, path):
    return re.findall(pattern, (ROOT / path).read_text())


class TestMatrix(unittest.TestCase):
    def test_every_type_has_an_adapter(self):
        types = find_all(r"(\w+)Type\(\)", "clustd-core/drivers/driver_types.cpp")
        self.assertEqual(set(types), {adapter.type for adapter in ADAPTERS.values()})

    def test_every_adapter_runs_in_ci_or_before_a_release(self):
        lists = find_all(r"foreach\(adapter (.*)\)", "tests/conformance/CMakeLists.txt") + find_all(r"for adapter in (.*);", ".dev/release-steps")
        self.assertCountEqual(" ".join(lists).split(), ADAPTERS)

    def test_every_exemption_names_a_promise_and_a_reason(self):
        for name, adapter in ADAPTERS.items():
            for promise, reason in adapter.not_applicable.items():
                with self.subTest(adapter=name, promise=promise):
                    self.assertIn(promise, [known.__name__ for known in PROMISES])
                    self.assertTrue(reason.strip())

    def test_every_other_promise_can_run(self):
        """Only these two promises need more from an adapter than a running service."""
        for name, adapter in ADAPTERS.items():
            can_start = adapter.start_command or adapter.start_by_hand is not Adapter.start_by_hand
            for promise, can_run in ("wrong_start", can_start and adapter.reaction), ("unready_follower", adapter.prerequisite):
                with self.subTest(adapter=name, promise=promise):
                    self.assertNotEqual(bool(can_run), promise in adapter.not_applicable, "give either a way to run it or a reason")


if __name__ == "__main__":
    unittest.main()
