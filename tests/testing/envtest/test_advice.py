"""The message of ``crdkit envtest`` for a command that never started crdkit."""

from pathlib import Path

import pytest

from crdkit.testing.envtest.advice import after_failure, after_success
from crdkit.testing.envtest.project import find_project

GO = "DownloadBinaryAssets:"
JAVA = "--kube-version"
GRADLE = "--rerun-tasks"
RUST = "download_binary_assets"


def topics(message: str) -> list[str]:
    return [topic for topic in (GO, JAVA, GRADLE, RUST) if topic in message]


def write(directory: Path, files: dict[str, str]) -> None:
    (directory / ".git").mkdir()
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)


@pytest.mark.parametrize(
    ("command", "files", "expected"),
    [
        ("make test", ["go.mod"], [GO]),
        ("make test", ["pom.xml"], [JAVA]),
        ("make test", ["build.gradle.kts", "pom.xml"], [JAVA, GRADLE]),
        ("make -C operator test", ["go.mod", "operator/Cargo.toml"], [RUST]),
        ("./mvnw verify", ["go.mod", "pom.xml"], [JAVA]),
        ("cargo test", [], [RUST]),
        ("npm test", [], []),
    ],
)
def test_advice_after_success_is_for_the_language(
    tmp_path: Path, command: str, files: list[str], expected: list[str]
) -> None:
    write(tmp_path, dict.fromkeys(files, ""))
    message = after_success(find_project(command.split(), tmp_path))
    assert topics(message) == expected
    assert message.endswith("pass --allow-unused.")


@pytest.mark.parametrize(
    ("program", "name", "source", "expected"),
    [
        ("go", "a/suite_test.go", "DownloadBinaryAssets:  true,", [GO]),
        ("go", "a/suite_test.go", "BinaryAssetsDirectory: directory,", []),
        ("go", "a/suite_test.go", 'if os.Getenv("KUBEBUILDER_ASSETS") == "" { env.DownloadBinaryAssets = true }', []),
        ("go", "vendor/a/server.go", "DownloadBinaryAssets: true,", []),
        ("mvn", "src/ATest.java", '@EnableKubeAPIServer(kubeAPIVersion = "1.33.0")', [JAVA]),
        ("mvn", "src/ATest.java", '@EnableKubeAPIServer(kubeAPIVersion = "1.34.1")', []),
        ("mvn", "src/ATest.java", "@EnableKubeAPIServer", []),
        ("cargo", "tests/a.rs", "let env = envtest::Environment::default();", [RUST]),
        ("cargo", "a/suite_test.go", "DownloadBinaryAssets: true,", []),
    ],
)
def test_advice_after_a_failure_needs_a_suite_that_downloads(
    tmp_path: Path, program: str, name: str, source: str, expected: list[str]
) -> None:
    write(tmp_path, {name: source})
    message = after_failure(find_project([program, "test"], tmp_path), "1.34.1")
    assert message.startswith("crdkit envtest: the command failed without starting crdkit.")
    assert topics(message) == expected
