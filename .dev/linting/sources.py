"""The C++ sources of the build, with their compiler flags and the project's headers that they include."""

import dataclasses
import functools
import json
import os
import pathlib
import re
import shlex
import subprocess

from .changes import ROOT

BUILD = ROOT / "build" / "lint"


@functools.cache
def direct_includes(file: str, directories: tuple[str, ...]) -> list[str]:
    found = []
    for name in re.findall(r'^#include "(.+\.h)"', (ROOT / file).read_text(), re.M):
        candidates = [ROOT / directory / name for directory in (os.path.dirname(file), *directories)]
        found += [os.path.relpath(path, ROOT) for path in candidates if path.exists()][:1]
    return found


@dataclasses.dataclass(frozen=True)
class Source:
    path: str  # Relative to the checkout
    target: str
    flags: tuple[str, ...]

    @property
    def include_directories(self) -> tuple[str, ...]:
        return tuple(flag[2:] for flag in self.flags if flag.startswith("-I"))

    @functools.cached_property
    def text(self) -> str:
        return (ROOT / self.path).read_text()

    @functools.cached_property
    def files(self) -> list[str]:
        """The source and all of the project's headers that it includes, directly or not."""
        found = [self.path]
        for file in found:
            found += [header for header in direct_includes(file, self.include_directories) if header not in found]
        return found

    def generate_moc(self) -> None:
        """Writes the moc output that a test includes. The build would first compile all that the test links."""
        name = pathlib.Path(self.path).stem + ".moc"
        if f'#include "{name}"' in self.text:
            directory = next(path for path in self.include_directories if path.startswith(str(BUILD)))
            os.makedirs(directory, exist_ok=True)
            tools = subprocess.check_output(["qmake6", "-query", "QT_HOST_LIBEXECS"], text=True).strip()
            subprocess.run([f"{tools}/moc", self.path, "-o", f"{directory}/{name}"], cwd=ROOT, check=True)


def read_sources() -> dict[str, Source]:
    subprocess.run(["cmake", "--preset", "lint"], cwd=ROOT, check=True, stdout=subprocess.DEVNULL)
    sources: dict[str, Source] = {}
    for entry in json.loads((BUILD / "compile_commands.json").read_text()):
        path = os.path.relpath(entry["file"], ROOT)
        command, output = entry["command"].replace("-isystem ", "-isystem").split(" -o ")
        if not path.startswith("build/"):
            sources.setdefault(path, Source(path, output.split(".dir/")[0], tuple(flag for flag in shlex.split(command)[1:] if not flag.startswith("-O"))))
    return sources


def sources_covering(files: list[str]) -> list[Source]:
    """Returns the sources among `files`, and for each header a source that includes it."""
    known = read_sources()
    chosen = [known[file] for file in files if file in known]
    for file in files:
        if any(file in source.files for source in chosen):
            continue
        twin = known.get(file.removesuffix(".h") + ".cpp")
        candidates = ([twin] if twin else []) + list(known.values())
        if user := next((source for source in candidates if file in source.files), None):
            chosen.append(user)
        else:
            print(f"lint: no source of the lint preset includes {file}, so only its format is checked")
    return sorted(chosen, key=lambda source: (source.target, source.path))
