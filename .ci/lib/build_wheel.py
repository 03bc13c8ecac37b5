"""Packs cmd/python and a binary into a wheel, and prints its name. The same input gives the same bytes.

usage: build_wheel.py BINARY VERSION OS/ARCH FOLDER
"""

import base64
import hashlib
import re
import stat
import sys
import zipfile
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
SOURCE = TREE / "cmd/python"
# The binary is static; these are the systems for which ADBC's driver has wheels.
PLATFORMS = {
    "linux/amd64": "manylinux_2_17_x86_64",
    "linux/arm64": "manylinux_2_17_aarch64",
    "darwin/amd64": "macosx_12_0_x86_64",
    "darwin/arm64": "macosx_12_0_arm64",
}


def python_version(version: str) -> str:
    """Turns a version before a release, such as 0.2.0~abc or 0.2.0-rc.1, into one that pip accepts."""
    release, *rest = re.split(r"[~+-]", version.lower())
    local = [str(int(part)) if part.isdigit() else part for part in rest]
    return f"{release}.dev0+{'.'.join(local)}" if rest else release


def record_line(name: str, data: bytes) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
    return f"{name},sha256={digest},{len(data)}\n"


def build(binary: Path, version: str, platform: str, folder: Path) -> Path:
    name, tag = f"winnowdb-{version}", f"py3-none-{platform}"
    info = f"{name}.dist-info"
    programs = {"winnowdb/winnow": binary, f"{name}.data/scripts/winnow": SOURCE / "winnow"}
    sources = {f"winnowdb/{path.name}": path for path in sorted((SOURCE / "winnowdb").iterdir()) if path.is_file()}
    licenses = {f"{info}/licenses/{file}": TREE / file for file in ("LICENSE", "NOTICE")}
    files = {member: path.read_bytes() for member, path in (sources | programs | licenses).items()}
    files[f"{info}/METADATA"] = (SOURCE / "METADATA").read_text().replace("@VERSION@", version).encode()
    files[f"{info}/WHEEL"] = f"Wheel-Version: 1.0\nGenerator: winnow\nRoot-Is-Purelib: false\nTag: {tag}\n".encode()
    record = "".join(record_line(member, data) for member, data in files.items())
    files[f"{info}/RECORD"] = f"{record}{info}/RECORD,,\n".encode()

    wheel = folder / f"{name}-{tag}.whl"
    with zipfile.ZipFile(wheel, "w") as archive:
        for member, data in files.items():
            entry = zipfile.ZipInfo(member)
            entry.external_attr = (stat.S_IFREG | (0o755 if member in programs else 0o644)) << 16
            archive.writestr(entry, data, zipfile.ZIP_DEFLATED)
    return wheel


def main() -> None:
    if len(sys.argv) != 5:
        sys.exit(__doc__)
    binary, version, target, folder = sys.argv[1:]
    if target in PLATFORMS:
        print(build(Path(binary), python_version(version), PLATFORMS[target], Path(folder)).name)
    else:
        print(f"{target} gets no wheel, because ADBC's driver has none", file=sys.stderr)


if __name__ == "__main__":
    main()
