#!/usr/bin/env python3
"""A client that starts a request every 20 ms, and prints a line for each: the monotonic time of its end, and 1 or 0 for success.

    downtime_client.py http|postgresql ADDRESS"""

import asyncio
import struct
import sys
import time

INTERVAL = 0.02
TIMEOUT = 0.9  # TCP would hide a lost SYN by repeating it after 1 s.
STARTUP = b"\0\3\0\0user\0postgres\0\0"
# The port, the request, and the beginning of a good reply.
PROTOCOLS = {
    "http": (80, b"GET / HTTP/1.0\r\n\r\n", b"HTTP/1.1 200"),
    "postgresql": (5432, struct.pack("!I", 4 + len(STARTUP)) + STARTUP, b"R"),
}


async def is_answered(address, port, request, expected):
    reader, writer = await asyncio.open_connection(address, port)
    try:
        writer.write(request)
        return await reader.readexactly(len(expected)) == expected
    finally:
        writer.close()


async def report(address, protocol):
    try:
        is_good = await asyncio.wait_for(is_answered(address, *protocol), TIMEOUT)
    except (OSError, EOFError, asyncio.TimeoutError):
        is_good = False
    print(time.monotonic(), int(is_good), flush=True)


async def main(protocol, address):
    requests = set()
    while True:
        request = asyncio.create_task(report(address, PROTOCOLS[protocol]))
        requests.add(request)
        request.add_done_callback(requests.discard)
        await asyncio.sleep(INTERVAL)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
