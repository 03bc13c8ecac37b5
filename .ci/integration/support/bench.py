"""The modules of .ci/bench, whose data and queries some integration tests use."""

import importlib
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "bench"))
small = importlib.import_module("small")
workload = importlib.import_module("workload")
