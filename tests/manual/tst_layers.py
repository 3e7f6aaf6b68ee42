#!/usr/bin/env python3
"""Does every include of the product point downwards in the diagram and the tables of docs/ARCHITECTURE.md?"""

import functools
import pathlib
import re
import tempfile
import unittest

TOP = pathlib.Path(__file__).resolve().parents[2]
DIVIDED = ("node", "drivers/postgresql")
SHARED_HELPERS = ("node_text.h", "stranger_watch.h")


def documented_heights():
    """Returns the row of each directory in the diagram, counted from the bottom."""
    section = (TOP / "docs/ARCHITECTURE.md").read_text(encoding="utf-8").split("\n## Directories\n")[1]
    rows = section.split("```")[1].splitlines()[1:]
    return {name: height for height, row in enumerate(reversed(rows)) for name in row.split()}


@functools.cache
def documented_parts(directory):
    """Returns the subdirectories of `directory` in the order of its table."""
    return re.findall(rf"^\| `{directory}/(\w+)` \|", (TOP / "docs/ARCHITECTURE.md").read_text(encoding="utf-8"), re.M)


def rank_within(top, directory, path):
    """Returns the row of a file's subdirectory, or None if the file is outside `directory`."""
    base = (top / "clustd-core" / directory).resolve()
    if base not in path.resolve().parents:
        return None
    if path.name in SHARED_HELPERS:
        return -1
    parts, first = documented_parts(directory), path.resolve().relative_to(base).parts[0]
    return parts.index(first) if first in parts else len(parts)


@functools.cache
def layer_of(top, path):
    parts = path.resolve().relative_to(top.resolve()).parts
    return parts[1] if parts[0] == "clustd-core" else parts[0]


def forbidden_includes(top):
    heights = documented_heights()
    found = []
    for file in sorted([*top.glob("clustd-*/**/*.cpp"), *top.glob("clustd-*/**/*.h")]):
        for name in re.findall(r'^\s*#\s*include\s*["<](.+?)[">]', file.read_text(encoding="utf-8"), re.M):
            roots = (file.parent, top / "clustd-core", top / file.relative_to(top).parts[0], top / "clustd-daemon")
            header = next((root / name for root in roots if (root / name).is_file()), None)
            if not header:
                continue
            user, used = layer_of(top, file), layer_of(top, header)
            if user != used and heights[used] >= heights[user]:
                found.append(f"{file.relative_to(top)} includes {name}, but {used} is not below {user}")
            for directory in DIVIDED if user == used else ():
                ranks = rank_within(top, directory, file), rank_within(top, directory, header)
                if None not in ranks and ranks[1] > ranks[0]:
                    found.append(f"{file.relative_to(top)} includes {name}, which comes later in {directory}")
    return found


class TestLayers(unittest.TestCase):
    def test_the_diagram_names_every_directory(self):
        directories = {path.name for path in (TOP / "clustd-core").iterdir() if path.is_dir()}
        self.assertEqual(set(documented_heights()), directories | {"clustd-daemon", "clustd-monitor"})

    def test_the_tables_name_every_subdirectory(self):
        for directory in DIVIDED:
            self.assertCountEqual(documented_parts(directory), [path.name for path in (TOP / "clustd-core" / directory).iterdir() if path.is_dir()])

    def test_all_includes_point_downwards(self):
        self.assertEqual(forbidden_includes(TOP), [])

    def test_upward_and_sideways_includes_are_found(self):
        files = {"util/a.h": '#include "node/b.h"', "node/b.h": '#include "../runner/c.h"', "runner/c.h": '#include "util/a.h"',
                 "node/state/d.h": '#include "node/status/e.h"', "node/status/e.h": '#include "node/state/d.h"', "node/status/f.h": '#include "node/b.h"'}
        with tempfile.TemporaryDirectory() as directory:
            for name, text in files.items():
                path = pathlib.Path(directory, "clustd-core", name)
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text)
            found = forbidden_includes(pathlib.Path(directory))
        self.assertEqual([line.split()[0] for line in found],
                         [f"clustd-core/{name}" for name in ("node/b.h", "node/state/d.h", "node/status/f.h", "util/a.h")])


if __name__ == "__main__":
    unittest.main()
