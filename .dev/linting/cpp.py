"""Runs g++, clang, clang-tidy and clazy over C++ sources.

These tools spend most of their time in the headers of Qt and the standard library. They therefore read
many sources as one *unit*. Only the check for missing includes compiles each source by itself."""

import collections
import concurrent.futures
import functools
import hashlib
import os
import pathlib
import re
import shutil
import subprocess

from .changes import ROOT, Lines
from .sources import BUILD, Source, sources_covering

UNIT_SOURCES_MAX = 80
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "clustd-lint"
# Clang must read the C++ library of the g++ that builds the project, not the newest one of the distribution.
GCC_LIBRARY = "--gcc-install-dir=" + os.path.dirname(subprocess.check_output(["g++", "-print-libgcc-file-name"], text=True))
CLANG = ["clang++-22", GCC_LIBRARY]
CLANG_FLAGS = ["-Wno-unknown-warning-option", "-Wno-error"]
CLANG_TIDY = ["clang-tidy-22", f"--extra-arg={GCC_LIBRARY}", "--quiet", "--header-filter=.*", "--warnings-as-errors=-*"]
DIAGNOSTIC = re.compile(r"^(\S.*?):(\d+):\d+: (warning: .*)$", re.M)


def run(*command: str) -> tuple[int, str]:
    done = subprocess.run(command, cwd=ROOT, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return done.returncode, done.stdout


@functools.cache
def clazy_version() -> str:
    """Returns an empty text for the clazy of Debian 12, which cannot parse C++23."""
    version = run("clazy-standalone", "--version")[1] if shutil.which("clazy-standalone") else ""
    return "" if "clazy version 1.11" in version else version


def group_into_units(sources: list[Source]) -> list[list[Source]]:
    """Groups the sources of one part of the tree, unless their macros differ or they define main()."""
    groups = collections.defaultdict(list)
    for source in sources:
        part = re.findall(r"^(?:tests/[^/]+|clustd-core/drivers|[^/]+)", source.path)[0]
        is_program = re.search(r'^(int main\(|extern "C")', source.text, re.M)
        groups[source.path if is_program else part, any("MUTA" in flag for flag in source.flags)].append(source)
    return sorted(groups.values(), key=len, reverse=True)


def halve(unit: list[Source]) -> list[list[Source]]:
    """Splits a unit between two targets if it can, because the names within a target are unique."""
    borders = [index for index in range(1, len(unit)) if unit[index].target != unit[index - 1].target]
    middle = min(borders, key=lambda index: abs(2 * index - len(unit)), default=len(unit) // 2)
    return [unit[:middle], unit[middle:]]


def precompiled_header_for(source: Source) -> str | None:
    if "-DQT_CORE_LIB" not in source.flags:
        return None
    uses_drivers = {"clustd-core/drivers/contract/driver.h", "clustd-core/drivers/contract/driver_type.h"} & set(source.files)
    return "drivers" if uses_drivers else "util"


def precompile(layer: str, source: Source) -> None:
    flags = [flag for flag in source.flags if not flag.startswith("-D") or flag.startswith(("-DQT_NO_", "-DQT_DISABLE_", "-DQT_WARN_"))]
    subprocess.run([*CLANG, *flags, "-fPIC", "-w", f"-I{ROOT}/clustd-core", "-fpch-instantiate-templates", "-xc++-header",
                    f"{ROOT}/clustd-core/{layer}/precompiled.h", "-o", f"{BUILD}/{layer}.pch"], check=True)


class CppLinter:
    def __init__(self, lines: dict[str, Lines]) -> None:
        self.lines = lines
        self.findings: set[str] = set()
        self.failed_files: set[str] = set()
        settings = [ROOT / ".clang-tidy", ROOT / ".clazy", pathlib.Path(__file__)]
        self.setup = [path.read_text() for path in settings] + [run(tool, "--version")[1] for tool in ("g++", CLANG_TIDY[0], "qmake6")] + [clazy_version()]

    def cache_entry(self, source: Source) -> pathlib.Path:
        """Returns the file whose existence says that the source has passed with the same headers, flags and tools."""
        inputs = [self.setup, source.flags, [(file, self.lines.get(file), (ROOT / file).read_text()) for file in source.files]]
        return CACHE / hashlib.sha256(repr(inputs).replace(str(ROOT), "").encode()).hexdigest()

    def report(self, files: list[str], text: str) -> None:
        self.failed_files.update(files)
        if text not in self.findings:
            self.findings.add(text)
            print(text, flush=True)

    def check(self, sources: list[Source], *command: str) -> None:
        """Runs a tool, and reports its failure or its warnings about the lines to lint."""
        code, output = run(*command)
        if code != 0:
            self.report([source.path for source in sources], f"{output}{command[0]} failed with exit code {code}")
            return
        for path, number, text in DIAGNOSTIC.findall(output):
            file = os.path.relpath(ROOT / path, ROOT)
            if any(first <= int(number) <= last for first, last in self.lines.get(file, [])):
                self.report([file], f"{file}:{number}: {text}")

    def check_alone(self, source: Source) -> None:
        layer = precompiled_header_for(source)
        header = ["-fPIC", "-include-pch", f"{BUILD}/{layer}.pch"] if layer else []
        self.check([source], *CLANG, *source.flags, *CLANG_FLAGS, *header, "-fsyntax-only", source.path)
        # This check ignores included files, so it sees nothing in a unit.
        if re.search(r"^using \w+::", source.text, re.M):
            self.check([source], *CLANG_TIDY, "--checks=-*,misc-unused-using-decls", source.path, "--", *source.flags, *header, "-w")

    def check_unit(self, unit: list[Source]) -> list[list[Source]]:
        """Returns the halves of the unit if it cannot be checked as one, for example because two sources define the same name."""
        if len(unit) > UNIT_SOURCES_MAX:
            return halve(unit)
        flags = [*dict.fromkeys(flag for source in unit for flag in source.flags), "-fPIC"]
        files = [source.path for source in unit]
        if len(unit) > 1 and "-DQT_TESTLIB_LIB" in flags:
            files.insert(0, "tests/support/test_program.h")
        path = BUILD / ("unit-" + unit[0].path.replace("/", "-"))
        path.write_text("".join(f'#include "{ROOT / file}" // NOLINT\n' for file in files))
        # Each macro keeps one value, although targets may differ in it.
        flags = list({flag.split("=")[0] if flag.startswith("-D") else index: flag for index, flag in enumerate(flags)}.values())
        code, output = run("g++", *flags, "-Wno-subobject-linkage", "-fmax-errors=1", "-fsyntax-only", str(path))
        if code != 0 and len(unit) > 1:
            return halve(unit)
        if code != 0:
            self.report(files, output)
            return []
        self.check(unit, *CLANG_TIDY, "--checks=-misc-unused-using-decls", str(path), "--", *flags, "-w")
        if "-DQT_CORE_LIB" in flags and clazy_version():
            checks = (ROOT / ".clazy").read_text().strip()
            self.check(unit, "clazy-standalone", f"--checks={checks}", str(path), "--", *(flag for flag in flags if not flag.startswith("-W")))
        return []

    def lint(self) -> bool:
        """Returns whether nothing was found."""
        entries = {source: self.cache_entry(source) for source in sources_covering(list(self.lines))}
        sources = [source for source, entry in entries.items() if not entry.exists()]
        print(f"lint: checking {len(sources)} sources; {len(entries) - len(sources)} more have already passed in their present form", flush=True)
        layers = {layer: source for source in reversed(sources) if (layer := precompiled_header_for(source))}
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as workers:
            list(workers.map(Source.generate_moc, sources))
            list(workers.map(precompile, layers.keys(), layers.values()))
            checks_alone = workers.map(self.check_alone, sources)
            running = {workers.submit(self.check_unit, unit) for unit in group_into_units(sources)}
            while running:
                done, running = concurrent.futures.wait(running, return_when=concurrent.futures.FIRST_COMPLETED)
                running |= {workers.submit(self.check_unit, half) for task in done for half in task.result()}
            list(checks_alone)
        CACHE.mkdir(parents=True, exist_ok=True)
        for source in sources:
            if self.failed_files.isdisjoint(source.files):
                entries[source].touch()
        return not self.findings
