"""Takes snapshots of the hosts' disks, and puts older or empty data in the place of a host's own."""

import shutil

from cluster import wait_until
from observer import now
from rig.checks import run
from rig.hosts import CONFIG

AGE_MIN = 8  # Seconds. clustd recognises a restored data directory only if the backup is a few seconds old.
EXCLUDED = ("var/lib/clustd/vote", "*.replaced-*")  # docs/FILES.md forbids restoring `vote`.


class Backups:
    def __init__(self, cluster):
        self._cluster = cluster
        self._configs = {}  # For each host with a backup, the configuration in it.

    def has(self, host):
        return host in self._configs

    def take_missing(self):
        """Call this only while the cluster is complete, so that no backup contains an unfinished command."""
        cluster = self._cluster
        hosts = [host for host in cluster.members() if not self.has(host)]
        for host in hosts:
            cluster.say(f"{host} is backed up, without the file `vote`")
            with host.frozen():
                run("tar", "-C", host.disk, "-cf", host.box.path("backup"), *(f"--exclude={name}" for name in EXCLUDED), "etc", "var/lib")
            self._configs[host] = host.read(CONFIG)
        old_enough = now() + AGE_MIN * bool(hosts)
        wait_until(lambda: cluster.is_served(old_enough), now() + cluster.bound)

    def drop_outdated(self):
        """Old configuration files are the subject of other moves."""
        self._configs = {host: text for host, text in self._configs.items() if host.read(CONFIG) == text}

    def restore_machine(self, host):
        self._restore(host, "etc", "var/lib")

    def restore_data(self, host):
        self._restore(host, host.data_directory[1:])

    @staticmethod
    def _restore(host, *directories):
        for directory in directories:
            shutil.rmtree(host.disk / directory, ignore_errors=True)
        run("tar", "-C", host.disk, "-xf", host.box.path("backup"), *directories)
