"""The judge: the protocol's own client program, on a host that is not in the cluster."""

import concurrent.futures
import contextlib
import itertools
import threading
import time

from rig.checks import check, until

PATIENCE = 60
SAMPLE_TIMEOUT = 2


class Client:
    def __init__(self, host, service, interval):
        self.host, self._service, self._interval = host, service, interval

    def _request(self, timeout):
        """Returns why a request has failed, or None."""
        done = self.host.box.enter("env", "-i", "timeout", str(timeout), *self._service.request.split())
        return None if done.returncode == 0 and self._service.reply in done.stdout else f"exit code {done.returncode}: {done.stdout}{done.stderr}"

    def is_served(self):
        return not self._request(SAMPLE_TIMEOUT)

    def expect_service(self):
        failure = self._request(PATIENCE / 2)
        check(f"{self._service.request}: {failure}", not failure)

    def downtime_of(self, action):
        """Returns the longest time between two replies, from before the action until the first reply after it."""
        replies, is_over = [], threading.Event()

        def sample():
            if self.is_served():
                replies.append(time.monotonic())

        def send():
            # The requests overlap, so that the timeout of a lost one does not count as downtime.
            with concurrent.futures.ThreadPoolExecutor(int(SAMPLE_TIMEOUT / self._interval) + 5) as pool:
                while not is_over.wait(self._interval):
                    pool.submit(sample)

        sender = threading.Thread(target=send)
        sender.start()
        try:
            until("the client is served before the step", lambda: replies, PATIENCE)
            action()
            count = len(replies)
            until("the client is served after the step", lambda: len(replies) > count, PATIENCE)
        finally:
            is_over.set()
            sender.join()
        return max(later - earlier for earlier, later in itertools.pairwise(sorted(replies)))

    @contextlib.contextmanager
    def subscribed(self):
        """Checks that a client which only waits on its connection receives messages before and after the block."""
        if not self._service.subscribe:
            yield
            return
        self.host.set_up(f"systemd-run --unit=subscriber --property=StandardOutput=append:/exchange/messages {self._service.subscribe}")
        self._await_message()
        yield
        self._await_message()
        self.host.set_up("systemctl stop subscriber")

    def _await_message(self):
        before = self.host.box.read("exchange/messages")
        until("the subscriber receives a message", lambda: self.is_served() and self.host.box.read("exchange/messages") != before, PATIENCE)
