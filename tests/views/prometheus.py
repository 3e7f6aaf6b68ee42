"""Evaluates the shipped rules with promtool."""

import json
import pathlib
import re
import subprocess
import tempfile

from rig.checks import check

RESOURCES = pathlib.Path(__file__).resolve().parents[2] / "resources/prometheus"
REMOVED = object()


def evaluate(expression, minutes, interval=1):
    """Returns the labels of each result at the end. Each entry of `minutes` lists the targets' metrics, and lasts for `interval` minutes.

    None stands for a failed scrape."""
    series = {}
    for minute, scrapes in enumerate(minutes):
        for index, text in enumerate(scrapes):
            lines = "" if text is REMOVED else f"up {int(text is not None)}\n{text or ''}"
            for name, labels, value in re.findall(r"^(\w+)(?:\{(.*)\})? (\S+)$", lines, re.M):
                series.setdefault(f'{name}{{job="clustd",instance="host{index}",{labels}}}', {})[minute] = f"{float(value):f}"
    inputs = [{"series": name, "values": " ".join(values.get(minute, "stale") for minute in range(len(minutes)))} for name, values in series.items()]
    # promtool prints the result only if it is unexpected, so the test expects none.
    query = {"expr": expression, "eval_time": f"{(len(minutes) - 1) * interval}m", "exp_samples": []}
    with tempfile.NamedTemporaryFile("w") as file:
        json.dump({"rule_files": [str(RESOURCES / "clustd-alerts.yml")], "evaluation_interval": f"{interval}m",
                   "tests": [{"interval": f"{interval}m", "input_series": inputs, "promql_expr_test": [query]}]}, file)
        file.flush()
        done = subprocess.run(["promtool", "test", "rules", file.name], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=240, check=False)
    results = re.findall(r"\{(.*?)\}", done.stdout.partition("got:")[2])
    check(done.stdout, results or done.returncode == 0)
    return [dict(re.findall(r'(\w+)="(.*?)"', labels)) for labels in results]


def alerts(minutes, interval=1):
    return evaluate('ALERTS{alertstate="firing"}', minutes, interval)
