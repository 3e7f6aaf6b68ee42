"""Decides which lines of which files are linted."""

import pathlib
import re
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Files that existed at this commit predate the linters, so only their changed lines are checked.
BASELINE = "67abef9b"
# Names the last commit at which all newer files were found clean.
BASE_FILE = ROOT / ".dev/linting/base"

Lines = list[tuple[int, int]]  # The first and the last line of each range
WHOLE_FILE: Lines = [(1, 10**6)]
STRINGS_AND_COMMENTS = re.compile(r"""('(?:\\.|[^'\\])')|u?"(?:\\.|[^"\\\n])*"|//.*|\s+""")


def git(*arguments: str) -> list[str]:
    """Returns the lines that git prints, or none if it fails."""
    return subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True, errors="replace").stdout.splitlines()


def added_since(revision: str) -> set[str]:
    return {*git("diff", "-M40%", "-l0", "--name-only", "--diff-filter=A", revision), *git("ls-files", "--others", "--exclude-standard")}


def lines_to_lint(since: str) -> dict[str, Lines]:
    """Returns the files that differ from `since`: the whole of a new file, and the changed lines of an older one."""
    found: dict[str, Lines] = {file: WHOLE_FILE for file in added_since(since)}
    new_files = added_since(BASELINE)
    file = ""
    for line in git("diff", "-M40%", "-l0", "-U0", "--no-color", "--no-ext-diff", "--diff-filter=ad", since):
        if line.startswith("+++ b/"):
            file = line[6:]
        elif hunk := re.match(r"@@ -\S+ \+(\d+)(?:,(\d+))? @@", line):
            first, count = int(hunk[1]), int(hunk[2] or 1)
            if file in new_files:
                found[file] = WHOLE_FILE
            elif count:
                found.setdefault(file, []).append((first, first + count - 1))
    return {name: lines for name, lines in found.items() if (ROOT / name).is_file()}


def has_changed_code(file: str, since: str) -> bool:
    """Returns whether a C++ file differs from `since` in more than its strings, comments and layout."""
    before = "\n".join(git("show", f"{since}:{file}"))
    return STRINGS_AND_COMMENTS.sub(r"\1", before) != STRINGS_AND_COMMENTS.sub(r"\1", (ROOT / file).read_text())
