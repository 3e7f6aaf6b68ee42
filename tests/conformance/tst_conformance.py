#!/usr/bin/env python3
"""Does a type of driver keep the promises that all types share?

    tst_conformance.py --program build/dev/bin/clustd vip [--step fence]

Exit codes: 0 passed, 1 failed, 77 not possible here (not root, no systemd, no namespaces, or a server is not installed).
"""

import contextlib
import shutil
import sys

from adapters import ADAPTERS
from cluster import Cluster
from promises import PROMISES
from rig import hosts, steps

STORY = [Cluster.set_up, *PROMISES]


def main():
    parser = steps.parser(__doc__, STORY)
    parser.add_argument("--program", required=True, help="clustd")
    parser.add_argument("adapter", choices=ADAPTERS)
    options = parser.parse_args()
    adapter = ADAPTERS[options.adapter]()
    for program in adapter.programs:
        steps.skip_unless(shutil.which(program), program)
    for promise, reason in adapter.not_applicable.items():
        print(f"does not apply: {promise}: {reason}")
    story = [step for step in STORY if step.__name__ not in adapter.not_applicable]
    with contextlib.ExitStack() as cleanup:
        return hosts.play(story, options, lambda lab: Cluster(lab, adapter, cleanup), adapter.has_postgresql, adapter.host_type)


if __name__ == "__main__":
    sys.exit(main())
