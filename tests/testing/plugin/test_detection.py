"""Which suites are protected before pytest imports their files."""

from pathlib import Path

import pytest

from crdkit.testing.plugin import detection

USES = "def test_it(apiserver): pass"
OWN = "@pytest.fixture\ndef apiserver(): pass\n"


class Detector:
    """Asks when the plugin would, and ends pytest."""

    @pytest.hookimpl(tryfirst=True)
    def pytest_load_initial_conftests(self, early_config):
        self.result = detection.Detector(early_config).finds_in_arguments()
        raise pytest.UsageError


@pytest.mark.parametrize(
    ("files", "arguments", "expected"),
    [
        ({"a/b/test_a.py": USES}, "", True),
        ({"test_a.py": USES}, "--image op:dev", True),
        ({"pytest.ini": "[pytest]\nusefixtures = apiserver"}, "", True),
        ({"check.py": USES}, "check.py::test_it", True),
        ({"conftest.py": "@fixture\ndef a(apiserver_session): pass", "a/test_a.py": ""}, "a/test_a.py", True),
        ({"a_test.py": "pytestmark = pytest.mark.usefixtures('apiserver')"}, "", True),
        ({"test_a.py": "def test_it(request): request.getfixturevalue('apiserver')"}, "", True),
        ({"conftest.py": "@pytest.fixture\ndef apiserver(apiserver): pass"}, "", True),
        ({"test_a.py": "def apiserver(", "test_b.py": USES}, "", True),
        ({"test_a.py": "# kube-apiserver\napiserver = 'apiserver'\ndef connect(apiserver): pass"}, "", False),
        ({"conftest.py": OWN, "a/test_a.py": USES}, "", False),
        ({"unit/test_a.py": USES, "e2e/test_b.py": ""}, "e2e", False),
        ({"unit/test_a.py": USES}, "--ignore unit", False),
        ({"unit/test_a.py": USES, "e2e/test_b.py": "", "pytest.ini": "[pytest]\ntestpaths = e2e"}, "", False),
        ({"a.py": USES, "build/test_a.py": USES, "env/test_a.py": USES, "env/pyvenv.cfg": ""}, "", False),
    ],
)
def test_names_fixture(files, arguments, expected, tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    for name, content in {"pytest.ini": "", **files}.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(content)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    pytest.main(["-p", "no:capture", "-p", "no:warnings", *arguments.split()], [detector := Detector()])
    assert detector.result is expected
