"""A table of chart upgrades, with what Helm does to a CRD in each.

Each row has its own CRD, which gains a field in the new chart. Many rows can therefore share one pair of charts.
"""

import json
from typing import NamedTuple

from tests.support.checkers.repository import write
from tests.support.checkers.widgets import integer, manifest, struct, version
from tests.support.cli.diff import run

APPLIED = "applied"
KEPT = "kept"
"""The new chart lacks the CRD, and the cluster keeps it."""
DELETED = "helm upgrade deletes"
SKIPPED = "helm upgrade skips"
NOT_OWNED = "invalid ownership metadata"
EXISTS = "already exists"


class Placement(NamedTuple):
    """How a chart contains a CRD. ``switch`` is the key by which Chart.yaml enables the CRD's subchart."""

    directory: str = "templates"
    hook: str | None = None
    policy: str | None = None
    delete_policy: str | None = None
    condition: str = ""
    switch: str = ""
    is_enabled: bool = True
    is_owned: bool = False
    is_also_in_crds: bool = False


class Upgrade(NamedTuple):
    old: Placement | None
    new: Placement | None
    helm_4: str
    helm_3: str = ""
    """The outcome with Helm 3, if it differs."""

    @property
    def prediction(self):
        """The outcome that ``crdkit diff`` must report, which is the worse of the two."""
        return DELETED if self.helm_4 == DELETED else self.helm_3 or self.helm_4


TEMPLATE = Placement()
KEEP = Placement(policy="keep")
CRDS = Placement("crds")
INSTALL_HOOK = Placement(hook="pre-install")
PRE_HOOK = Placement(hook="pre-install, Pre-Upgrade")
POST_HOOK = Placement(hook="post-install,post-upgrade")
SUBCHART = Placement(switch="condition")
SUBCHART_CRDS = Placement("crds", switch="condition")
_POLICIES = "before-hook-creation,hook-succeeded,hook-failed"
_LOOKUP = '(lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" "PLURAL.example.com")'
_RELEASE = f'(index {_LOOKUP}.metadata.annotations "meta.helm.sh/release-name")'
IF_VALUE = Placement(condition=".Values.PLURAL.enabled")
IF_INSTALL = Placement(condition=".Release.IsInstall")
IF_MISSING = Placement(condition=f"not {_LOOKUP}")
IF_MISSING_OR_OWNED = Placement(condition=f"or (not {_LOOKUP}) (eq {_RELEASE} .Release.Name)")
IF_NOT_SERVED = Placement(condition='not (.Capabilities.APIVersions.Has "example.com/v1/KIND")')
IF_EMPTY = Placement(condition=f"eq 0 (len {_LOOKUP})")
IF_PIPED = Placement(
    condition='"PLURAL.example.com" | lookup "apiextensions.k8s.io/v1" (print `CustomResourceDefinition`) "" | not'
)
IF_NO_UID = Placement(condition=f'not (dig "metadata" "uid" "" {_LOOKUP})')
IF_STORED = Placement(condition=f'or .Release.IsInstall (has "v1" {_LOOKUP}.status.storedVersions)')
COPY_IF_MISSING = IF_MISSING._replace(is_also_in_crds=True)
_OTHER_EVENTS = ("pre-install", "post-install", "pre-delete", "post-delete", "pre-rollback", "post-rollback", "test")

UPGRADES = {
    "template changed": Upgrade(TEMPLATE, TEMPLATE, APPLIED),
    "template added": Upgrade(None, TEMPLATE, APPLIED),
    "template removed": Upgrade(TEMPLATE, None, DELETED),
    "template moved": Upgrade(TEMPLATE, Placement("templates/crds"), APPLIED),
    "policy added": Upgrade(TEMPLATE, KEEP, APPLIED),
    "policy removed": Upgrade(KEEP, TEMPLATE, APPLIED),
    "kept template removed": Upgrade(KEEP, None, KEPT),
    "policy in upper case": Upgrade(Placement(policy="Keep"), None, DELETED),
    "crds changed": Upgrade(CRDS, CRDS, SKIPPED),
    "crds added": Upgrade(None, CRDS, SKIPPED),
    "crds removed": Upgrade(CRDS, None, KEPT),
    "crds with a hook annotation": Upgrade(Placement("crds", "test"), Placement("crds", "pre-upgrade"), SKIPPED),
    "template to crds": Upgrade(TEMPLATE, CRDS, DELETED),
    "template to kept crds": Upgrade(TEMPLATE, Placement("crds", policy="keep"), DELETED),
    "kept template to crds": Upgrade(KEEP, CRDS, SKIPPED),
    "crds to template": Upgrade(CRDS, TEMPLATE, NOT_OWNED),
    "owned crds to template": Upgrade(Placement("crds", is_owned=True), TEMPLATE, APPLIED),
    **{f"template to {event}": Upgrade(TEMPLATE, Placement(hook=event), DELETED) for event in _OTHER_EVENTS},
    "template to unknown hook": Upgrade(TEMPLATE, Placement(hook="crd-install"), DELETED),
    "template to empty hook": Upgrade(TEMPLATE, Placement(hook=""), DELETED),
    "template to kept install hook": Upgrade(TEMPLATE, INSTALL_HOOK._replace(policy="keep"), DELETED),
    "template to pre-upgrade": Upgrade(TEMPLATE, PRE_HOOK, DELETED, EXISTS),
    "template to kept pre-upgrade": Upgrade(TEMPLATE, PRE_HOOK._replace(policy="keep"), APPLIED, EXISTS),
    "template to post-upgrade": Upgrade(TEMPLATE, POST_HOOK._replace(policy="keep"), DELETED),
    "kept template to install hook": Upgrade(KEEP, INSTALL_HOOK, SKIPPED),
    "kept template to pre-upgrade": Upgrade(KEEP, PRE_HOOK, DELETED, EXISTS),
    "kept template to post-upgrade": Upgrade(KEEP, POST_HOOK, APPLIED, EXISTS),
    "install hook changed": Upgrade(INSTALL_HOOK._replace(delete_policy=_POLICIES), INSTALL_HOOK, SKIPPED),
    "install hook added": Upgrade(None, INSTALL_HOOK, SKIPPED),
    "install hook removed": Upgrade(INSTALL_HOOK, None, KEPT),
    "install hook to crds": Upgrade(INSTALL_HOOK, CRDS, SKIPPED),
    "install hook to template": Upgrade(INSTALL_HOOK, TEMPLATE, NOT_OWNED),
    "test hook to template": Upgrade(Placement(hook="test"), TEMPLATE, APPLIED),
    "pre-upgrade added": Upgrade(None, PRE_HOOK, APPLIED),
    "post-upgrade added": Upgrade(None, POST_HOOK._replace(delete_policy=_POLICIES), APPLIED),
    "pre-upgrade changed": Upgrade(PRE_HOOK, PRE_HOOK._replace(delete_policy=_POLICIES), APPLIED, EXISTS),
    "crds to pre-upgrade": Upgrade(CRDS, PRE_HOOK, APPLIED, EXISTS),
    "value turned off": Upgrade(IF_VALUE, IF_VALUE._replace(is_enabled=False), DELETED),
    "value turned on": Upgrade(IF_VALUE._replace(is_enabled=False), IF_VALUE, APPLIED),
    "only on install": Upgrade(TEMPLATE, IF_INSTALL, DELETED),
    "kept, only on install": Upgrade(KEEP, IF_INSTALL, SKIPPED),
    "added, only on install": Upgrade(None, IF_INSTALL, SKIPPED),
    "only in the first revision": Upgrade(TEMPLATE, Placement(condition="eq .Release.Revision 1"), DELETED),
    "only if missing": Upgrade(IF_MISSING, IF_MISSING, DELETED),
    "only if the lookup is empty": Upgrade(TEMPLATE, IF_EMPTY, DELETED),
    "added, only if the lookup is empty": Upgrade(None, IF_EMPTY, APPLIED),
    "lookup in a pipeline": Upgrade(TEMPLATE, IF_PIPED, DELETED),
    "lookup of the uid": Upgrade(TEMPLATE, IF_NO_UID, DELETED),
    "lookup of the status": Upgrade(TEMPLATE, IF_STORED, APPLIED),
    "crds, and a template only if missing": Upgrade(COPY_IF_MISSING, COPY_IF_MISSING, SKIPPED),
    "added, only if missing": Upgrade(None, IF_MISSING, APPLIED),
    "crds to template, only if missing": Upgrade(CRDS, IF_MISSING, SKIPPED),
    "pre-upgrade, only if missing": Upgrade(PRE_HOOK, IF_MISSING._replace(hook=PRE_HOOK.hook), SKIPPED),
    "only if missing or owned": Upgrade(IF_MISSING_OR_OWNED, IF_MISSING_OR_OWNED, APPLIED),
    "only if not served": Upgrade(IF_NOT_SERVED, IF_NOT_SERVED, DELETED),
    "added, only if not served": Upgrade(None, IF_NOT_SERVED, APPLIED),
    "template to subchart": Upgrade(TEMPLATE, SUBCHART, APPLIED),
    "subchart to template": Upgrade(SUBCHART, TEMPLATE, APPLIED),
    "subchart removed": Upgrade(SUBCHART, None, DELETED),
    "subchart turned off": Upgrade(SUBCHART, SUBCHART._replace(is_enabled=False), DELETED),
    "tag turned off": Upgrade(Placement(switch="tags"), Placement(switch="tags", is_enabled=False), DELETED),
    "subchart, only if missing": Upgrade(SUBCHART, IF_MISSING._replace(switch="tags"), DELETED),
    "template to crds of a subchart": Upgrade(TEMPLATE, SUBCHART_CRDS, DELETED),
    "crds of a subchart turned on": Upgrade(SUBCHART_CRDS._replace(is_enabled=False), SUBCHART_CRDS, SKIPPED),
    "crds of a subchart turned off": Upgrade(SUBCHART_CRDS, SUBCHART_CRDS._replace(is_enabled=False), KEPT),
}


def write_charts(release, titles):
    """Write the charts ``old`` and ``new`` for some rows into the directory ``release``. Return each row's plural."""
    plurals = {title: f"{release}row{number}s" for number, title in enumerate(titles)}
    for side in ("old", "new"):
        root = f"{release}/{side}"
        dependencies = []
        values = {"tags": {}}
        for title, plural in plurals.items():
            placement = getattr(UPGRADES[title], side)
            if placement is None:
                continue
            chart = root
            values[plural] = {"enabled": placement.is_enabled}
            values["tags"][plural] = placement.is_enabled
            if placement.switch:
                chart = f"{root}/charts/{plural}"
                switch = [plural] if placement.switch == "tags" else f"{plural}.enabled"
                dependencies.append({"name": plural, "version": "1.0.0", placement.switch: switch})
                write({f"{chart}/Chart.yaml": _chart(plural)})
            write({f"{chart}/{placement.directory}/{plural}.yaml": _crd(release, plural, side, placement)})
            if placement.is_also_in_crds:
                write({f"{chart}/crds/{plural}.yaml": _crd(release, plural, side, CRDS)})
        write({f"{root}/Chart.yaml": _chart(release, dependencies=dependencies), f"{root}/values.yaml": values})
    return plurals


def _chart(name, **fields):
    return {"apiVersion": "v2", "name": name, "version": "1.0.0", **fields}


def _crd(release, plural, side, placement):
    crd = manifest(version(struct({"old": integer(), side: integer()})), plural=plural)
    annotations = {
        "helm.sh/hook": placement.hook,
        "helm.sh/hook-delete-policy": placement.delete_policy,
        "helm.sh/resource-policy": placement.policy,
    }
    if placement.is_owned:
        annotations |= {"meta.helm.sh/release-name": release, "meta.helm.sh/release-namespace": "default"}
        crd["metadata"]["labels"] = {"app.kubernetes.io/managed-by": "Helm"}
    crd["metadata"]["annotations"] = {key: value for key, value in annotations.items() if value is not None}
    text = json.dumps(crd, indent=1)
    condition = placement.condition.replace("PLURAL", plural).replace("KIND", crd["spec"]["names"]["kind"])
    return f"{{{{ if {condition} }}}}\n{text}\n{{{{ end }}}}" if condition else text


def predictions(release, plurals):
    """Return the outcome that ``crdkit diff`` reports for each row that `write_charts` has written."""
    entries = json.loads(run(f"diff {release}/old {release}/new -o json").stdout)["changes"]
    outcomes = {}
    for entry in entries:
        if entry["verdict"] != "compatible":
            message = entry["message"].replace("CRD removed", KEPT)
            (outcome,) = [text for text in (DELETED, SKIPPED, NOT_OWNED, EXISTS, KEPT) if text in message]
            assert (entry["verdict"] == "breaking") == (outcome in (DELETED, KEPT))
            for place in entry["places"]:
                assert outcomes.setdefault(place["crd"], outcome) == outcome
    return {title: outcomes.get(f"{plural}.example.com", APPLIED) for title, plural in plurals.items()}
