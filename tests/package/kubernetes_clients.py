"""Measures how long the clients of a Kubernetes API endpoint wait."""

import base64
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import re
import signal
import ssl
import subprocess
import tempfile
import threading
import time

from kubernetes_hosts import VIP
from rig.shell import until

SERVICE = "probe"
WRITE_INTERVAL = 0.1


def tls_context(kubeconfig):
    authority, certificate, key = (base64.b64decode(re.search(rf"{name}-data: (\S+)", kubeconfig)[1]).decode()
                                   for name in ("certificate-authority", "client-certificate", "client-key"))
    context = ssl.create_default_context(cadata=authority)
    with tempfile.NamedTemporaryFile("w") as file:
        file.write(certificate + key)
        file.flush()
        context.load_cert_chain(file.name)
    return context


def longest_pause(times):
    return max(later - earlier for earlier, later in itertools.pairwise(sorted(times)))


class Clients:
    """Changes a service on a new connection each time, and notes when the worker's kube-proxy sees the changes."""

    def __init__(self, worker, port):
        self.written, self.seen, self.failed = [], [], []
        self._port, self._tls = port, tls_context(worker.read("/etc/kubernetes/admin.conf"))
        self._is_over = threading.Event()
        self._log = worker.start("exec journalctl --follow --lines 0 --output cat --unit kube-proxy", stdout=subprocess.PIPE, text=True)
        self._threads = [threading.Thread(target=work, daemon=True) for work in (self._write, self._watch)]

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._is_over.set()
        os.killpg(self._log.pid, signal.SIGINT)
        for thread in self._threads:
            thread.join()

    def restart_counting(self):
        self.written, self.seen, self.failed = self.written[-1:], self.seen[-1:], []

    def await_steady(self, seconds):
        """Waits until writes and the watch have both worked for that long, without a failure or a pause of a second."""
        began = time.monotonic()

        def is_steady(times):
            now = time.monotonic()
            return now - began > seconds and longest_pause([now - seconds, now, *(one for one in times if one > now - seconds)]) < 1

        until("writes and the watch work", lambda: is_steady(self.written) and is_steady(self.seen) and max(self.failed, default=0) < time.monotonic() - seconds)

    def _write(self):
        with concurrent.futures.ThreadPoolExecutor(32) as pool:
            while not self._is_over.wait(WRITE_INTERVAL):
                pool.submit(self._patch)

    def _patch(self):
        connection = http.client.HTTPSConnection(VIP, self._port, timeout=2, context=self._tls)
        with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
            connection.request("PATCH", f"/api/v1/namespaces/default/services/{SERVICE}", json.dumps({"metadata": {"annotations": {"time": str(time.time())}}}),
                               {"Content-Type": "application/merge-patch+json"})
            if connection.getresponse().status == 200:
                return self.written.append(time.monotonic())
        self.failed.append(time.monotonic())

    def _watch(self):
        for line in self._log.stdout:
            if "OnServiceUpdate" in line:
                self.seen.append(time.monotonic())
