"""Runs a story: a list of functions, the steps, that work on the same rig one after the other."""

import argparse
import signal
import subprocess
import sys
import time

from .checks import Failure


def required(step):
    """Marks a step that later steps build on, so that --step runs it too. The first step needs no mark."""
    step.is_required = True
    return step


def parser(doc, story):
    """Returns a parser with the options that select steps. With --list, it prints the steps and exits."""
    names = [step.__name__ for step in story]
    if "--list" in sys.argv:
        print(*names, sep="\n")
        sys.exit(0)
    made = argparse.ArgumentParser(description=doc, formatter_class=argparse.RawDescriptionHelpFormatter)
    group = made.add_mutually_exclusive_group()
    group.add_argument("--list", action="store_true", help="print the names of the steps")
    group.add_argument("--step", action="append", choices=names, metavar="NAME", help="run only this step and the set-up before it; may be repeated")
    group.add_argument("--through", action="append", choices=names, metavar="NAME", help="run all steps up to and including this one")
    return made


def select(story, options):
    if not (wanted := options.step or options.through):
        return story
    end = max((number for number, step in enumerate(story, 1) if step.__name__ in wanted), default=0)
    return [step for step in story[:end] if options.through or step.__name__ in wanted or step is story[0] or hasattr(step, "is_required")]


def skip_unless(is_present, what):
    """Exits with the code that ctest reports as skipped."""
    if not is_present:
        print(f"skipped: needs {what}")
        sys.exit(77)


def exit_on_signals() -> None:
    """Makes sure that `finally` blocks clean up when the run is interrupted."""
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda received, _: sys.exit(f"FAILED: ended by signal {received}"))


def run(story, options, subject, judge=lambda: None):
    """Calls each selected step with `subject`, and then the judge. Stops at the first failure, and returns the exit code."""
    for step in select(story, options):
        begin = time.monotonic()
        try:
            step(subject)
            judge()
        except (Failure, subprocess.TimeoutExpired) as why:
            print(f"FAILED: {step.__name__}: {why}")
            return 1
        print(f"passed: {step.__name__} ({time.monotonic() - begin:.1f} s)", flush=True)
    return 0
