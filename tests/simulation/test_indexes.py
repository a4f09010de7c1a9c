"""The indexes and the running totals of the simulation equal what a scan of all objects finds, after any changes."""

import json
from collections import Counter
from random import Random
from types import SimpleNamespace

import pytest

from crdkit.apimachinery.meta.values import labels_of
from crdkit.apiserver.storage.types import Event, EventKind
from crdkit.simulation.clock import Clock
from crdkit.simulation.controllers.pod_groups import PodGroups
from crdkit.simulation.controllers.replica_sets import ReplicaSetController
from crdkit.simulation.controllers.stateful_sets import StatefulSetController
from crdkit.simulation.informers import Informers
from crdkit.simulation.objects import POD, SERVICE, controller_of, name_of, namespace_of
from crdkit.simulation.placement import NodeUsage, demands, occupies_node
from crdkit.simulation.reconciler import Environment

NAMESPACES = ("a", "b")
SEEDS = pytest.mark.parametrize("seed", range(3))
CHANGES = 150


class Store:
    """Stands in for the server's cache, and sends its informers the events of a test."""

    def __init__(self):
        self.callbacks = {}
        self.informers = Informers(self)
        self.revision = 0

    def list(self, prefix):
        return SimpleNamespace(entries=())

    def subscribe(self, prefix, callback):
        self.callbacks[prefix] = callback

    def change(self, random, kind, obj):
        """Store an object, or sometimes delete it."""
        informer = self.informers[kind]
        key = informer.key(namespace_of(obj), name_of(obj))
        self.revision += 1
        if informer.at(key) and random.random() < 0.4:
            event = Event(EventKind.DELETE, key, b"", self.revision, None)
        else:
            event = Event(EventKind.PUT, key, json.dumps(obj).encode(), self.revision, None)
        self.callbacks[kind.prefix](event)


def some_labels(random):
    return {key: random.choice("xy") for key in random.sample(["app", "tier", "x"], random.randint(0, 2))}


def some_pod(random):
    metadata = {"name": f"web-{random.choice('012x')}", "namespace": random.choice(NAMESPACES)}
    metadata["labels"] = some_labels(random)
    if uid := random.choice(["", "1", "1", "2"]):
        metadata["ownerReferences"] = [{"kind": "Other", "name": "web", "uid": uid, "controller": True}]
    if random.random() < 0.2:
        metadata["deletionTimestamp"] = "2020-01-01T00:00:00Z"
    ready = {"type": "Ready", "status": random.choice(["True", "False"]), "lastTransitionTime": "2020-01-01T00:00:00Z"}
    spec = {"containers": [{"resources": {"requests": {"cpu": random.choice(["0", "100m", "2"])}}}]}
    spec |= random.choice([{}, {"nodeName": "n1"}, {"nodeName": "n2"}])
    status = {"phase": random.choice(["Running", "Running", "Failed"]), "conditions": [ready]}
    return {"metadata": metadata, "spec": spec, "status": status}


def names(objects):
    return sorted(map(name_of, objects))


@SEEDS
def test_label_and_selector_indexes(seed):
    random, store = Random(seed), Store()
    pods, services = store.informers[POD], store.informers[SERVICE]
    for _ in range(CHANGES):
        pod, labels = some_pod(random), some_labels(random)
        store.change(random, POD, pod)
        store.change(random, SERVICE, some_pod(random) | {"spec": {"selector": some_labels(random)}})
        namespace = namespace_of(pod)
        matching = [each for each in pods.in_namespace(namespace) if labels.items() <= labels_of(each).items()]
        assert names(pods.labeled(namespace, labels)) == names(matching)
        assert names(pods.orphans(namespace, labels)) == names(each for each in matching if not controller_of(each))
        assert names(services.selecting(pod)) == names(
            each
            for each in services.in_namespace(namespace)
            if each["spec"]["selector"].items() <= labels_of(pod).items()
        )


@SEEDS
def test_node_usage(seed):
    random, store, usage = Random(seed), Store(), NodeUsage(())
    pods = store.informers[POD]
    pods.handlers.append(usage.on_change)
    for _ in range(CHANGES):
        store.change(random, POD, some_pod(random))
        for pod in pods.indexed("node", "n1"):
            others = [other for other in pods.indexed("node", "n1") if other is not pod and occupies_node(other)]
            assert +usage.beside(pod) == sum(map(demands, others), Counter())


def contents(groups):
    return {state: groups.select(state.__eq__) for state in groups.states()}, groups.by_slot


@SEEDS
@pytest.mark.parametrize("controller_type", [ReplicaSetController, StatefulSetController])
def test_pod_groups(seed, controller_type):
    random, store = Random(seed), Store()
    controller = controller_type(Environment(SimpleNamespace(cache=store), store.informers, None, Clock()))
    pods = store.informers[POD]
    spec = {"selector": {}, "template": {"metadata": {}}}
    for _ in range(CHANGES):
        store.change(random, POD, some_pod(random))
        changes = [
            {"replicas": random.randint(0, 3)},
            {"minReadySeconds": random.randint(0, 1)},
            {"selector": {"matchLabels": some_labels(random)}},
            {"template": {"metadata": {"labels": some_labels(random)}}},
        ]
        spec = spec | random.choice(changes + [{}] * 20)
        metadata = {"name": "web", "namespace": random.choice(NAMESPACES), "uid": random.choice("12")}
        owner = {"metadata": metadata, "spec": spec}
        scanned = PodGroups(owner, pods.controlled_by(owner), controller.membership)
        assert contents(controller.pods_of(owner)) == contents(scanned)
        assert all(controller._pods.values())
        assert sum(map(len, controller._pods.values())) <= len(pods.all())
