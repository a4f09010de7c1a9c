"""Looking up the CRDs that the input lacks, in files, renderers' output and catalogs."""

import json
import os
from pathlib import Path
from typing import Any

import pytest

from crdkit.apimachinery.meta.version import DEFAULT, V1_34, KubeVersion
from crdkit.checkers.manifests.find import sources
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import NoInput
from crdkit.checkers.manifests.parse.identity import GroupKind
from crdkit.checkers.manifests.render import cache
from crdkit.checkers.validate.crd_sources import crd_cache
from crdkit.checkers.validate.crd_sources.library import CRDLibrary
from crdkit.checkers.validate.settings import Settings
from crdkit.checkers.validate.validator import validate
from tests.support.checkers.crontabs import crontab, make_crd, schema, version
from tests.support.checkers.manifests import placed
from tests.support.checkers.repository import commit, needs_links, stream, write
from tests.support.programs import needs_kustomize

CRONTAB = GroupKind("example.com", "CronTab")
V1, V2, INVALID = make_crd(), make_crd(version("v2")), make_crd(scope="?")
SIBLING = make_crd(names={"kind": "Other", "plural": "others"}) | {"metadata": {"name": "others.example.com"}}
PADDING = " " * 3000


def find(*locations: str, kind: GroupKind = CRONTAB, versions: str = "v1", **options: Any) -> list[tuple[str, bool]]:
    found = CRDLibrary(locations, ReadOptions(**options)).find_all({kind: versions.split()}, DEFAULT)
    return [(item.file, from_catalog) for item, from_catalog in found]


def problems(value: dict[str, Any], *locations: str, fail_on_unchecked: bool = False) -> list[str]:
    report = validate(placed("a.yaml", value), Settings(), library=CRDLibrary(locations))
    if fail_on_unchecked:
        report.findings += report.unchecked_errors()
    return [f"{it.severity}: {it.field or it.message}" for it in report.findings] + [*report.skipped, *report.hints]


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({"a/crontab": V1, "b/crontab": V1}, [("a/crontab", True)]),
        ({"a/crontab": V2, "b/crontab": V1}, [("b/crontab", True)]),
        ({"a/crontab": INVALID, "b/crontab": V1}, [("b/crontab", True)]),
        ({"a/crontab": V2, "b/crontab": INVALID}, [("a/crontab", True)]),
        ({"a/crontab": SIBLING}, [("c/crd.yaml", False)]),
        ({"a/crontab": V2, "b/crontab": V2, "c/crd.yaml": V2}, [("c/crd.yaml", False)]),
    ],
)
def test_first_place_with_a_usable_crd_is_taken(files: dict[str, object], expected: list[tuple[str, bool]]) -> None:
    write({"a/x": "", "b/x": "", "c/crd.yaml": SIBLING} | files)
    assert find("a/{kind}", "b/{kind}", "c") == expected


def test_files_are_not_passed_over_for_a_catalog() -> None:
    write({"a/crontab": V1, "crd.yaml": stream(SIBLING, V2)})
    assert find("crd.yaml", "a/{kind}") == [("crd.yaml", False)]


def test_syntax_errors_are_reported_only_for_the_groups_in_use() -> None:
    broken = "kind: CustomResourceDefinition\ngroup: {}\n[".format
    write({"crds/a.yaml": f"{broken('example.com')}\n---\n{broken('example.com')}", "crds/b.yaml": broken("other.com")})
    assert find("crds") == [("crds/a.yaml", False)] * 2


@pytest.mark.slow
def test_crds_come_from_a_revision() -> None:
    write({"crds/a.yaml": stream(V1, crontab())})
    commit()
    write({"crds/a.yaml": ""})
    assert find("old:crds") == [("old:crds/a.yaml", False)]


@needs_kustomize
@pytest.mark.parametrize(("render", "expected"), [(True, []), (False, ["error: spec.replicas"])])
def test_rendered_crd_comes_before_its_file(expected: list[str], *, render: bool) -> None:
    path = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/replicas/minimum"
    patch = {"target": {"name": ".*"}, "patch": f"- {{op: remove, path: {path}}}"}
    write({"crds/a.yaml": V1, "crds/kustomization.yaml": {"resources": ["a.yaml"], "patches": [patch]}})
    library = CRDLibrary(["crds"], ReadOptions(render=render, exclude=("a.yaml",)))
    report = validate(placed("a.yaml", crontab(replicas=0)), Settings(), library=library)
    assert [f"{it.severity}: {it.field}" for it in report.findings] == expected


def test_only_crds_outside_catalogs_count_as_installed() -> None:
    write({"a/crontab": V1, "crd.yaml": make_crd(version("v2"), version("v3", served=False, storage=False))})
    library = CRDLibrary(["a/{kind}", "crd.yaml"])
    assert (list(library.apis({"example.com"})), list(library.apis({"b.com"}))) == (["example.com/v2/CronTab"], [])


@pytest.mark.parametrize(
    "template",
    [
        "c/{group}/{kind}_{version}",
        "c/{{.Group}}/{{ .ResourceKind }}_{{.ResourceAPIVersion}}",
        "c/{{.GroupPrefix}}.com/{{.Kind}}_{{.Version}}",
        "~/c/{group}/{kind}_v1",
        "c/{kind}{{.KindSuffix}}",
    ],
)
def test_placeholders(template: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(Path.cwd()))
    write({"c/example.com/crontab_v1": V1, "c/crontab-example-v1": V1})
    assert len(find(template)) == 1


@pytest.mark.parametrize(
    ("kind", "versions"), [(("..", "a"), "v1"), (("a..b", "a"), "v1"), (("a.b", "x/a"), "v1"), (("a.b", "a"), "../v1")]
)
def test_manifest_cannot_choose_the_path(kind: tuple[str, str], versions: str) -> None:
    write(dict.fromkeys(("a/v1", "c/a..b/a/v1", "c/a.b/x/a/v1", "c/a.b/a/x", "c/a.b/v1"), "["))
    assert find("c/{group}/{kind}/{version}", kind=GroupKind(*kind), versions=versions) == []


@needs_links
@pytest.mark.parametrize(
    ("target", "message"), [("../../token", "leads out of the checkout"), ("bad", "c/crontab:1: ")]
)
def test_unreadable_catalog_file_is_rejected(target: str, message: str) -> None:
    write({"c/bad": "a: ["})
    Path("c/crontab").symlink_to(target)
    with pytest.raises(NoInput, match=message):
        find("c/{kind}")


def test_download_is_reused_for_a_day_and_after_that_if_the_server_fails(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    responses: list[Any] = [NoInput("offline"), json.dumps(V1).encode(), NoInput("offline"), sources.NotFound()]

    def download(url: str) -> bytes:
        if isinstance(response := responses.pop(0), Exception):
            raise response
        return response

    monkeypatch.setattr(sources, "download", download)
    with pytest.raises(NoInput, match="offline"):
        find(url := "https://catalog.example/{kind}")
    assert (len(find(url)), len(find(url)), len(responses)) == (1, 1, 2)
    (cached,) = tmp_path.glob("cache/crdkit/downloads/*")
    os.utime(cached, (cached.stat().st_mtime - 25 * 3600,) * 2)
    assert (len(find(url)), len(find(url)), len(find(url)), responses) == (1, 0, 0, [])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("crd", "value", "settings", "expected"),
    [
        (V1, crontab(), {}, []),
        (V1, crontab(replicas=0), {}, ["error: spec.replicas", "If your cluster's CRDs differ"]),
        (V1, crontab(colour=1), {}, ["error: spec.colour", "If your cluster's CRDs differ"]),
        (V1, crontab(api="example.com/v2"), {}, ["warning: the CRD may differ", "the CRD may differ"]),
        (
            V1,
            crontab(api="example.com/v2"),
            {"fail_on_unchecked": True},
            ["warning: the CRD may differ", "error: not checked: the CRD may differ", "the CRD may differ"],
        ),
        (
            INVALID,
            crontab(),
            {},
            ["warning: the catalog's CRD is unusable", "hidden by another finding"],
        ),
        (
            INVALID,
            crontab(),
            {"fail_on_unchecked": True},
            ["warning: the catalog's", "error: not checked: hidden by another finding: the CRD for CronTab", "hidden"],
        ),
        (SIBLING, crontab(), {}, ["no CRD for CronTab.example.com"]),
    ],
)
def test_faults_of_a_catalog_are_not_the_users(
    crd: Any, value: Any, settings: dict[str, Any], expected: list[str]
) -> None:
    write({"c/crontab": crd})
    assert [
        text[: len(start)] for text, start in zip(problems(value, "c/{kind}", **settings), expected, strict=True)
    ] == expected


def test_exported_crd_is_usable() -> None:
    webhook = {"clientConfig": {"url": "https://a.example", "caBundle": "YQ=="}, "conversionReviewVersions": ["v1"]}
    metadata = {
        "name": "crontabs.a.k8s.io",
        "resourceVersion": "5",
        "annotations": {"api-approved.kubernetes.io": "unapproved"},
    }
    described = schema({"type": "object", "properties": {"description": {"type": "string", "description": "a"}}})
    crd = make_crd(version(openapi=described), group="a.k8s.io", conversion={"strategy": "Webhook", "webhook": webhook})
    write({"crd.yaml": crd | {"metadata": metadata}})
    assert problems(crontab(api="a.k8s.io/v1") | {"spec": {"description": 1}}, "crd.yaml") == [
        "error: spec.description"
    ]


class TestCache:
    def setup_method(self) -> None:
        self.calls: list[str] = []

    def validated(self, text: str, name: str = "a", kube: KubeVersion = DEFAULT) -> list[Any]:
        def parse() -> list[documents.Input]:
            self.calls.append(name)
            return documents.parse(text.encode(), name)

        return [item.document for item in crd_cache.validated(name, text.encode(), kube, parse)]

    def test_crd_is_parsed_again_only_if_something_changed(self, monkeypatch: pytest.MonkeyPatch) -> None:
        text = stream(crontab(), V1) + PADDING
        (first,), (second,) = self.validated(text), self.validated(text)
        assert (second.value, second.file, second.line(), second.is_stored, self.calls) == (
            first.value,
            "a",
            5,
            True,
            ["a"],
        )
        self.validated(text, "b"), self.validated(text, kube=V1_34), self.validated(text), self.validated(f"{text} ")
        assert self.calls == ["a", "b", "a", "a"]
        monkeypatch.setattr(cache, "installation", lambda: b"newer")
        self.validated(f"{text} ")
        assert len(self.calls) == 5

    @pytest.mark.parametrize(
        "text",
        [stream(V1, INVALID), f"{stream(V1)}---\n[", stream(V1 | {"apiVersion": "apiextensions.k8s.io/v1beta1"})],
    )
    def test_faults_are_never_cached(self, text: str) -> None:
        results = [[getattr(it, "is_stored", False) for it in self.validated(text + PADDING)] for _ in range(2)]
        assert (results[0], results[1][-1], self.calls) == (results[1], False, ["a", "a"])

    def test_damaged_file_is_replaced(self, tmp_path: Path) -> None:
        self.validated(text := stream(V1) + PADDING)
        (cached,) = tmp_path.glob("cache/crdkit/results/[0-9a-f]*")
        cached.write_bytes(cached.read_bytes()[:-9])
        assert (len(self.validated(text)), len(self.validated(text)), self.calls) == (1, 1, ["a", "a"])
