"""The configuration file."""

from pathlib import Path

import pytest

from crdkit.apimachinery.meta.version import V1_34
from crdkit.checkers.manifests.options import ReadOptions, read_config
from tests.support.checkers.repository import write


def read(text: str) -> dict[str, object]:
    write({"config.yaml": text})
    return read_config(Path("config.yaml")).values


def test_options_come_from_lists_single_values_and_mappings() -> None:
    text = """
    exclude: a
    render: no
    allow-remote: "True"
    substitute: {A: 1.40, B: ""}
    helm-values: [b, c]
    helm-option: [--set=a=b, --no-hooks]
    kustomize-option: {--load-restrictor: LoadRestrictionsNone}
    """
    assert ReadOptions.from_config(read(text), V1_34) == ReadOptions(
        kube=V1_34,
        exclude=("a",),
        render=False,
        allow_remote=True,
        substitute=("A=1.40", "B="),
        helm_values=("b", "c"),
        helm_option=("--set=a=b", "--no-hooks"),
        kustomize_option=("--load-restrictor=LoadRestrictionsNone",),
    )
    assert ReadOptions.from_config(read(""), V1_34) == ReadOptions(kube=V1_34, render=True, allow_remote=False)


@pytest.mark.parametrize("section", ["{}", "lint: {{{}}}"])
@pytest.mark.parametrize(
    "setting",
    [
        *(
            f"helm-option: {flag}"
            for flag in (
                "--post-renderer=a",
                "--set-file=a=/b",
                "--values=/a",
                "-f=/a",
                "--output-dir=/a",
                "--dependency-update",
                "[--no-hooks, --plugin]",
                "[[--set]]",
                "--enable-helm",
            )
        ),
        *(
            f"kustomize-option: {flag}"
            for flag in (
                "--enable-exec",
                "--enable-alpha-plugins",
                "--helm-command=a",
                "--output=/a",
                "--enable-helm-x",
            )
        ),
    ],
)
def test_flag_that_could_run_a_program_or_reach_a_file_is_rejected(setting: str, section: str) -> None:
    with pytest.raises(ValueError, match="takes only"):
        read(section.format(setting))
