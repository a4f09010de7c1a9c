"""The record of something that was not checked, and the table of the reasons for it."""

import enum
from typing import Final, NamedTuple

from crdkit.apimachinery.meta.version import SUPPORTED


class Reason(enum.Enum):
    """Why a file or an object was not checked, or only in part. There is one reason for each thing to do about it.

    Each member has a text and a remedy. ``{}`` in a text stands for the record's detail. A reason without a remedy
    is expected, and never fails a run.
    """

    def __init__(self, text: str, remedy: str) -> None:
        self.text = text
        self.remedy = remedy

    EXCLUDED = "excluded", ""
    NO_OBJECTS = "no objects", ""
    NOT_APPLICABLE = "{}", ""

    NOT_DEPLOYED = "probably not deployed", "use --exclude, or name its path to check it as a plain manifest"
    NOT_IN_INPUT = "not in the input", "correct it, or add it to the paths to check"
    NEEDS_RENDERER = "needs a renderer for Flux or Argo CD", "pipe the rendered manifests to crdkit"
    NOT_IN_STREAM = "the stream has nothing that it deploys", "see whether the renderer has failed or skipped it"
    NO_CRD = "no CRD for {}", "use --crds"
    INEXACT_CRD = "the CRD may differ", "give the cluster's CRD with an earlier --crds"
    NEEDS_REMOTE = "not downloaded", "use --allow-remote"
    DOWNLOAD_FAILED = "download failed", "check the address and your login"
    NO_SUBMODULE = "submodule not available", "get its commit, or accept this with a baseline"
    NOT_COMPARED = "not compared", "correct it, or accept this with a baseline"
    HIDES_CRDS = "{}", "correct it"
    NEEDS_HELM = "Helm is not installed", "install Helm 3.17 or later"
    NEEDS_VALUES = "the chart needs values", "add a ci/*-values.yaml to it, or use --helm-values or --helm-option"
    NEEDS_VARIABLE = "variable without a value", "use --substitute NAME=VALUE"
    OTHER_FINDING = "hidden by another finding", "fix that first"
    NEEDS_CLUSTER = "known only in the cluster", "try it on a cluster"
    UNREADABLE = (
        "cannot be read from the cluster",
        "use a context that may read it, or accept this with a baseline",
    )
    UNSUPPORTED = "not supported", "check it with its own tool"
    UNKNOWN_RELEASE = "unknown Kubernetes release", "upgrade crdkit, or choose a release that it knows"
    OLD_RELEASE = "unknown Kubernetes release", f"the oldest supported version is {SUPPORTED[0]}"
    INCONCLUSIVE = "inconclusive", "allow more time"
    NOT_EXERCISED = "field not exercised", "add an object that sets it"
    NOT_EXPLORED = "not explored", "change the scenario"


class Unchecked(NamedTuple):
    """Why something was not checked. ``str()`` gives all three parts.

    ``detail`` names what is concerned, such as a URL. ``message`` says what has gone wrong, for example in the words
    of a program that has failed. A record with a message is also reported as a warning.
    """

    reason: Reason
    detail: str = ""
    message: str = ""

    @property
    def heading(self) -> str:
        """The text under which the summary counts the record."""
        return self.reason.text.format(self.detail)

    @property
    def is_expected(self) -> bool:
        """Whether there is nothing to do about it, so that even ``--fail-on unchecked`` passes."""
        return not self.reason.remedy

    @property
    def is_warning(self) -> bool:
        """Whether the record is also reported as a warning."""
        return bool(self.message) and not self.is_expected

    def with_remedy(self) -> str:
        """Return the record's text, followed by the remedy if there is one."""
        return str(self) if self.is_expected else f"{self} ({self.reason.remedy})"

    def __str__(self) -> str:
        parts = [self.heading]
        if "{}" not in self.reason.text:
            parts.append(self.detail)
        parts.append(self.message)
        return ": ".join(filter(None, parts))


NOT_YAML: Final = Unchecked(Reason.NO_OBJECTS, "not YAML or JSON")
"""Most repositories have many such files, so reports count them without listing them."""


class NotChecked(Exception):
    """Raised for input that crdkit cannot render, which need not be the user's fault. ``record`` has the reason."""

    def __init__(self, reason: Reason, detail: str = "", message: str = "") -> None:
        super().__init__(reason, detail, message)  # Pickling needs the arguments.
        self.record = Unchecked(reason, detail, message)
