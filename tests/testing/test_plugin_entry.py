import subprocess
import sys

import pytest

PROGRAM = """
import sys, pytest

class AsksAllOthers:
    seen = []
    def find_spec(self, name, path, target=None):
        self.seen.append(name)
        others = [finder for finder in sys.meta_path if finder is not self and hasattr(finder, "find_spec")]
        return next(filter(None, (finder.find_spec(name, path, target) for finder in others)), None)

class Outdated:
    pass

sys.meta_path[:0] = [Outdated(), AsksAllOthers()]
status = pytest.main(["-q", "-p", "no:cacheprovider"])
assert "crdkit.testing.plugin.fixtures" in AsksAllOthers.seen
sys.exit(status)
"""


@pytest.mark.slow
def test_the_plugin_loads_beside_a_finder_that_asks_all_others_as_coverage_tools_do(tmp_path):
    (tmp_path / "test_nothing.py").write_text("def test_nothing(): pass\n")
    result = subprocess.run([sys.executable, "-c", PROGRAM], cwd=tmp_path, capture_output=True, text=True, check=False)
    assert (result.returncode, "1 passed" in result.stdout) == (0, True), result.stdout + result.stderr
