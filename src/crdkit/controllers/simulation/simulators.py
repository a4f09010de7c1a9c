"""The controllers that ``--simulate`` adds."""

from __future__ import annotations

from typing import Final

from crdkit.controllers.simulation.deployments import DeploymentSimulator, ReplicaSetSimulator
from crdkit.controllers.simulation.jobs import JobSimulator
from crdkit.controllers.simulation.pod_sets import DaemonSetSimulator, StatefulSetSimulator
from crdkit.controllers.simulation.pods import PodSimulator
from crdkit.controllers.simulation.services import ServiceSimulator
from crdkit.controllers.simulation.simulator import Simulator
from crdkit.controllers.simulation.volumes import ClaimSimulator, VolumeSimulator

SIMULATORS: Final[tuple[type[Simulator], ...]] = (
    DeploymentSimulator,
    ReplicaSetSimulator,
    StatefulSetSimulator,
    DaemonSetSimulator,
    JobSimulator,
    PodSimulator,
    ServiceSimulator,
    ClaimSimulator,
    VolumeSimulator,
)
