import sys
from pathlib import Path

# Finds the library in a checkout. Delete this once you have installed it.
sys.path.append(str(Path(__file__).resolve().parents[2] / "clients/python"))
