"""Builds the release files that the check `packages` leaves out, inspects them, and runs the Linux arm64 binary under QEMU.

usage: platforms.py WINNOW     (WINNOW must pass the same smoke test; needs qemu-aarch64)

The macOS binaries cannot run here. The workflows run them on macOS with smoke.sh.
"""

import hashlib
import os
import struct
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
VERSION = "0.0.1"
MACH_O_CPUS = {"amd64": 0x01000007, "arm64": 0x0100000C}
LC_LOAD_DYLIB, LC_CODE_SIGNATURE, LC_BUILD_VERSION = 0x0C, 0x1D, 0x32
OLDEST_MACOS = 12  # as docs/install.md says
CONTENTS = ["winnow", "README.md", "CHANGELOG.md", "LICENSE", "NOTICE", "man/winnow.1.gz", "completions/winnow.zsh", "deploy/systemd/winnow.service"]

failures: list[str] = []


def check(what: str, passed: bool, seen: object = "") -> None:
    print(f"ok     {what}" if passed else f"FAILED {what}: {seen}")
    if not passed:
        failures.append(what)


def package(folder: Path, *targets: str) -> None:
    subprocess.run([TREE / ".ci/package", folder, VERSION, *targets], check=True, stdout=subprocess.DEVNULL)


def unpack(built: Path, suffix: str, into: Path) -> Path:
    name = f"winnow_{VERSION}_{suffix}"
    with tarfile.open(built / f"{name}.tar.gz") as tar:
        tar.extractall(into, filter="data")
    return into / name


def load_commands(binary: bytes) -> list[tuple[int, bytes]]:
    """Returns the type and the body of each load command of a 64-bit Mach-O file."""
    commands, at = [], 32
    for _ in range(struct.unpack_from("<I", binary, 16)[0]):
        kind, size = struct.unpack_from("<II", binary, at)
        commands.append((kind, binary[at + 8:at + size]))
        at += size
    return commands


def check_macos(folder: Path, arch: str) -> None:
    missing = [name for name in CONTENTS if not (folder / name).is_file()]
    check(f"darwin/{arch}: the archive is complete", not missing and os.access(folder / "winnow", os.X_OK), missing)
    binary = (folder / "winnow").read_bytes()
    magic, cpu, _, file_type = struct.unpack_from("<IIII", binary)
    check(f"darwin/{arch}: a Mach-O executable of {len(binary) // 10**6} MB", (magic, cpu, file_type) == (0xFEEDFACF, MACH_O_CPUS[arch], 2), binary[:16])
    commands = load_commands(binary)
    libraries = [body[16:].rstrip(b"\0").decode() for kind, body in commands if kind == LC_LOAD_DYLIB]
    check(f"darwin/{arch}: only system libraries", bool(libraries) and all(name.startswith(("/usr/lib/", "/System/")) for name in libraries), libraries)
    oldest = [struct.unpack_from("<I", body, 4)[0] >> 16 for kind, body in commands if kind == LC_BUILD_VERSION]
    check(f"darwin/{arch}: requires macOS {OLDEST_MACOS}", oldest == [OLDEST_MACOS], oldest)
    # The disk cache recognizes a build by an ID that it looks for in the first 32 KiB.
    check(f"darwin/{arch}: the build ID is at the start", b'\xff Go build ID: "' in binary[:32 << 10])
    if arch == "arm64":
        check("darwin/arm64: has the signature that Apple silicon requires", LC_CODE_SIGNATURE in dict(commands))


def smoke(*command: str | Path) -> None:
    done = subprocess.run([TREE / ".ci/integration/smoke.sh", *command], check=False, capture_output=True, text=True)
    check(f"smoke.sh passes with {Path(command[0]).name}", done.returncode == 0, done.stdout + done.stderr)


def main() -> int:
    if len(sys.argv) != 2:
        print(__doc__)
        return 2
    with tempfile.TemporaryDirectory() as folder:
        work = Path(folder)
        built, again = work / "built", work / "again"
        package(built, "arm64", "darwin/amd64", "darwin/arm64", "manual")
        sums = (built / "SHA256SUMS").read_text().splitlines()
        files = [f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}" for file in built.glob("winnow*") if file.is_file()]
        check(f"SHA256SUMS lists all {len(files)} files", sorted(sums) == sorted(files), sums)
        package(again, "darwin/arm64", "manual")
        second = (again / "SHA256SUMS").read_text().splitlines()
        check("a second build has the same bytes", len(second) == 4 and set(second) <= set(sums), second)

        for arch in MACH_O_CPUS:
            check_macos(unpack(built, f"darwin_{arch}", work), arch)
        site = unpack(built, "manual", work)
        check("the site has pages and a search index", all((site / name).is_file() for name in ("index.html", "install.html", "search/search_index.json")))
        smoke(os.path.abspath(sys.argv[1]))
        smoke("qemu-aarch64", unpack(built, "linux_arm64", work) / "winnow")
    print(f"{len(failures)} failed")
    return int(bool(failures))


if __name__ == "__main__":
    sys.exit(main())
