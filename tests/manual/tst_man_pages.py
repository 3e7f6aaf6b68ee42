#!/usr/bin/env python3
"""Does each program, command and file have a manual page that man and mandoc can read without a complaint?

    tst_man_pages.py build/dev/share build/dev/bin/clustd"""

import pathlib
import re
import shutil
import subprocess
import sys

SKIP = 77


def commands(program):
    text = subprocess.run([program, "--help"], capture_output=True, text=True, check=True, timeout=20).stdout
    return re.findall(r"^  ([a-z][a-z-]*) ", text, re.M)


def complaints(page):
    said = ""
    if shutil.which("mandoc"):
        said += subprocess.run(["mandoc", "-T", "lint", "-W", "warning", page], capture_output=True, text=True, timeout=20).stdout
    if shutil.which("groff"):
        said += subprocess.run(["groff", "-man", "-ww", "-z", page], capture_output=True, text=True, timeout=20).stderr
    return said


def main():
    share, program = pathlib.Path(sys.argv[1]), sys.argv[2]
    if not (shutil.which("mandoc") or shutil.which("groff")):
        print("skipped: neither mandoc nor groff is here")
        return SKIP
    found = {page.name: page for page in share.glob("*/man/man*/*")}
    expected = {"clustd.1", "clustd.yml.5", "clustd-alarms.7", *(f"clustd-{name}.1" for name in commands(program))}
    failed = False
    if missing := expected - set(found):
        failed = True
        print(f"no page: {', '.join(sorted(missing))}")
    for name in commands(program):
        page = found.get(f"clustd-{name}.1")
        if page and ".SH EXAMPLES\n.TP\n" not in page.read_text():
            failed = True
            print(f"no example: {page.name}")
    for page in found.values():
        if said := complaints(page):
            failed = True
            print(said.strip())
    print(f"{len(found)} pages")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
