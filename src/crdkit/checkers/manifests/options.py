"""The options that control how manifests are read, and the configuration file that can set them."""

import enum
from collections.abc import Callable, Collection, Mapping
from dataclasses import field
from pathlib import Path
from typing import Any, Final, NamedTuple

import yaml

from crdkit.apimachinery.gocompat.yaml import dialect
from crdkit.apimachinery.meta.paths import FieldPath
from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.checkers.lines import line_of
from crdkit.checkers.manifests.find import files
from crdkit.checkers.manifests.find.exclusions import Exclusions
from crdkit.checkers.manifests.parse import documents

CONFIG_FILE: Final = Path(".crdkit.yaml")
SHARED_KEYS: Final = (
    *("allow-remote", "crds", "exclude", "feature-gates", "helm-option", "helm-values", "jobs"),
    *("kube-version", "kustomize-option", "render", "runtime-config", "substitute"),
)
"""The options that the top level of the configuration file can set for all commands."""
_SAFE_FLAGS: Final = {
    "helm-option": (
        *("--api-versions", "--is-upgrade", "--name-template", "--namespace", "--no-hooks", "--set", "--set-json"),
        *("--set-literal", "--set-string", "--skip-schema-validation", "--skip-tests"),
    ),
    "kustomize-option": ("--enable-helm", "--load-restrictor"),
}
"""The flags that a configuration file may give to the renderers. Others could run programs or read any file."""
_PROGRAM_FLAGS: Final = ("--enable-alpha-plugins", "--enable-exec", "--helm-command", "--post-renderer")


class Sandbox(enum.StrEnum):
    """The value of ``--sandbox``: the kernel confines Helm and kustomize where possible, always, or never."""

    AUTO = "auto"
    REQUIRED = "required"
    OFF = "off"


class InstalledRelease(NamedTuple):
    """A Helm release in a cluster, and whether it was given values."""

    name: str
    has_values: bool


@record(kw_only=True)
class ReadOptions:
    """How to read manifests. Most fields are named after the command-line options that set them."""

    kube: KubeVersion = DEFAULT
    exclude: tuple[str, ...] = ()
    exclude_named: bool = False
    """Whether ``exclude`` also applies to the paths that the user named."""
    render: bool = True
    allow_remote: bool = False
    sandbox: Sandbox = Sandbox.AUTO
    kustomize_option: tuple[str, ...] = ()
    helm_option: tuple[str, ...] = ()
    helm_values: tuple[str, ...] = ()
    trusts_helm_values: bool = False
    """Whether ``helm_values`` is from the command line, and so may name files outside the checkout."""
    substitute: tuple[str, ...] = ()
    """Variables as ``NAME=VALUE``."""
    jobs: int = 1
    is_validation: bool = False
    """Whether to look for as many errors as possible, as ``crdkit validate`` does, and not for objects to install.

    A chart is then rendered with each of its value files, with its optional objects, and despite a missing dependency.
    """
    fail_on_unchecked: bool = False
    """Whether unchecked input is an error. Even files that git ignores are then searched for objects."""
    is_update: bool = False
    """Whether the objects will be compared with existing ones, so that Helm would upgrade its releases."""
    installed_crds: tuple[documents.Document, ...] | None = field(default=None, compare=False)
    """The CRDs that the cluster has before a chart is installed or upgraded, if they are known."""
    served_apis: frozenset[str] | None = None
    """The APIs in a cluster's discovery, as ``group/version`` and ``group/version/Kind``. Charts see them.

    If this is None, charts see the APIs that ``kube`` serves, and those of the known CRDs.
    """
    find_release: Callable[[str], InstalledRelease | None] | None = field(default=None, compare=False)
    """Returns the release that a chart would upgrade, given the chart's name. Raises `NoInput`."""
    is_base: bool = False
    """Whether the input is the old side of a comparison, which may lack the paths and files that the change adds."""
    tolerates_failed_builds: bool = False
    """Whether an invalid chart or kustomization counts as unchecked, and not as an error."""
    notices: set[str] = field(default_factory=set, compare=False)
    """The messages about the whole run, which are added during reading. Copies of these options share the set."""
    pipes: dict[Path, bytes] = field(default_factory=dict, compare=False, repr=False)
    """The content of each pipe that has been read, since a second read would find nothing. Copies share it too."""
    used: set[str] = field(default_factory=set, compare=False, repr=False)
    """The names of the options for rendering that have applied to some input. Copies share it too."""

    @property
    def reports_skipped_objects(self) -> bool:
        """Whether to search hidden files and templates for objects, so that they can be reported as not checked."""
        return self.is_validation or self.fail_on_unchecked

    @property
    def exclusions(self) -> Exclusions:
        """The files not to read."""
        return Exclusions(self.exclude, self.exclude_named)

    @property
    def variables(self) -> dict[str, str]:
        """The values of ``substitute``, by name."""
        return dict(setting.partition("=")[::2] for setting in self.substitute)

    @property
    def names_programs(self) -> bool:
        """Whether a flag asks kustomize or Helm to run another program, which the sandbox denies."""
        return any(flag.startswith(_PROGRAM_FLAGS) for flag in (*self.helm_option, *self.kustomize_option))

    def note_use(self, found: Collection[str]) -> None:
        """Record in `used` the options that apply to a chart or a kustomization among the ``found`` files."""
        if any(file.endswith(files.KUSTOMIZATION_NAMES) for file in found):
            self.used.add("kustomize_option")
        if any(file.endswith(files.CHART) for file in found):
            self.used.add("helm_option")
            if self.helm_values:  # The charts of --crds do not get them.
                self.used.add("helm_values")

    @classmethod
    def from_config(cls, values: Mapping[str, Any], kube: KubeVersion) -> ReadOptions:
        """Build the options for `crdkit.testing` from the keys of a configuration file.

        ``jobs`` and the keys that are not about reading are ignored. The command line parses these keys itself.
        """
        lists = ("exclude", "kustomize-option", "helm-option", "helm-values", "substitute")
        given: dict[str, Any] = {key: tuple(map(str, as_list(values[key]))) for key in lists if key in values}
        for key in values.keys() & {"render", "allow-remote"}:
            given[key] = str(values[key]).lower() in ("true", "yes", "on", "1")
        return cls(kube=kube, **{key.replace("-", "_"): value for key, value in given.items()})


class Config(NamedTuple):
    """A configuration file. ``values`` has the shared options and the commands' sections, with scalars as strings."""

    values: dict[str, Any]
    node: Any

    def line(self, *path: str | int) -> int:
        """Return the 1-based line of a key or a list item."""
        return line_of(self.node, FieldPath(path)) + 1

    def error(self, message: str, *path: str | int) -> ValueError:
        """Return an error that names the line of a key or a list item."""
        return ValueError(f"line {self.line(*path)}: {message}")


def read_config(path: Path) -> Config:
    """Read a configuration file.

    Raises `ValueError` if the file is unreadable or malformed, or passes an unsafe flag to a renderer.
    """
    try:
        files.Checkout.around(path).check(path)
        text = documents.manifest_text(documents.read_bytes(str(path)))
        # BaseLoader leaves scalars as strings, so that version 1.40 does not become 1.4.
        nodes = [node for node in yaml.compose_all(text, yaml.BaseLoader) if node.value]
        if len(nodes) > 1:
            raise ValueError(f"line {nodes[1].start_mark.line + 1}: expected only one YAML document")
        config = Config(yaml.BaseLoader("").construct_document(nodes[0]), nodes[0]) if nodes else Config({}, None)
    except yaml.YAMLError as error:
        failure = dialect.syntax_error(error, text.decode(errors="replace"))
        raise ValueError(f"line {failure.line}: {failure.explanation}") from error
    except (OSError, OverflowError, RecursionError, documents.NoInput) as error:
        raise ValueError(str(error)) from error
    if not isinstance(config.values, dict):
        raise config.error("expected a mapping of options and command names")
    _check_flags(config, config.values)
    for name, section in config.values.items():
        if isinstance(section, dict):
            _check_flags(config, section, name)
    return config


def _check_flags(config: Config, section: Mapping[str, Any], *path: str) -> None:
    for key, safe in _SAFE_FLAGS.items():
        for index, flag in enumerate(as_list(section.get(key, []))):
            if not isinstance(flag, str) or flag.partition("=")[0] not in safe:
                advice = dialect.COLON_ADVICE if isinstance(flag, dict) else "give others on the command line"
                message = f"{key} takes only {', '.join(safe)}, with any value after '='; {advice}"
                raise config.error(message, *path, key, index)


def as_list(value: Any) -> list[Any]:
    """Return the values of a repeatable option, which may be a list, a single value or a mapping of variables."""
    if isinstance(value, dict):
        return [f"{name}={item}" if isinstance(item, str | int) else item for name, item in value.items()]
    return list(value) if isinstance(value, list | tuple) else [value]
