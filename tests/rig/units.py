"""The units and the configuration that sandboxes share, and shell lines that kill the processes of clustd's unit."""

from . import ROOT

UNIT = ROOT / "resources/systemd/clustd.service"
NO_EARLY_UNITS = "[Unit]\nDefaultDependencies=no\n"  # A sandbox masks sysinit.target, so each of its units needs this.
DROP_IN = NO_EARLY_UNITS + "[Service]\nStandardOutput=append:/exchange/log\nStandardError=append:/exchange/log\n"
CONFIG = """\
server: {bind_address: 127.0.0.1, bind_port: 3001, remote_address: "ws://127.0.0.1:3001"}
cluster:
  id: cm-1
  secret: cTXDhq9lLmr46BR5MTXc39KUaaFjZXzYNhtA8BNNbtr5GPdpjCVBx7NaSj2cOgiI
  machines: []
state_dir: /var/lib/clustd
drivers:
  - name: stamp
    type: exec
    start: setsid sh -c "setsid /programs/stamp_service /exchange/stamps --ignore-term" </dev/null >/dev/null 2>&1 &
    stop: echo "$CLUSTD_ACTION $CLUSTD_TERM" >> /exchange/stops
    timeouts: {stop: 1s}
"""
UNITS = {
    "web.service": """\
[Unit]
DefaultDependencies=no
StartLimitIntervalSec=0
[Service]
ExecStart=/programs/stamp_service /exchange/stamps --ignore-term
Restart=always
RestartSec=0
TimeoutStopSec=5
[Install]
WantedBy=clustd-test.target
""",
    "dbus.socket": """\
[Unit]
DefaultDependencies=no
[Socket]
ListenStream=/run/dbus/system_bus_socket
""",
    "dbus.service": """\
[Unit]
DefaultDependencies=no
Requires=dbus.socket
[Service]
Type=notify
ExecStart=/usr/bin/dbus-daemon --system --address=systemd: --nofork --nopidfile --systemd-activation --syslog-only
""",
}
GUARD = "$(systemctl show -P MainPID clustd)"
RUNNER = f"$(pgrep -P {GUARD} -x clustd-runner)"
KILLS = {"daemon": f"kill -9 $(pgrep -P {RUNNER} -x clustd)", "runner": f"kill -9 {RUNNER}", "guard": f"kill -9 {GUARD}",
         "all of clustd": "echo 1 >/sys/fs/cgroup/system.slice/clustd.service/cgroup.kill"}
