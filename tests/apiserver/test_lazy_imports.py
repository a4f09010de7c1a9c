"""The server imports its heavy libraries only on first use, which keeps its start short."""

import subprocess
import sys

import pytest

LAZY_MODULES = {"crdkit.cel.environment", "h11", "lightkube", "prometheus_client", "ruamel.yaml", "grpc"}


@pytest.mark.slow
@pytest.mark.parametrize("module", ["crdkit", "crdkit.apiserver.process"])
def test_import_loads_no_heavy_library(module):
    loaded = subprocess.check_output([sys.executable, "-c", f"import sys, {module}; print(*sys.modules)"], text=True)
    assert LAZY_MODULES.isdisjoint(loaded.split())


@pytest.mark.slow
def test_a_plain_server_loads_nothing_for_flags_that_it_lacks():
    code = "import sys, crdkit.testing; crdkit.testing.Server(tls=False).start().stop(); print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", code], text=True).split()
    optional = ("plugins.configuration", "node_restriction", "quota.limited", "endpoint_routing", "flag_table")
    assert not [name for name in loaded if name.endswith(optional)]


@pytest.mark.slow
def test_serve_loads_no_reader_of_manifests():
    code = "import sys, crdkit.cli.commands.serve; print(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", code], text=True).split()
    assert not [name for name in loaded if name.startswith(("yaml", "crdkit.checkers.manifests"))]
