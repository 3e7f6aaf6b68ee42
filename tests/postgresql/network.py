"""Scripts outside the repository import rig.network under this name."""

from rig.network import Network

__all__ = ["Network"]
