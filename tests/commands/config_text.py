"""Reads and edits the configuration that `clustd init` writes, line by line, as an administrator would."""

import re

ENTRY = re.compile(r"^ +- .*ws://([\d.]+):.*\n", re.MULTILINE)
MODE = re.compile(r"^    synchronous: .*\n", re.MULTILINE)
DRIVER = "    type: postgresql\n"
ROLE = re.compile(r", role: '?(\w+)'?")
STORE_DRIVER = """drivers:
  - name: store
    type: exec
    run: [/programs/store]
    check: tcp://127.0.0.1:5432
    promote: /programs/store-client promote $CLUSTD_TERM
    demote: /programs/store-client demote $CLUSTD_MASTER_HOST
    position: /programs/store-client position
"""
UNIT_DRIVER = """drivers:
  - name: store
    type: systemd
    unit: store
    check: tcp://127.0.0.1:5432
"""


def entries(text):
    """Returns the lines of `cluster.machines` by address."""
    return {match[1]: match[0] for match in ENTRY.finditer(text or "")}


def with_entries(text, lines):
    return ENTRY.sub("", text).replace("  machines:\n", "  machines:\n" + "".join(lines))


def without_machine(text, address):
    return with_entries(text, [line for other, line in entries(text).items() if other != address])


def entry(name, address):
    return f"    - {{uri: 'ws://{address}:3001', id: '{name}'}}\n"


def roles(text):
    """Returns the roles by address."""
    return {address: match[1] if (match := ROLE.search(line)) else "voter" for address, line in entries(text).items()}


def with_role(text, address, role):
    end = "}" if role == "voter" else f", role: {role}}}"
    return with_entries(text, [ROLE.sub("", line).replace("}", end) if other == address else line for other, line in entries(text).items()])


def is_rotated(text):
    return "\n  previous_secrets:" in text


def with_rotated_secret(text, new):
    return text if is_rotated(text) else re.sub(r"^  secret: (\S+).*", rf"  secret: '{new}'\n  previous_secrets: [\1]", text, flags=re.MULTILINE)


def secret(text):
    match = re.search(r"^  secret: (.*)", text or "", re.MULTILINE)
    return match[1] if match else ""


def is_synchronous(text):
    return DRIVER in (text or "") and "    synchronous: false\n" not in text


def with_synchronous(text, is_on):
    return MODE.sub("", text).replace(DRIVER, f"{DRIVER}    synchronous: {str(is_on).lower()}\n")


def with_parameter(text, megabytes):
    """Changes the database's driver without touching replication."""
    if UNIT_DRIVER in text:
        return re.sub(r"    timeouts: .*\n", "", text).replace(UNIT_DRIVER, UNIT_DRIVER + f"    timeouts: {{stop: {megabytes}s}}\n")
    if DRIVER not in text:
        return re.sub(r"(    type: exec\n)(    env: .*\n)?", rf"\1    env: {{WORK_MEM: {megabytes}MB}}\n", text)
    return re.sub(r"    parameters: .*\n", "", text).replace(DRIVER, DRIVER + f"    parameters: {{work_mem: {megabytes}MB}}\n")


def with_failover_within(text, seconds):
    return text.replace("\ncluster:\n", f"\ncluster:\n  failover_within: {round(seconds * 1000)}ms\n")


def with_max_lag(text, size):
    return text.replace(DRIVER, DRIVER + f"    max_lag: {size >> 20}MB\n")


def settings(text):
    """Returns the lines that are not about machines, for comparing files."""
    return sorted(ENTRY.sub("", text or "").splitlines())
