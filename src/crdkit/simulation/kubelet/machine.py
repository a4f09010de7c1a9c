"""`Machine`, which finds the behavior that a test has chosen for a pod, Node, claim or load balancer."""

from collections.abc import Sequence
from typing import Final

from crdkit.apimachinery.meta.types import JsonObject
from crdkit.apimachinery.meta.values import annotations_of
from crdkit.apimachinery.scheme.kinds import NAMESPACE
from crdkit.simulation.kubelet.behavior import ANNOTATION, Behavior, parse_behavior
from crdkit.simulation.kubelet.script import Script
from crdkit.simulation.objects import DEPLOYMENT, WORKLOADS, name_of, namespace_of
from crdkit.simulation.reconciler import Environment, Reconciler
from crdkit.simulation.recorder import INVALID_ANNOTATION

DEFAULT_BEHAVIOR: Final = Behavior()


class Machine(Reconciler):
    """The base class of the controllers that stand in for machines and read the ``crdkit/simulate`` annotation."""

    def __init__(self, environment: Environment, script: Script) -> None:
        self.script = script
        super().__init__(environment)
        if self.kind.namespaced:
            for kind in (NAMESPACE, *WORKLOADS):
                self.informers[kind].handlers.append(self._on_parent_change)

    def _on_parent_change(self, old: JsonObject | None, new: JsonObject | None) -> None:
        if (parent := new or old) and annotations_of(old or {}).get(ANNOTATION) != annotations_of(new or {}).get(
            ANNOTATION
        ):
            self.queue.add(*map(self.key_of, self.objects.in_namespace(namespace_of(parent) or name_of(parent))))

    def behavior(self, obj: JsonObject, rules: Sequence[Behavior] = ()) -> Behavior:
        """Return how an object behaves, by its annotation, its workloads', the first of ``rules`` or its namespace's.

        An invalid annotation is reported in an Event, and counts as ``pending``.
        """
        sources = [obj]
        while len(sources) < 3 and (owner := self.informers.controller(sources[-1], WORKLOADS)):
            sources.append(owner)
        if len(sources) == 3 and sources[2]["kind"] == DEPLOYMENT.kind:
            del sources[1]  # A ReplicaSet keeps the annotations that its Deployment no longer has.
        value = next(filter(None, (annotations_of(source).get(ANNOTATION) for source in sources)), None)
        if value is None and rules:
            return rules[0]
        value = value or annotations_of(self.informers[NAMESPACE].get("", namespace_of(obj)) or {}).get(ANNOTATION)
        try:
            return parse_behavior(value) if value else DEFAULT_BEHAVIOR
        except ValueError as error:
            self.warn(obj, INVALID_ANNOTATION, f"{ANNOTATION}: {error}")
            return Behavior("pending")
