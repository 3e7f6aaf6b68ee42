#!/usr/bin/python3 -IS
"""A mount helper for a FUSE file system with one empty file, `data`: hanging_fuse.py SOURCE DIRECTORY

While /exchange/hang exists, it accepts lookups, statfs and close calls but holds back the replies. The callers then survive SIGKILL.
While /exchange/flaky exists, statfs fails with EHOSTUNREACH and ETIMEDOUT in turn.
"""

import ctypes
import errno
import itertools
import os
import select
import struct
import sys

LOOKUP, FORGET, GETATTR, STATFS, FLUSH, INIT, INTERRUPT, BATCH_FORGET = 1, 2, 3, 17, 25, 26, 36, 42
REPLIES = {INIT: struct.pack("II12xI40x", 7, 31, 4096), STATFS: bytes(80), GETATTR: struct.pack("16xQ52xII20x", 1, 0o40755, 2)}
DATA_ENTRY = struct.pack("Q16xQ8xQ52xII20x", 2, 3600, 2, 0o100644, 1)
FLAKY_ERRORS = itertools.cycle((errno.EHOSTUNREACH, errno.ETIMEDOUT))


def reply(device, opcode, unique, request):
    body = DATA_ENTRY if opcode == LOOKUP and request[40:] == b"data\0" else REPLIES.get(opcode, b"")
    error = 0 if body or opcode == FLUSH else errno.ENOENT if opcode == LOOKUP else errno.ENOSYS
    if opcode == STATFS and os.path.exists("/exchange/flaky"):
        body, error = b"", next(FLAKY_ERRORS)
    os.write(device, struct.pack("IiQ", 16 + len(body), -error, unique) + body)


def serve(device):
    held = []
    while True:
        if select.select([device], [], [], 0.05)[0]:
            request = os.read(device, 1 << 17)
            opcode, unique = struct.unpack_from("4xIQ", request)
            if opcode in (LOOKUP, STATFS, FLUSH):
                held.append((opcode, unique, request))
            elif opcode not in (FORGET, INTERRUPT, BATCH_FORGET):
                reply(device, opcode, unique, request)
        while held and not os.path.exists("/exchange/hang"):
            reply(device, *held.pop())


def main():
    device = os.open("/dev/fuse", os.O_RDWR)
    options = b"fd=%d,rootmode=40000,user_id=0,group_id=0,allow_other" % device
    if ctypes.CDLL(None).mount(sys.argv[1].encode(), sys.argv[2].encode(), b"fuse.hanging", ctypes.c_ulong(0), options):
        sys.exit("cannot mount")
    if os.fork() == 0:
        try:
            serve(device)
        except OSError as error:
            sys.exit(error.errno != errno.ENODEV)


if __name__ == "__main__":
    main()
