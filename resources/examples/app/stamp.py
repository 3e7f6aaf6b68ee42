#!/usr/bin/env python3
"""A program that works on the master alone: it appends a line with the time to a file, again and
again, and is never two. Usage: stamp.py SOCKET FILE

Two rules make it safe: the lease counts from when it was asked for, and only the answer to the last
question counts. Each step of the work must be shorter than the lease."""
import json
import os
import select
import socket
import sys
import time


def now():
    return time.clock_gettime(time.CLOCK_BOOTTIME)  # goes on while the machine sleeps


class Master:
    def __init__(self, path):
        self.path, self.link, self.rest = path, None, b""
        self.asked, self.question, self.token, self.until = 0.0, 0, 0, 0.0

    def ask(self):
        """Returns the fencing token if the program may do one step of its work, or else 0.

        Call this only between two steps, because it may tell clustd that the work has stopped."""
        try:
            if now() - self.asked >= 0.1 or (self.link and select.select([self.link], [], [], 0)[0]):
                while self.renew():
                    pass  # clustd waits for the confirmation of each start and stop.
        except OSError:
            if self.link:
                self.link.close()
            self.link, self.token = None, 0
        return self.token if now() < self.until else 0

    def renew(self):
        """Sends one request and waits for its answer. Returns true if the token has changed."""
        self.asked, self.question, before = now(), self.question + 1, self.token
        if not self.link:
            self.link, self.rest = socket.socket(socket.AF_UNIX), b""
            self.link.connect(self.path)
        self.link.sendall(json.dumps({"ask": self.question, "token": self.token}).encode() + b"\n")
        while (answer := self.read()).get("answer") != self.question:
            pass
        self.until = self.asked + answer["lease_ms"] / 1000
        self.token = answer["token"] if answer["lease_ms"] else 0
        return self.token != before

    def read(self):
        while b"\n" not in self.rest:
            if not (data := self.link.recv(4096)):
                raise ConnectionError("clustd has closed the connection")
            self.rest += data
        line, self.rest = self.rest.split(b"\n", 1)
        return json.loads(line)


master = Master(sys.argv[1])
with open(sys.argv[2], "ab", buffering=0) as file:
    while True:
        if token := master.ask():
            file.write(b"%d %d %d\n" % (os.getpid(), token, int(now() * 1e9)))  # the work
        time.sleep(0.005)
