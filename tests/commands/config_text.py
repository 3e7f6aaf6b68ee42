"""Reads and edits the configuration that `clustd init` writes, line by line, as an administrator would."""

import re

ENTRY = re.compile(r"^ +- .*ws://([\d.]+):.*\n", re.MULTILINE)
SYNCHRONOUS = "    synchronous: true\n"
DRIVER = "    type: postgresql\n"


def entries(text):
    """Returns the lines of `cluster.machines` by address."""
    return {match[1]: match[0] for match in ENTRY.finditer(text or "")}


def with_entries(text, lines):
    return ENTRY.sub("", text).replace("  machines:\n", "  machines:\n" + "".join(lines))


def without_machine(text, address):
    return with_entries(text, [line for other, line in entries(text).items() if other != address])


def secret(text):
    match = re.search(r"^  secret: (.*)", text or "", re.MULTILINE)
    return match[1] if match else ""


def is_synchronous(text):
    return SYNCHRONOUS in (text or "")


def with_synchronous(text, is_on):
    return text.replace(SYNCHRONOUS, "").replace(DRIVER, DRIVER + SYNCHRONOUS * is_on)


def with_parameter(text, megabytes):
    """Changes the database's driver without touching replication."""
    return re.sub(r"    parameters: .*\n", "", text).replace(DRIVER, DRIVER + f"    parameters: {{work_mem: {megabytes}MB}}\n")


def with_failover_within(text, seconds):
    return text.replace("\ncluster:\n", f"\ncluster:\n  failover_within: {round(seconds * 1000)}ms\n")


def settings(text):
    """Returns the lines that are not about machines, for comparing files."""
    return sorted(ENTRY.sub("", text or "").splitlines())
