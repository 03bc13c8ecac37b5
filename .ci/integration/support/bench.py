"""The modules of .ci/bench, whose data and queries some integration tests use."""

import importlib
import sys
from pathlib import Path

FOLDER = Path(__file__).resolve().parents[2] / "bench"
sys.path.append(str(FOLDER))
small = importlib.import_module("small")
tpc_check = importlib.import_module("tpc_check")
