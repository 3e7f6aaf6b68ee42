#!/usr/bin/env python3
"""Does each link between pages lead to a file, and to a heading that is there?"""

import pathlib
import re
import sys

TOP = pathlib.Path(__file__).resolve().parent.parent.parent


def anchors(page):
    """As GitHub makes them of headings."""
    text = re.sub(r"^```.*?^```", "", page.read_text(encoding="utf-8"), flags=re.M | re.S)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in re.findall(r"^#+ (.*)$", text, re.M)}


def main():
    pages = [*TOP.glob("*.md"), *TOP.glob("docs/**/*.md"), *TOP.glob("tests/**/README.md"), TOP / "bench/README.md"]
    lost = []
    for page in pages:
        for link in re.findall(r"\]\(([^)\s]+)\)", page.read_text(encoding="utf-8")):
            file, _, anchor = link.partition("#")
            target = page.parent / file if file else page
            if not link.startswith("http") and (not target.exists() or (anchor and anchor not in anchors(target))):
                lost.append(f"{page.relative_to(TOP)}: {link}")
    print("\n".join(lost) or f"{len(pages)} pages")
    return 1 if lost else 0


if __name__ == "__main__":
    sys.exit(main())
