"""The judge of the tests on a single host."""

from rig.checks import check


def judge(sandbox):
    """No two lives of the service may overlap."""
    lives = sorted(sandbox.stamps().values())
    for (_, last), (first, _) in zip(lives, lives[1:]):
        check(f"two lives of the service overlap by {(last - first) / 1e6:.1f} ms", last < first)
