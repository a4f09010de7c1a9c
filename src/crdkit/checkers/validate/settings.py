"""The options that say how manifests are applied."""

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.checkers.dry_run.cluster import DEFAULT_DEPLOYER, DeployClient
from crdkit.checkers.dry_run.write import FieldValidation
from crdkit.checkers.manifests.parse.identity import GroupKind
from crdkit.checkers.validate.live.state import ClusterState


@record
class Settings:
    """The options of ``crdkit validate``.

    ``validation`` says how to treat unknown fields. ``deployer`` is for the objects whose tool is not known.
    ``ignore_kinds`` has names such as ``Issuer`` or ``Issuer.cert-manager.io``. ``jobs`` is the number of processes.
    """

    kube: KubeVersion = DEFAULT
    validation: FieldValidation = FieldValidation.STRICT
    deployer: DeployClient = DEFAULT_DEPLOYER
    is_field_manager_given: bool = False
    """Whether the user has named the field manager of ``deployer``. Otherwise that of a chart is Helm."""
    helm_option: tuple[str, ...] = ()
    ignore_kinds: tuple[str, ...] = ()
    jobs: int = 1
    cluster: ClusterState | None = None
    """What is known about the cluster of ``--against``, if that names one."""
    keep_objects: bool = True
    """Whether to fill in `Report.objects`."""

    def ignores(self, kind: GroupKind) -> bool:
        """Return whether the objects of a kind are not to be checked."""
        return kind.kind in self.ignore_kinds or str(kind) in self.ignore_kinds
