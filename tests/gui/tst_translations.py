#!/usr/bin/env python3
"""Checks that every text of the monitor, including the diagnosis, is translated with its placeholders and commands."""
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from xml.etree import ElementTree

ROOT = pathlib.Path(__file__).resolve().parents[2]
UPDATE = "-silent -locations none -no-obsolete -I clustd-core -I clustd-monitor -I clustd-monitor/views clustd-monitor clustd-core/control -ts"


def literals(text):
    return set(re.findall(r"%\d|(?<=['„“])(?:clustd|systemctl|journalctl|man) [^'“”]*", text))


def find_faults(lupdate):
    with tempfile.TemporaryDirectory() as folder:
        for language in ("de", "zh"):
            copy = shutil.copy(ROOT / f"resources/translations/clustd-monitor_{language}.ts", folder)
            subprocess.run([lupdate, *UPDATE.split(), copy], cwd=ROOT, check=True)
            for message in ElementTree.parse(copy).iter("message"):
                source, translation = message.findtext("source"), message.find("translation")
                if translation.get("type") or literals(source) != literals("".join(translation.itertext())):
                    yield f"{language}: {source}"


if __name__ == "__main__":
    if faults := list(find_faults(sys.argv[1])):
        sys.exit("\n".join([*faults, f"Translate these texts after running: lupdate {UPDATE} resources/translations/*.ts"]))
