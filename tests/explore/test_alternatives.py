"""How samples with the same name are separated."""

from __future__ import annotations

import pytest

from crdkit.checkers.manifests.documents import Document, DocumentText
from crdkit.checkers.manifests.identity import GroupKind
from crdkit.explore.alternatives import split
from tests.support.explore.builders import make


def documents(*files: str) -> list[Document]:
    """Return the Kites of some files. ``a1`` stands for one with the name ``a`` and the spec ``a1``."""
    return [
        Document(
            f"{number}.yaml",
            make("Secret" if word[0] == "s" else "Kite", word[0], spec=word),
            DocumentText(b"kind: Kite", line),
        )
        for number, file in enumerate(files)
        for line, word in enumerate(file.split(), 1)
    ]


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (["a1", "b1"], ["a1 b1"]),
        (["s1 a1", "s1 b1"], ["s1 a1 b1"]),
        (["a1", "a2", "s1"], ["a1 s1", "a2 s1"]),
        (["s1 a1", "a2"], ["s1 a1", "s1 a2"]),
        (["s1 a1 a2"], ["s1 a1", "s1 a2"]),
        (["a1", "a2 s2", "a3 s3"], ["a1", "a2 s2", "a3 s3"]),
        (["s1 a1", "s2 b1"], ["s1 a1", "s2 b1"]),
        (["a1", "a2", "b1", "b2"], ["a1 b1", "a2 b2"]),
    ],
)
def test_each_sample_is_in_an_alternative_with_the_rest_of_its_file(files: list[str], expected: list[str]) -> None:
    assert [" ".join(obj["spec"] for obj in found.samples) for found in split(documents(*files))] == expected


def test_an_alternative_names_the_places_of_its_own_samples() -> None:
    assert [found.heading for found in split(documents("s1 a1", "a2"))] == [
        "Alternative 1 of 2 (0.yaml:2)",
        "Alternative 2 of 2 (1.yaml:1)",
    ]


def test_samples_with_generated_names_are_no_alternatives() -> None:
    generated = documents("a1 a2")
    for document in generated:
        document.value["metadata"] = {"generateName": "a-"}
    assert [len(found.samples) for found in split(generated)] == [2]


@pytest.mark.parametrize(("cluster_scoped", "numbers"), [([], [0]), ([GroupKind("example.com", "Kite")], [1, 2])])
def test_a_namespace_distinguishes_only_namespaced_samples(cluster_scoped: list[GroupKind], numbers: list[int]) -> None:
    samples = documents("a1", "a2")
    samples[1].value["metadata"]["namespace"] = "other"
    assert [found.number for found in split(samples, cluster_scoped)] == numbers


def test_the_files_of_an_example_directory_stay_together() -> None:
    samples = documents("a1", "a2", "s2", "a3", "s3")
    for document in samples:
        document.file = f"example{document.value['spec'][1]}/{document.file}"
    assert [[obj["spec"] for obj in found.samples] for found in split(samples)] == [["a1"], ["a2", "s2"], ["a3", "s3"]]
