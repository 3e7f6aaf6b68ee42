#!/usr/bin/env python3
"""Do all views give the same verdict and the same first problem, and does the alert have the right severity? See README.md."""

import argparse
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys

import prometheus
from cluster import DRIVER_OUTPUT, PATIENCE, VIP, Cluster
from rig import steps
from rig.checks import Failure, Timeout, check, run, until
from rig.postgresql import bin_dir, run_apart
from states import STATES

RECORDED = pathlib.Path(__file__).resolve().parent / "recorded"


def first_problem(status):
    return {} if status["verdict"] == "OK" else status["problems"][0]


def is_in_state(state, verdict, problem):
    return (verdict, problem.get("code")) == (state.verdict, state.code) and state.cause in problem.get("cause", "") and state.remedy in problem.get("remedy", "")


def comparable(text):
    """Each program refers to the manual of its own installation, and the monitor capitalizes sentences."""
    return re.sub(r"\S*/share/doc/clustd/", "", text).lower()


class Judge:
    """Compares each view with one status."""

    def __init__(self, state, status):
        self.state, problem = state, first_problem(status)
        check(f"the status: {status['verdict']}, {problem}", is_in_state(state, status["verdict"], problem))
        self.verdicts = [state.verdict] if state.is_steady else [state.verdict, "NO MASTER"]
        self.cause, self.remedy = (problem.get("cause", ""), problem.get("remedy", "")) if state.is_steady else (state.cause, state.remedy)

    def line(self, view, text):
        line = text.partition("\n")[0]
        check(f"{view}: {line}", line.partition(":")[0] in self.verdicts and self.cause in line)

    def text(self, text):
        self.line("status", text)
        check(f"the remedy or the virtual IP is missing: {text}", self.remedy in text and VIP in text)
        check(f"a dead or frozen thing is healthy: {text}", not re.search(r"(unreachable|suspended) +healthy", text))
        if name := self.state.unready:
            check(f"{name} looks ready: {text}", re.search(f"^{name} .* follower +warning ", text, re.M) and re.search(f"^web +{name} .* not ready", text, re.M))

    def fields(self, view, status):
        problem = first_problem(status)
        check(f"{view}: {status['verdict']}, {problem}", status["verdict"] in self.verdicts and problem.get("code") == self.state.code and self.cause in problem.get("cause", ""))

    def summary(self, text):
        summary = json.loads(text)
        self.line("/summary", summary["line"])
        self.fields("/summary", summary["cluster"])
        check(f"/summary: {text}", summary["tone"] == ("good", "warning", "bad")[self.state.severity] and self.remedy in summary["remedy"] and VIP in summary["service"])
        check(f"/summary reveals a driver's output: {text}", DRIVER_OUTPUT not in text)
        if name := self.state.unready:
            check(f"{name} looks ready in /summary: {text}", summary["health"] == {"cm-1": "healthy", "cm-3": "healthy", name: "warning"})
        if self.state.service == "postgresql":
            check(f"/summary lacks the lag: {text}", "asynchronous" in summary["service"] and re.fullmatch(r"replica, [1-9]\d* MB behind", summary["data_roles"]["cm-2"]))

    def metrics(self, text):
        (verdict,) = re.findall(r'^clustd_verdict\{.*verdict="(.*?)".* 1$', text, re.M)
        codes = re.findall(r'^clustd_problem_rank\{.*code="(.*?)",severity="(?:warning|critical)"\} 1$', text, re.M) or [None]
        check(f"/metrics: {verdict}, {codes}", verdict in self.verdicts and codes == [self.state.code])

    def is_event(self, detail):
        return detail.get("verdict") in self.verdicts and detail.get("code") == self.state.code

    def is_header(self, header):
        return header["verdict"] in self.verdicts and all(comparable(text) in comparable(header["problem"]) for text in (self.cause, self.remedy))


def check_alerts(expected_severity, before, after):
    alerts = prometheus.alerts([before] * 2 + [after] * 8)
    severity = max((["info", "warning", "critical"].index(one["severity"]) for one in alerts), default=0)
    check(f"the alerts: {alerts}", severity == expected_severity and all(one["alertname"] != "ClustdTwoMasters" for one in alerts))


def check_recording(name, options):
    state = STATES[name]
    views = json.loads(run(options.views, RECORDED / f"{name if state.verdict else 'healthy'}.json"))
    check_alerts(state.severity, [views["metrics"]], [views["metrics"] if state.verdict else None])
    if state.verdict:
        judge = Judge(state, views["status"])
        judge.text(views["text"])
        judge.summary(views["summary"])
        judge.metrics(views["metrics"])
        check(f"the event: {views['event']}", judge.is_event(views["event"]))
        check(f"the monitor: {views['monitor']}", judge.is_header(views["monitor"]))


def save_recording(name, status):
    """Writes one line per field or machine. The diagnosis is left out, because the test computes it again."""
    status = json.loads(json.dumps(status), object_hook=lambda row: {key: value for key, value in row.items() if value not in (None, "", [], {})})
    nodes = [{key: value for key, value in node.items() if key not in ("commit", "delays", "fencing", "probe")} for node in status["nodes"]]
    lines = [f' "{key}": {json.dumps(value)},\n' for key, value in status.items() if key not in ("nodes", "verdict", "problems")]
    (RECORDED / f"{name}.json").write_text("{\n" + "".join(lines) + ' "nodes": [\n  ' + ",\n  ".join(map(json.dumps, nodes)) + "\n ]\n}\n")


def await_view(view, read, is_right):
    """Waits for a view that receives its facts over the network."""
    try:
        until(view, lambda: is_right(read()), PATIENCE, 0.5)
    except Timeout as error:
        raise Failure(f"{view}: {read()}") from error


def await_state(cluster, state):
    """Returns a status once all connected machines have noticed the whole fault."""
    lost = {one.id for one in cluster.machines if one not in cluster.connected}

    def settled_status():
        statuses = [one.status() for one in cluster.connected]
        for status in statuses:
            if not (status and is_in_state(state, status["verdict"], first_problem(status)) and status["master"] not in lost
                    and {node["id"] for node in status["nodes"] if node["link"] == "down"} == lost and state.is_complete(status)):
                return None
        return len({first_problem(status).get("cause") for status in statuses}) == 1 and statuses[0]

    return until(f"{state.verdict} with the same problem on all machines", settled_status, PATIENCE, 0.5)


def check_machine(cluster, machine, judge):
    status = machine.status()
    judge.fields("status --json", status)
    judge.text(machine.command("status").stdout)
    plugin = machine.command("status", "--nagios")
    judge.line("--nagios", plugin.stdout)
    check(f"--nagios exits with {plugin.returncode}", plugin.returncode == judge.state.severity)
    judge.summary(cluster.get(machine, "summary"))
    judge.metrics(cluster.get(machine, "metrics"))
    if judge.state.is_steady:
        forecast = machine.command("whatif", "--down", status["master"] or "cm-1")
        # During a pause, can_lose counts the machines that could take over after 'clustd resume'.
        survives = status["can_lose"] > 0 and not status["paused"]
        check(f"can_lose is {status['can_lose']}, but whatif says: {forecast.stdout}", (forecast.returncode == 0) == survives)
    await_view("the event", lambda: cluster.last_verdict_event(machine), judge.is_event)


def check_doctor(machine, judge):
    judge.fields("doctor --json", json.loads(machine.command("doctor", "--json").stdout))
    text = machine.command("doctor").stdout
    check(f"doctor: {text}", re.search(f"({'|'.join(judge.verdicts)}): .*{re.escape(judge.cause)}", text))


def check_own_readiness(machine, judge):
    """The commands that examine the machine itself include what only its daemon knows."""
    is_unready = machine.id == judge.state.unready
    text = machine.command("check").stdout
    check(f"check: {text}", ("NEEDS ATTENTION" in text and judge.cause in text and judge.remedy in text) if is_unready else "lacks no prerequisite" in text)
    check("check --json", ("problems" in json.loads(machine.command("check", "--json").stdout)) == is_unready)
    text = machine.command("doctor").stdout
    check(f"doctor: {text}", set(re.findall(r"^(\w+) +driver +web: ", text, re.M)) == {"warning" if is_unready else "ok"})


def check_silence(cluster, header):
    plugin = subprocess.run([*cluster.desktop, cluster.program, "status", "--nagios", *cluster.access(cluster.machines[0])],
                            capture_output=True, text=True, timeout=PATIENCE, check=False)
    check(f"--nagios: {plugin.stdout}", plugin.returncode == 2 and plugin.stdout.startswith("NO ANSWER"))
    await_view("the monitor", header, lambda shown: shown["verdict"] != "OK" and shown["banner"])


def watch_header(cluster, program):
    """Connects the monitor's header to cm-1, and returns a function that reads it."""
    process = cluster.spawn(program, *cluster.access(cluster.machines[0])[1::2], stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def read():
        print(file=process.stdin, flush=True)
        return json.loads(process.stdout.readline())

    await_view("the monitor", read, lambda shown: shown["verdict"] == "OK")
    return read


def check_live(name, options):
    state, pictures = STATES[name], os.environ.get("CLUSTD_SCREENSHOTS")
    with Cluster() as cluster:
        cluster.create(options.program.resolve(), state.size)
        cluster.callback(lambda: [print(one.command("status").stdout) for one in cluster.connected[:3 if sys.exception() else 1]])
        cluster.start(state.service)
        cluster.await_verdict("OK")
        if cluster.machines[0].status()["master"] != "cm-1":
            cluster.command("switchover", "--to", "cm-1")
            cluster.await_verdict("OK")
        until("the identity", lambda: all("cluster_id" in status and not status["new_set"] for status in (one.status() for one in cluster.machines)), PATIENCE)
        save_screenshot = cluster.open_monitor() if pictures else None
        header = watch_header(cluster, options.views)
        before = [cluster.get(one, "metrics") for one in cluster.machines]
        severity = 0 if state.is_planned else state.severity
        for step in state.steps:
            step(cluster)
        if state.verdict:
            status = await_state(cluster, state)
            if options.record:
                save_recording(name, status)
            judge = Judge(state, status)
            for machine in cluster.connected[:2]:
                check_machine(cluster, machine, judge)
                if state.unready:
                    check_own_readiness(machine, judge)
            check_doctor(cluster.connected[0], judge)
            await_view("the monitor", header, judge.is_header)
            # Prometheus may reach the unplugged machines over another network.
            check_alerts(severity, before, [cluster.get(one, "metrics") for one in cluster.machines])
        else:
            check_silence(cluster, header)
        check_alerts(severity, before, [cluster.get(one, "metrics") if one in cluster.connected else None for one in cluster.machines])
        if save_screenshot:
            os.makedirs(pictures, exist_ok=True)
            save_screenshot(f"{pictures}/{name}.png")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--views", required=True, help="the program show_views")
    parser.add_argument("--program", type=pathlib.Path, help="run this clustd instead of reading the recordings")
    parser.add_argument("--record", action="store_true", help="replace the recordings")
    parser.add_argument("states", nargs="*", default=list(STATES), help=", ".join(STATES))
    options = parser.parse_args()
    steps.skip_unless(shutil.which("promtool"), "promtool")
    if options.program:
        steps.skip_unless(os.geteuid() == 0 and bin_dir(), "root, PostgreSQL")
        run_apart()
    has_failed = False
    for name in options.states:
        try:
            (check_live if options.program else check_recording)(name, options)
            print(f"passed: {name}", flush=True)
        except Failure as failure:
            has_failed = True
            print(f"FAILED: {name}: {failure}", flush=True)
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
