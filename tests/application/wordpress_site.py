"""The cluster of docs/TUTORIAL-WORDPRESS.md, with a certificate authority on the client, and the judges of its promises."""

import itertools
import pathlib
import re
import time

import pebble
import tutorial
from reader import Reader, follow_page
from rig import ROOT
from rig.checks import check
from rig.engine import on_each
from rig.shell import await_master, expect, run, until
from wordpress_client import NAME, VIP, Author

CLIENT = "10.0.0.50"
LOGIN, SHORT_LOGIN = re.compile(r"admin:\S+"), "admin:..."
RUN_JOB_CONSTANTLY = """
install -o www-data /dev/null /exchange/job
sed -i 's|^OnCalendar=.*|OnCalendar=*:*:*|; s|^AccuracySec=.*|AccuracySec=1ms|' /etc/systemd/system/wordpress-cron.timer
printf '[Unit]\\nStartLimitIntervalSec=0\\n' >>/etc/systemd/system/wordpress-cron.service
systemctl daemon-reload
sync --file-system /
"""
JOURNAL = "journalctl --merge --no-hostname --output=short-precise --unit=clustd"
MISSED_DEADLINE = "not everything has stopped"


class WordPressReader(Reader):
    """Also copies the login from one step to another."""

    login = None

    def type(self, name, command):
        if command.startswith("apt install "):  # The root has the packages, but their servers are disabled.
            command = f"dpkg --status {command.removeprefix('apt install ')}\nsystemctl enable --now apache2 mariadb certbot.timer"
        self.exports[name] = self.exports[name].replace(SHORT_LOGIN, self.login or "")
        code, output = super().type(name, command)
        if logins := LOGIN.findall(output):
            self.login = logins[-1]
        return code, LOGIN.sub(SHORT_LOGIN, output)

    def follow(self, step, shown):
        if step.command == tutorial.POWER_OFF:  # A person types slowly enough for the kernel to write the settings back.
            for name in tutorial.MACHINES:
                self.succeed(name, "sync --file-system /")
        return super().follow(step, shown)


class Site:
    def __init__(self, lab, options):
        self.lab, self.options = lab, options
        self.machines = [lab.add_host(name, f"10.0.0.{name[-1]}") for name in tutorial.MACHINES]
        self.client = lab.add_host("client", CLIENT)
        self.author = None

    def follow_tutorial(self):
        on_each(self.lab.hosts, lambda host: host.boot())
        pebble.start(self.client, self.machines, NAME, VIP)
        for host in self.machines:
            host.box.write("exchange/probe.php", (ROOT / "tests/application/wordpress_probe.php").read_text())
            host.set_up("install -D -m 644 -t /var/lib/wordpress/wp-content/mu-plugins /exchange/probe.php")
        reader = WordPressReader(self.lab, {}, self.options.update)
        follow_page(tutorial.WORDPRESS, reader)
        self.author = Author(self.client, reader.login, self.client.read(pebble.TRUSTED))

    def running(self):
        return [host for host in self.machines if host.is_on]

    def master(self):
        return await_master(self.running())

    def followers(self):
        master = self.master()
        return [host for host in self.machines if host is not master]

    def await_ok(self):
        expect(self.machines[0], "clustd status --wait 110s")

    def run_job_constantly(self):
        on_each(self.machines, lambda host: host.set_up(RUN_JOB_CONSTANTLY))

    def await_job(self):
        files, now = [pathlib.Path(host.box.path("exchange/job")) for host in self.machines], time.time()
        until("the job runs", lambda: any(file.stat().st_mtime > now for file in files))

    def job_runs(self):
        """Returns the first stamp, the last stamp and the machine of each run, in order."""
        return sorted((int(begin), int(end), host.name) for host in self.machines
                      for begin, end in dict(re.findall(r"(\d+) (\d+)\n", host.box.read("exchange/job"))).items())

    def judge(self):
        """A power cut loses the end of a journal, so call this before each one."""
        for earlier, later in itertools.pairwise(self.job_runs()):
            check(f"the job ran twice at once: {earlier}, {later}", earlier[1] < later[0])
        for host in self.running():
            journal = expect(host, JOURNAL)
            check(f"{host} has no journal of clustd", "clustd[" in journal)
            before, miss, after = journal.partition(MISSED_DEADLINE)
            check(f"{host} has missed a fence deadline:\n{before[-5000:]}{miss}{after[:3000]}", not miss)

    def audit(self, writes):
        lost = self.author.missing_posts(writes) + self.author.missing_uploads(writes)
        check(f"{len(lost)} of {len(writes)} acknowledged writes are lost: {lost[:10]}", not lost)

    def count_bad_copies(self, writes):
        """Returns, for each machine, how many uploads are missing or damaged on its brick."""
        def is_bad(host, write):
            copy = pathlib.Path(f"/proc/{host.box.init}/root/srv/brick/files{write.path}")
            return not copy.exists() or copy.read_bytes() != write.content

        return [sum(is_bad(host, write) for write in writes if write.path) for host in self.machines]

    def print_state(self):
        print("the last failed request:", self.author and self.author.last_refusal)
        for host in self.running():
            print(f"---- {host} ----\n{run(host, 'tail /var/log/apache2/error.log; clustd status').stdout}\n{run(host, f'{JOURNAL} --lines=40').stdout}")
