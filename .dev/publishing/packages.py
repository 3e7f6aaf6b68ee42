"""Finds the built packages, and decides where each belongs on the site."""

import hashlib
import pathlib
import re

from .tools import Error, run

PORTABLE = "portable"  # The apt repository of the portable .deb. The others are named after a system, such as debian13.
BUILT = ("*clustd*.deb", "portable/clustd*.deb", "clustd*.rpm", "clustd-*.tar.gz")
PUBLISHED = ("apt/*/*.deb", "rpm/*.rpm", "clustd-*.tar.gz")


def find(directory: pathlib.Path, patterns: tuple[str, ...]) -> list[pathlib.Path]:
    return sorted(file for pattern in patterns for file in directory.glob(pattern))


def built_directories(build: pathlib.Path) -> list[pathlib.Path]:
    """The builds in a clean root come first, so that they take precedence."""
    found = [directory for directory in (*sorted(build.glob("package-*")), build / "package") if find(directory, BUILT)]
    if not found:
        raise Error(f"there are no packages in {build}/package*; run './dev package --portable' first, or pass --packages")
    return found


def query_deb(file: pathlib.Path, fields: str) -> str:
    return run("dpkg-deb", f"--showformat={fields}", "--show", file)


def query_rpm(file: pathlib.Path, fields: str) -> str:
    return run("rpm", "--query", "--nosignature", "--nomanifest", "--queryformat", fields, "--package", file.name, cwd=file.parent)


def checksum(file: pathlib.Path) -> str:
    return hashlib.sha256(file.read_bytes()).hexdigest()


def content_digest(file: pathlib.Path) -> str:
    """Signing changes an .rpm, but not its header, which includes the digest of its files."""
    return query_rpm(file, "%{SHA256HEADER}") if file.suffix == ".rpm" else checksum(file)


def apt_repository(file: pathlib.Path) -> str:
    if " ./usr/libexec/clustd/clustd\n" in run("dpkg-deb", "--contents", file):
        return PORTABLE
    if systems := re.findall(r"\+([a-z]+\d[\d.]*)", query_deb(file, "${Version}")):
        return str(systems[-1])
    raise Error("its version does not name the system that it was built for, as +debian13 does")


def site_path(file: pathlib.Path) -> str:
    """Returns the path that the package's name, version and architecture give it. Reads the whole file, to notice a truncated one."""
    if file.suffix == ".deb":
        return f"apt/{apt_repository(file)}/" + query_deb(file, "${Package}_${Version}_${Architecture}.deb")
    if file.suffix == ".rpm":
        run("rpm", "--checksig", "--nosignature", file.name, cwd=file.parent)
        return query_rpm(file, "rpm/%{NAME}-%{VERSION}-%{RELEASE}.%{ARCH}.rpm")
    run("gzip", "--test", file.resolve())
    return file.name


def collect(directories: list[pathlib.Path]) -> dict[str, pathlib.Path]:
    """Returns the packages by their path on the site. If several directories have the same version, the first one counts."""
    found: dict[str, pathlib.Path] = {}
    for directory in directories:
        if not (files := find(directory.resolve(), BUILT)):
            raise Error(f"there are no packages in {directory}; name a directory that './dev package' has written")
        for file in files:
            try:
                first = found.setdefault(site_path(file), file)
            except Error as error:
                raise Error(f"{file}: {error}\nBuild it again with './dev package', without --from.") from None
            if first != file:
                print(f"skipped {file}, because {first} has the same version")
    return found


def bundled_sources(file: pathlib.Path) -> list[tuple[str, str]]:
    """Returns the name and version of the Debian source package of each library in this package."""
    if file.suffix == ".deb":
        return re.findall(r"([^ ,]+) \(= (\S+)\)", query_deb(file, "${Built-Using}"))
    if file.suffix == ".rpm":
        return re.findall(r"bundled\((\S+)\) = (\S+)", query_rpm(file, "[%{PROVIDENEVRS}\n]"))
    return re.findall(r"(\S+) (\S+)", run("tar", "-xzOf", file, "--wildcards", "*/root/usr/share/doc/clustd/libraries/versions")) if archive_of(file) else []


def archive_of(file: pathlib.Path) -> re.Match[str] | None:
    """Splits the name of a portable archive into `version` and `machine`. The source archive does not match."""
    return re.fullmatch(r"clustd-(?P<version>.+)-(?P<machine>[a-z]\w+)\.tar\.gz", file.name)
