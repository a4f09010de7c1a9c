"""FlowSchema and PriorityLevelConfiguration. Their specs are defaulted, but neither validated nor enforced."""

from typing import Final, override

from crdkit.apimachinery.meta import paths
from crdkit.apimachinery.meta.paths import parse_constant
from crdkit.apimachinery.meta.types import ABSENT, Json, JsonObject
from crdkit.apiserver.registry.tables.builder import AGE_COLUMN, NAME_COLUMN, Cell, column
from crdkit.apiserver.resources.builtin.strategy import BuiltinStrategy, MetadataRules

_LEVEL_DEFAULTS: Final = {
    "limited": {"nominalConcurrencyShares": 30, "lendablePercent": 0},
    "exempt": {"nominalConcurrencyShares": 0, "lendablePercent": 0},
}
_QUEUING: Final = "limited.limitResponse.queuing"
_QUEUING_DEFAULTS: Final = {"queues": 64, "handSize": 8, "queueLengthLimit": 50}


class _FlowControlStrategy(BuiltinStrategy):
    metadata_rules = MetadataRules(update_checks=False, create_checks_on_update=True, standard_finalizers=True)
    tracks_generation = True
    status_resets_metadata = True


def _spec_cell(path: str) -> Cell:
    def cell(obj: JsonObject) -> Json:
        value = paths.get(obj["spec"], parse_constant(path))
        return "<none>" if value is ABSENT else value

    return cell


def _dangling_cell(obj: JsonObject) -> Json:
    conditions = obj["status"].get("conditions", ())
    return next((entry.get("status", "") for entry in conditions if entry.get("type") == "Dangling"), "?")


class FlowSchemaStrategy(_FlowControlStrategy):
    """Sets the defaults of FlowSchemas, and defines their ``kubectl get`` columns."""

    table_columns = (
        NAME_COLUMN,
        column("PriorityLevel", "The level of matching requests.", _spec_cell("priorityLevelConfiguration.name")),
        column("MatchingPrecedence", "Lower values are tried first.", _spec_cell("matchingPrecedence")),
        column("DistinguisherMethod", "How flows are separated.", _spec_cell("distinguisherMethod.type")),
        AGE_COLUMN,
        column("MissingPL", "Whether the priority level is missing.", _dangling_cell),
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        obj["spec"]["matchingPrecedence"] = obj["spec"].get("matchingPrecedence") or 1000


class PriorityLevelConfigurationStrategy(_FlowControlStrategy):
    """Sets the defaults of PriorityLevelConfigurations, and defines their ``kubectl get`` columns."""

    table_columns = (
        NAME_COLUMN,
        column("Type", "Whether requests are limited or exempt.", _spec_cell("type")),
        column("NominalConcurrencyShares", "The level's weight.", _spec_cell("limited.nominalConcurrencyShares")),
        column("Queues", "The number of queues.", _spec_cell(f"{_QUEUING}.queues")),
        column("HandSize", "The number of queues that one flow can use.", _spec_cell(f"{_QUEUING}.handSize")),
        column("QueueLengthLimit", "The capacity of each queue.", _spec_cell(f"{_QUEUING}.queueLengthLimit")),
        AGE_COLUMN,
    )

    @override
    def set_defaults(self, obj: JsonObject) -> None:
        spec = obj["spec"]
        for level in _LEVEL_DEFAULTS.keys() & spec.keys():
            spec[level] |= {
                name: value for name, value in _LEVEL_DEFAULTS[level].items() if spec[level].get(name) is None
            }
        if "limited" in spec and (queuing := spec["limited"]["limitResponse"].get("queuing")) is not None:
            queuing |= {name: queuing.get(name) or default for name, default in _QUEUING_DEFAULTS.items()}
