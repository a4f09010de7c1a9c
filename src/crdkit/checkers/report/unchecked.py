"""The record of something that was not checked, and the table of the reasons for it."""

from __future__ import annotations

import enum
from typing import NamedTuple


class Level(enum.Enum):
    """How much attention a reason deserves."""

    EXPECTED = enum.auto()
    """The user chose it, or the file is not meant for a cluster. It never fails a run."""
    COUNTED = enum.auto()
    """The summary counts it, and ``--fail-on unchecked`` makes it an error."""
    WARNING = enum.auto()
    """It is counted, and also reported as a warning."""


class Reason(enum.Enum):
    """Why a file or an object was not checked, or only in part.

    Each member has a text, a level and the remedy, if there is one. ``{}`` in a text stands for the record's detail.
    """

    def __init__(self, text: str, level: Level, remedy: str = "") -> None:
        self.text = text
        self.level = level
        self.remedy = remedy

    # Files that are not read.
    HIDDEN = "hidden", Level.EXPECTED
    NOT_YAML = "not YAML or JSON", Level.EXPECTED
    NOT_REGULAR = "not a regular file", Level.EXPECTED
    EXCLUDED = "excluded", Level.EXPECTED
    OUTSIDE = "link that leads out of the checkout", Level.COUNTED, "name its target"

    # Files that are not applied.
    EMPTY = "empty", Level.EXPECTED
    NOT_A_MANIFEST = "not a manifest", Level.EXPECTED
    NO_TYPE = "no apiVersion and no kind", Level.WARNING, "add them, or use --exclude"
    OTHER_TOOL = "input of {}", Level.EXPECTED
    UNUSED_PATCH = "patch that no kustomization uses", Level.EXPECTED
    SOURCE_IGNORED = "ignored by its Flux source", Level.EXPECTED
    LIBRARY_CHART = "library chart", Level.EXPECTED
    RENDERS_NOTHING = "renders nothing with these values", Level.EXPECTED
    UNUSED_VALUES = "values that no release uses", Level.EXPECTED, "use --helm-values"
    RENDERING_FAILED = "rendering failed", Level.EXPECTED
    NOT_BUILT = "not part of any build", Level.EXPECTED

    # Objects that are not validated, or only in part.
    IGNORED_KIND = "--ignore-kind {}", Level.EXPECTED
    NOT_A_CRD = "not a CRD", Level.EXPECTED
    NOTHING_TO_CONVERT = "no conversion to test", Level.EXPECTED
    NO_CRD = "no CRD for {}", Level.COUNTED, "use --crds"
    UNUSABLE_CRD = "the CRD for {}", Level.COUNTED
    OLD_CATALOG = "the catalog has only older versions of {}", Level.COUNTED, "give its CRD with an earlier --crds"
    JSON_SCHEMA = "JSON Schema instead of a CRD", Level.COUNTED, "give its CRD with an earlier --crds"
    SEVERAL_CRDS = "one of several different CRDs", Level.COUNTED
    ONLY_TYPES = "only types and metadata of {}", Level.COUNTED
    ENCRYPTED = "encrypted with SOPS", Level.COUNTED
    VARIABLE = "variable without a value", Level.COUNTED, "use --substitute NAME=VALUE"
    SUBSTITUTION_ASSUMED = "variable substitution assumed", Level.COUNTED
    WEBHOOK_NOT_RUNNING = "its webhook server is not running", Level.COUNTED
    ACCEPTED_ERROR = "an accepted error can hide others", Level.COUNTED
    INCONCLUSIVE = "inconclusive", Level.COUNTED
    NOT_EXERCISED = "field not exercised", Level.COUNTED, "add an object that sets it"

    # Inputs of a build that are not available.
    REMOTE_CHART = "chart needs --allow-remote", Level.COUNTED, "use --allow-remote"
    REMOTE_BASE = "kustomization needs --allow-remote", Level.WARNING, "use --allow-remote"
    CHART_NOT_FETCHED = "chart not fetched", Level.COUNTED
    MISSING_DEPENDENCY = "missing dependency", Level.WARNING, "use --allow-remote, or run 'helm dependency build'"
    REMOTE_SCHEMA = "the chart's schema needs --allow-remote", Level.COUNTED, "use --allow-remote"
    UNUSABLE_SCHEMA = "the chart's schema is not used in full", Level.COUNTED
    NO_HELM = "Helm is not installed", Level.COUNTED, "install Helm 3.17 or later"
    OTHER_REPOSITORY = "in another repository", Level.COUNTED
    OTHER_REVISION = "from another revision", Level.COUNTED
    PATH_NOT_IN_CHECKOUT = "path not in the checkout", Level.COUNTED
    PATH_NOT_FOUND = "path not found", Level.WARNING, "add a git remote, so that other repositories are recognized"
    PATH_NOT_IN_INPUT = "path not in the input", Level.COUNTED, "add it to the paths to check"
    SOURCE_NOT_IN_INPUT = "source not in the input", Level.COUNTED, "add it to the paths to check"
    VALUES_NOT_IN_INPUT = "values not in the input", Level.COUNTED
    NOT_RENDERED = "{} is not rendered", Level.COUNTED
    NO_MATCH = "the git generator matches nothing", Level.WARNING
    NESTED = "too deeply nested", Level.COUNTED

    # Assumptions on which a failure may depend.
    CLUSTER_STATE = "the chart depends on the cluster's objects or APIs", Level.COUNTED
    DEMANDS_VALUES = "the chart demands values", Level.COUNTED, "use --helm-values"
    COMBINED_VALUES = "the value file may need others", Level.COUNTED, "use --helm-values A,B"
    HELM_VERSION = "Argo CD may have Helm 3, which drops the nulls of dependencies", Level.COUNTED, "use Helm 3"
    RELEASE_NAME = "the release name is unknown", Level.COUNTED, "use --helm-option=--name-template=NAME"
    NOT_DEPLOYED = "probably not deployed", Level.COUNTED, "name its path to check it"
    PART_OF_REPOSITORY = "another Kustomization may patch its own", Level.COUNTED, "check the whole repository"
    ONLY_AS_INSTALL = "rendered as an install, not an upgrade", Level.EXPECTED


class Unchecked(NamedTuple):
    """Why something was not checked.

    ``detail`` names what is concerned, such as a URL. ``message`` is that of a program which has failed.
    ``str()`` gives the reason with both.
    """

    reason: Reason
    detail: str = ""
    message: str = ""

    @property
    def heading(self) -> str:
        """The text under which the summary counts the record."""
        return self.reason.text.format(self.detail)

    @property
    def is_warning(self) -> bool:
        """Whether the record is also reported as a warning, as every failure of a program is."""
        level = self.reason.level
        return level is Level.WARNING or (level is Level.COUNTED and bool(self.message))

    def with_remedy(self) -> str:
        """Return the record's text, followed by the remedy unless the text has it already."""
        remedy = self.reason.remedy
        if not remedy or remedy.removeprefix("use ") in self.heading:
            return str(self)
        return f"{self} ({remedy})"

    def __str__(self) -> str:
        parts = [self.heading]
        if "{}" not in self.reason.text:
            parts.append(self.detail)
        parts.append(self.message)
        return ": ".join(filter(None, parts))


class NotChecked(Exception):
    """Something cannot be rendered here, which need not be the user's fault. ``record`` says why."""

    def __init__(self, reason: Reason, detail: str = "", message: str = "") -> None:
        super().__init__(reason, detail, message)  # Pickling needs the arguments.
        self.record = Unchecked(reason, detail, message)
