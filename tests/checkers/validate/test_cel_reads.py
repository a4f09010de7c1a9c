"""Finding the fields that a CEL expression reads."""

import pytest

from crdkit.checkers.validate.unknown_values import cel_reads

PATHS: dict[str, tuple[str | int, ...]] = {
    "host": ("host",),
    "dashed": ("x-y",),
    "name": ("env", 0, "name"),
    "value": ("env", 0, "value"),
    "label": ("labels", "app"),
    "namespace": ("metadata", "namespace"),
}
VARIABLES = (("env", "object.env"), ("names", "variables.env.map(e, e.name)"), ("unused", "object.host == ''"))


def read_fields(expression: str, *, is_present: bool = True) -> str:
    reads = cel_reads.find((expression,), VARIABLES)
    return " ".join(name for name, path in PATHS.items() if reads.includes(path, is_present=is_present))


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        ("self.other == 'self.host' // self.host", ""),
        ("self.other.host == params.host", ""),
        ("self.x__dash__y == oldSelf.host", "host dashed"),
        ("self == oldSelf", "host dashed name value label namespace"),
        ("self.env == []", "name value"),
        ("self.env.isSorted()", "name value"),
        ("self.env.sortBy(e, e.name)[0].name == ''", "name value"),
        ("{'a': self.env}.size() == 1", "name value"),
        ("size(self.env) > self.host.size()", "host"),
        ("has(self.host) && self.?labels.app.hasValue()", ""),
        ("self.env.all(self, self.name != '')", "name"),
        ("self.env[0].value == ''", "value"),
        ("self.env.filter(e, has(e.value)).exists(e, e.name == '')", "name"),
        ("(self.env + self.?other.orValue([])).all(e, e.value == '')", "value"),
        ("(self.host == '' ? self.env : []).all(i, e, e.name == '')", "host name"),
        ("self.?env.optMap(l, l[0].name).orValue('') == ''", "name"),
        ("(self.host + 'a').size() > 1", "host"),
        ("self.labels['app'] == ''", "label"),
        ("self.labels[?'tier'].orValue('') == ''", ""),
        ("self.labels[self.host] == ''", "host label"),
        ("self.labels.all(k, k != '') && 'app' in self.labels", ""),
        ("self.labels.all(k, v, v != '')", "label"),
        ("self.host in self.env.map(e, e.name)", "host name"),
        ("variables.names.all(n, n != '')", "name"),
        ("request.namespace == ''", "namespace"),
        ("has(namespaceObject.metadata.labels)", "namespace"),
    ],
)
def test_fields_that_are_read(expression: str, expected: str) -> None:
    assert read_fields(expression) == expected


def test_presence_matters_for_an_absent_field() -> None:
    assert read_fields("has(self.host) && size(self.labels) > size(self.env)", is_present=False) == "host label"


def test_variables_that_multiply_references_are_read_as_a_whole() -> None:
    doubling = [(f"v{number + 1}", f"variables.v{number}.a + variables.v{number}.b") for number in range(40)]
    reads = cel_reads.find(("variables.v40 == 1",), (("v0", "object"), *doubling))
    assert reads.includes(("a",) * 40, is_present=True)
    assert not reads.includes(("c",), is_present=True)
