#!/usr/bin/python3
"""What does a power cut of the master cost a client of Galera or GlusterFS, behind clustd and behind keepalived?

    engine_bench.py --program build/dev/bin/clustd [--runs N] galera|glusterfs
"""

import argparse
import os
import statistics
import time
from collections.abc import Callable
from typing import Any

from rig.data_host import data_lab
from rig.engine import VIP, Engine
from rig.galera import Galera
from rig.glusterfs import GlusterFs

SETTLE_SECONDS = 4  # keepalived has no status to wait for.
START_KEEPALIVED = """
cat >/usr/local/sbin/check-galera <<'END'
#!/bin/sh
mariadb -u nobody -Nse "SHOW STATUS LIKE 'wsrep_local_state_comment'" | grep -qE 'Synced|Donor'
END
chmod +x /usr/local/sbin/check-galera
cat >/etc/keepalived/keepalived.conf <<END
vrrp_script galera {
    script /usr/local/sbin/check-galera
    user nobody
    fall 3
}
vrrp_instance database {
    version 3
    interface eth0
    virtual_router_id 51
    advert_int $interval
    nopreempt
    virtual_ipaddress {
        $address/24
    }
    track_script {
        galera
    }
}
END
systemctl enable --now keepalived
"""


def measure(name: str, engine: Engine, await_recovery: Callable[[], None], runs: int) -> None:
    downtimes = []
    for _ in range(runs):
        time.sleep(SETTLE_SECONDS)
        master: Any = engine.master()
        with engine.writing():
            downtimes.append(engine.downtime_of(master.power_off))
        engine.audit()
        master.boot()
        await_recovery()
    print(f"{name}: median {statistics.median(downtimes):.2f} s ({min(downtimes):.2f} to {max(downtimes):.2f}); "
          f"all {engine.audit()} writes are present; load {os.getloadavg()[0]:.1f}", flush=True)


def measure_keepalived(galera: Galera, interval: float, runs: int) -> None:
    for host in galera.machines:
        host.set_up("systemctl disable --now clustd keepalived")
    for host in galera.machines:
        host.set_up(f"interval={interval} address={VIP}{START_KEEPALIVED}")
    galera.flush_disks()
    measure(f"galera, keepalived with advert_int {interval}", galera, galera.await_synced, runs)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("engine", choices=["galera", "glusterfs"])
    parser.add_argument("--program", required=True)
    parser.add_argument("--runs", type=int, default=5)
    options = parser.parse_args()
    with data_lab(options.program) as lab:
        engine = Galera(lab) if options.engine == "galera" else GlusterFs(lab)
        engine.set_up()
        measure(f"{options.engine}, clustd", engine, engine.await_redundancy, options.runs)
        if isinstance(engine, Galera):
            for interval in (1, 0.1):
                measure_keepalived(engine, interval, options.runs)


if __name__ == "__main__":
    main()
