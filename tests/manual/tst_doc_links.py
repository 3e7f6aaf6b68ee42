#!/usr/bin/env python3
"""Does each link between pages lead to a file, and to a heading that is there? Does each page that the programs name exist?"""

import pathlib
import re
import sys

TOP = pathlib.Path(__file__).resolve().parent.parent.parent


def anchors(page):
    """As GitHub makes them of headings."""
    text = re.sub(r"^```.*?^```", "", page.read_text(encoding="utf-8"), flags=re.M | re.S)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in re.findall(r"^#+ (.*)$", text, re.M)}


def installed_source(path):
    """Returns the source of a path below /usr/share/doc/clustd."""
    if path.startswith("examples/"):
        return TOP / "resources" / (path.removeprefix("examples/") if path.startswith(("examples/systemd", "examples/prometheus")) else path)
    return TOP / path if path in ("README.md", "CHANGELOG.md") else TOP / "docs" / path


def lost_references(source):
    """Yields the paths, pages and quoted headings of the manual that a file names in vain."""
    text = source.read_text(encoding="utf-8", errors="replace")
    if source.suffix == ".cpp":
        text = re.sub(r'"(?:_s)?\s*\n\s*u?"', "", text).replace('\\"', '"')
    for path in re.findall(r"/usr/share/doc/clustd/([\w/.-]*\w)", text):
        if not installed_source(path).exists() and not path.startswith("libraries"):  # The portable packages generate these.
            yield path
    if source.suffix == ".md":
        return
    for page, anchor in re.findall(r"\b((?:drivers/[a-z]+|[A-Z][A-Z0-9.-]+)\.md)(?:#([\w-]+))?", text):
        target = TOP / page if (TOP / page).exists() else TOP / "docs" / page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            yield f"{page}#{anchor}"
    for heading, page in re.findall(r"""['"]([A-Z][\w ]+)['"] in (?:/usr/share/doc/clustd/|\[)?([\w/-]+\.md)""", text):
        if (target := TOP / "docs" / page).exists() and heading.lower().replace(" ", "-") not in anchors(target):
            yield f"'{heading}' in {page}"


def main():
    pages = [*TOP.glob("*.md"), *TOP.glob("docs/**/*.md"), *TOP.glob("tests/**/README.md"), TOP / "bench/README.md"]
    lost = []
    for page in pages:
        for link in re.findall(r"\]\(([^)\s]+)\)", page.read_text(encoding="utf-8")):
            file, _, anchor = link.partition("#")
            target = page.parent / file if file else page
            if not link.startswith("http") and (not target.exists() or (anchor and anchor not in anchors(target))):
                lost.append(f"{page.relative_to(TOP)}: {link}")
    sources = [file for directory in ("clustd-*", "resources", "docs") for file in TOP.glob(f"{directory}/**/*")
        if file.is_file() and file.suffix not in (".png", ".pyc")]
    lost += [f"{source.relative_to(TOP)}: {reference}" for source in sources for reference in lost_references(source)]
    print("\n".join(lost) or f"{len(pages)} pages")
    return 1 if lost else 0


if __name__ == "__main__":
    sys.exit(main())
