"""Signs with the owner's key. Only gpg-agent sees the secret key and its passphrase."""

import os
import pathlib
import re
import shutil
import subprocess

from .tools import Error, run

GPG = ("gpg", "--batch", "--yes")


class Key:
    def __init__(self, name: str):
        """Finds the key and signs once, so that gpg-agent asks for a passphrase before anything is written."""
        if os.isatty(0):
            os.environ.setdefault("GPG_TTY", os.ttyname(0))
        remedy = "pass one of the fingerprints that 'gpg --list-secret-keys' shows"
        try:
            listing = run(*GPG, "--with-colons", "--list-secret-keys", "--", name)
        except Error as error:
            raise Error(f"--key: there is no secret key {name!r}; {remedy}\n{error}") from None
        found = re.findall(r"^sec:.*\nfpr:+(\w+):", listing, re.M)
        if len(found) != 1:
            raise Error(f"--key: {name!r} matches {len(found)} secret keys; {remedy}")
        self.fingerprint: str = found[0]
        try:
            self.sign("--clearsign", "")
        except Error as error:
            raise Error(f"--key: {name!r} cannot sign. If it has a passphrase, run this on a terminal, or unlock it in gpg-agent first. "
                        f"If it has expired, extend it.\n{error}") from None

    def export(self) -> str:
        return run(*GPG, "--armor", "--export-options", "export-minimal", "--export", self.fingerprint)

    def sign(self, mode: str, text: str) -> str:
        """`mode` is --clearsign or --detach-sign."""
        return run(*GPG, "--local-user", self.fingerprint, "--digest-algo", "SHA512", "--armor", mode, text=text)

    def sign_rpm(self, file: pathlib.Path) -> None:
        # rpmsign expands macros in the path, so it gets only the file's name.
        run("rpmsign", "--define", f"_gpg_name {self.fingerprint}", "--define", f"__gpg {shutil.which('gpg')}", "--define", "_gpg_digest_algo sha512",
            "--addsign", file.name, cwd=file.parent)

    def verified_text(self, file: pathlib.Path) -> str | None:
        """Returns the text of a clear-signed file, or None unless this key has signed it. A subkey that has expired since then counts."""
        done = subprocess.run([*GPG, "--no-auto-key-retrieve", "--status-fd", "2", "--output", "-", "--verify", str(file)],
                              capture_output=True, encoding="utf-8", errors="replace", check=False)
        is_signed = re.search(rf"^\[GNUPG:\] VALIDSIG .* {self.fingerprint}$", done.stderr, re.M)
        return done.stdout if is_signed and not re.search(r"^\[GNUPG:\] (BADSIG|ERRSIG|ERROR) ", done.stderr, re.M) else None
