"""Reads the steps of a tutorial from its page.

A ```sh block holds the commands of one step. The paragraph before it names the machines in bold, as in PLACES. A bold phrase of
ACTIONS is a step without a command. A ```text block holds the output of the step before it.
"""

import dataclasses
import os
import re

import documented

PAGES = ("docs/TUTORIAL-WEB.md", "docs/TUTORIAL-POSTGRESQL.md", "docs/TUTORIAL-SITES.md", "docs/TUTORIAL-COMPOSE.md")
WORDPRESS = "docs/TUTORIAL-WORDPRESS.md"  # tests/application follows this page.
HTTPS = "docs/HTTPS.md"  # tests/application follows this page after the web tutorial.
UPDATES = "docs/TUTORIAL-UPDATES.md"  # tests/package follows this page.
KUBERNETES = "docs/TUTORIAL-KUBERNETES.md"  # The same
MACHINES = ("cm-1", "cm-2", "cm-3")
PLACES = {"all three machines": MACHINES, "cm-1 and cm-2": MACHINES[:2], "cm-2 and cm-3": MACHINES[1:], "the client": ("client",), **{name: (name,) for name in MACHINES}}
POWER_OFF, POWER_ON, INTERRUPT = ACTIONS = ("Cut the power of cm-1", "Switch cm-1 on again", "Press Ctrl+C")
PART = re.compile(r"^```(\w*)\n(.*?)^```$|\*\*(.+?)\.?\*\*", re.M | re.S)


@dataclasses.dataclass
class Step:
    where: str  # The page and the line
    command: str  # Or one of ACTIONS
    machines: tuple = ()
    output: slice = None  # The position of the output in the page's text, if the page shows it


def read(page):
    """Returns the text of the page and its steps."""
    text = documented.text_of(os.path.join(documented.TOP, page))
    steps = []
    machines = None
    for part in PART.finditer(text):
        language, block, bold = part.groups()
        line = text.count("\n", 0, part.start()) + 1
        where = f"{page}:{line}"
        if bold in ACTIONS:
            steps.append(Step(where, bold))
        elif bold:
            machines = PLACES.get(bold, machines)
        elif language == "sh" and machines:
            steps.append(Step(where, block.strip(), machines))
            machines = None
        elif language == "text" and steps and not steps[-1].output:
            steps[-1].output = slice(*part.span(2))
        else:
            raise documented.Unknown(f"{where}: expected commands after the name of a machine in bold, or the output of a step")
    return text, steps


def commands():
    """Returns the commands of all tutorials."""
    return {line.strip() for page in (*PAGES, HTTPS, WORDPRESS, UPDATES, KUBERNETES) for step in read(page)[1] if step.machines for line in step.command.splitlines()}
