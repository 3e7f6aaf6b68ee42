"""Networks, hosts, waiting and clean-up for the Python tests and benchmarks. See README.md."""

import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
