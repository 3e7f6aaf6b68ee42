"""The commands that README, docs and clustd-alarms(7) tell people to type."""

import glob
import os
import re

TOP = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
PROGRAMS = """apt apt-get clustd clustd-monitor cmake cp curl ip journalctl kill ln loginctl mkdir modprobe
    runuser systemctl tsig-keygen ./dev docs/pictures/make.py /usr/share/clustd/major-upgrade /usr/share/clustd/rolling-update""".split()
SPAN = re.compile(r"(?<!`)`([^`]+)`(?!`)")


class Unknown(Exception):
    pass


def pages():
    return [os.path.join(TOP, "README.md"), *sorted(glob.glob(os.path.join(TOP, "docs/*.md")) + glob.glob(os.path.join(TOP, "docs/drivers/*.md")))]


def commands_in(text):
    """(line number, command) of a page: what is indented, fenced, or stands as `code` in a sentence. A fence may be
    indented under a list item. Fences of a language other than sh are skipped; one without shows what is printed, too."""
    fence = None
    prose = []
    for number, line in enumerate(text.splitlines(), 1):
        words = line.split()
        prose.append("")
        if line.lstrip().startswith("```"):
            fence = line.strip()[3:].strip() if fence is None else None
        elif fence is not None:
            if fence in ("", "sh") and words and words[0] in PROGRAMS:
                yield number, line.strip()
        elif line.startswith("    ") and words and not "".join(prose[-2:]).strip():  # After text it continues a list item.
            if words[0] not in PROGRAMS:
                raise Unknown(f"line {number}: no known command: {line.strip()}")
            yield number, line.strip()
        else:
            prose[-1] = line
    prose = "\n".join(prose)
    for span in SPAN.finditer(prose):
        words = span[1].split()
        if len(words) > 1 and words[0] in PROGRAMS:
            yield prose.count("\n", 0, span.start()) + 1, " ".join(words).replace(r"\|", "|")


def text_of(page):
    """Of a source, its texts: one a line, however they are wrapped."""
    with open(page, encoding="utf-8") as file:
        text = file.read()
    if not page.endswith(".cpp"):
        return text
    text = text.replace("{id}", "ID").replace("{driver}", "NAME")
    return "\n".join(re.findall(r'u"(.*?)"_s', re.sub(r'"\s*\n\s*u?"', "", text)))


def documented():
    """{command: where it stands first}"""
    found = {}
    for page in [*pages(), os.path.join(TOP, "clustd-core/control/alarm_table.cpp")]:
        for number, command in commands_in(text_of(page)):
            found.setdefault(command, f"{os.path.relpath(page, TOP)}:{number}")
    return found
