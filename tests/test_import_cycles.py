"""The import contracts order the packages; this test also rules out cycles between the modules inside one."""

from graphlib import TopologicalSorter

import grimp


def test_modules_have_no_import_cycles():
    graph = grimp.build_graph("crdkit", cache_dir=None)  # includes deferred and TYPE_CHECKING imports
    imports = {module: graph.find_modules_directly_imported_by(module) for module in graph.modules}
    assert set(TopologicalSorter(imports).static_order()) == graph.modules  # CycleError names the cycle
