"""Scripts outside the repository import rig.postgresql under this name."""

from rig.checks import Timeout as Late
from rig.postgresql import DebianMachine, Machine, Writer, bin_dir, run_apart, until

__all__ = ["DebianMachine", "Late", "Machine", "Writer", "bin_dir", "run_apart", "until"]
