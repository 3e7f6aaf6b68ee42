"""Runs the packaging tools, and reports their failures."""

import pathlib
import subprocess


class Error(Exception):
    """A failure whose message is complete enough for the user."""


def run(*words: object, text: str = "", cwd: pathlib.Path | None = None) -> str:
    """Runs a program with `text` as its input, and returns its output."""
    done = subprocess.run([str(word) for word in words], input=text, cwd=cwd, capture_output=True, encoding="utf-8", errors="replace", check=False)
    if done.returncode != 0:
        raise Error(f"{words[0]} failed: {(done.stderr or done.stdout).strip()}")
    return done.stdout
