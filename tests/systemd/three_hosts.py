"""Three sandboxes as hosts of one network: a bridge in the first one's namespace, with .1, .2 and .3 of `net` on eth0."""

import subprocess

import tst_systemd as lab

hosts = []  # The first is the sandbox that lab.main() made


def run(box, line, timeout=60):
    """As root types it there."""
    return box.enter("env", "-i", "-C", "/root", "HOME=/root", "TERM=dumb", "PATH=/programs:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
        "sh", "-c", line, timeout=timeout)


def ip(box, words):
    """In the network of @p box, with the process numbers of this host."""
    done = subprocess.run(["nsenter", "--target", str(box.init), "--net", "ip", *words.split()],
        stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=20, check=False)
    lab.check(f"ip {words}: {done.stderr}", done.returncode == 0)


def connect(first, net, prepare):
    """@param prepare changes the files of the other two before they start"""
    hosts.append(first)
    # Without an address of its own, a bridge changes its address when a port is removed or added.
    ip(first, "link add eth0 address 02:00:00:00:00:01 type bridge")
    for index in (1, 2):
        box = lab.Sandbox(first.path("programs/clustd"), first.path("programs/stamp_service"))
        hosts.append(box)
        prepare(box)
        box.start()
        ip(first, f"link add port{index} type veth peer name eth0 netns {box.init}")
        ip(first, f"link set port{index} master eth0 up")
    for number, box in enumerate(hosts, 1):
        ip(box, "link set eth0 up")
        ip(box, f"addr add {net}.{number}/24 dev eth0")


def play(doc, story, prepare):
    """@return the exit code"""
    code = 1
    try:
        code = lab.main(doc, story, prepare)
        if code == 1:
            for number, host in enumerate(hosts[1:], 2):
                print(f"---- host {number} ----\n" + host.read("exchange/log")[-3000:])
    finally:
        for host in hosts[1:]:
            host.close()
    return code
