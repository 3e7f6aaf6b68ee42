"""Fills in index.html. The page describes only the packages that the site has."""

import dataclasses
import html
import pathlib
import re
import shlex
import string
import urllib.parse
from collections.abc import Iterable

from . import packages
from .tools import run

CHECKSUMS, PUBLIC_KEY, REPO_FILE = "SHA256SUMS.asc", "clustd.asc", "clustd.repo"
KEYRING = f"/usr/share/keyrings/{PUBLIC_KEY}"


@dataclasses.dataclass(frozen=True)
class Owner:
    url: str  # The URL of the site, without a final slash.
    homepage: str  # This and the contact may be empty.
    contact: str


def link(target: str, text: str) -> str:
    return f'<a href="{html.escape(target)}">{html.escape(text)}</a>'


def bullet_list(items: Iterable[str]) -> str:
    return "<ul>\n" + "".join(f"<li>{item}</li>\n" for item in items) + "</ul>"


def instructions(name: str, title: str, architectures: Iterable[str], lines: list[str]) -> str:
    heading = html.escape(f"{title} ({', '.join(sorted(set(architectures)))})")
    commands = html.escape("\n".join(lines), quote=False)
    return f'<h3>{heading}</h3>\n<pre id="{html.escape(name)}">{commands}</pre>\n'


def download(url: str, name: str, target: str) -> str:
    return shlex.join(["curl", "-fsSL", f"{url}/{urllib.parse.quote(name)}", "-o", target])


def apt_instructions(repository: pathlib.Path, url: str) -> str:
    name = repository.name
    title = "Ubuntu and other systems with apt: portable package" if name == packages.PORTABLE else re.sub(r"(?=\d)", " ", name.capitalize(), count=1)
    source = shlex.quote(f"deb [signed-by={KEYRING}] {url.replace('%', '%25')}/apt {name}/")  # apt decodes this line once.
    return instructions(f"apt-{name}", title, (file.stem.rpartition("_")[2] for file in repository.glob("*.deb")), [
        download(url, PUBLIC_KEY, KEYRING),
        f"chmod 644 {KEYRING}",
        f"echo {source} | tee /etc/apt/sources.list.d/clustd.list",
        "apt update",
        "apt install clustd"])


def dnf_instructions(files: list[pathlib.Path], url: str) -> str:
    return instructions("dnf", "Systems with dnf: portable package", (file.stem.rpartition(".")[2] for file in files), [
        download(url, REPO_FILE, f"/etc/yum.repos.d/{REPO_FILE}"),
        "dnf install clustd"])


def archive_instructions(machine: str, versions: Iterable[str], url: str) -> str:
    newest = run("sort", "--version-sort", text="\n".join(versions)).splitlines()[-1]
    name = f"clustd-{newest}-{machine}"
    return instructions(f"archive-{machine}", "Other systems: portable archive, verified with GnuPG", [machine], [
        'cd "$(mktemp -d)"',
        *(download(url, file, file) for file in (PUBLIC_KEY, CHECKSUMS, f"{name}.tar.gz")),
        f"gpg --output clustd.gpg --dearmor {PUBLIC_KEY}",
        f"gpgv --keyring ./clustd.gpg --output SHA256SUMS {CHECKSUMS} &&",
        "  sha256sum --check --ignore-missing SHA256SUMS &&",
        f"  tar -xzf {shlex.quote(name)}.tar.gz && {shlex.quote(name)}/install"])


def all_instructions(files: list[pathlib.Path], url: str) -> str:
    repositories = {file.parent for file in files if file.suffix == ".deb"}
    sections = [apt_instructions(repository, url) for repository in sorted(repositories, reverse=True)]
    if rpms := [file for file in files if file.suffix == ".rpm"]:
        sections.append(dnf_instructions(rpms, url))
    archives = [archive for file in files if (archive := packages.archive_of(file))]
    for machine in sorted({archive["machine"] for archive in archives}, reverse=True):
        sections.append(archive_instructions(machine, (archive["version"] for archive in archives if archive["machine"] == machine), url))
    return "".join(sections)


def fill(template: str, **markup: str) -> str:
    return string.Template(pathlib.Path(__file__).with_name(template).read_text()).substitute(markup)


def source_offer(files: list[pathlib.Path], contact: str) -> str:
    sources = sorted({source for file in files for source in packages.bundled_sources(file)})
    if not sources:
        return ""
    links = (link("https://snapshot.debian.org/package/" + urllib.parse.quote(f"{name}/{version}/"), f"{name} {version}") for name, version in sources)
    return fill("libraries.html", sources=bullet_list(links), contact=html.escape(contact or "the operator of this site"))


def render(site: pathlib.Path, fingerprint: str, owner: Owner) -> str:
    files = packages.find(site, packages.PUBLISHED)
    return fill("index.html", homepage=f"<p>Home page: {link(owner.homepage, owner.homepage)}</p>" if owner.homepage else "",
                key=link(PUBLIC_KEY, fingerprint), checksums=link(CHECKSUMS, CHECKSUMS), instructions=all_instructions(files, owner.url),
                libraries=source_offer(files, owner.contact),
                files=bullet_list(link(urllib.parse.quote(str(file.relative_to(site))), file.name) for file in files))
