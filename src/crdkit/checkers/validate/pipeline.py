"""Takes a repository from files to findings. This is all that ``crdkit validate`` does, apart from printing.

``current`` has the manifests to check, and ``existing`` the earlier state that ``--against`` names. The *base* is that
state if it is a git revision. Something is *unrendered* if it deploys objects that crdkit could not produce, such as a
HelmRelease, or a chart whose dependency was not downloaded.
"""

import os
from collections.abc import Iterator, Sequence
from dataclasses import replace
from difflib import get_close_matches

from crdkit.apimachinery.meta.records import record
from crdkit.apimachinery.meta.version import DEFAULT, KubeVersion
from crdkit.checkers.manifests import loading
from crdkit.checkers.manifests.find import git, sources
from crdkit.checkers.manifests.find.files import without_revision
from crdkit.checkers.manifests.options import ReadOptions
from crdkit.checkers.manifests.parse import documents
from crdkit.checkers.manifests.parse.documents import Document, DocumentError, Input
from crdkit.checkers.manifests.parse.identity import DEFAULT_NAMESPACE, display_name, group_kind, object_key
from crdkit.checkers.manifests.render.helm.flags import namespace_in
from crdkit.checkers.manifests.render.result import Manifests
from crdkit.checkers.report.findings import Finding, Report, Severity, Subject
from crdkit.checkers.report.progress import NO_PROGRESS, Progress
from crdkit.checkers.report.unchecked import Reason, Unchecked
from crdkit.checkers.validate import releases, validator, versions
from crdkit.checkers.validate.crd_sources.library import CRDLibrary
from crdkit.checkers.validate.live.connection import LiveCluster
from crdkit.checkers.validate.live.installed import InstalledReleases
from crdkit.checkers.validate.live.state import ClusterState
from crdkit.checkers.validate.settings import Settings


@record(kw_only=True)
class Options:
    """The inputs and options of a validation. Each field is named after its command-line option, or groups several."""

    paths: Sequence[str]
    reading: ReadOptions
    settings: Settings
    crds: Sequence[str] = ()
    against: Sequence[str] = ()
    clusters: Sequence[LiveCluster] = ()
    """The live clusters among ``against``. The first decides about the version, the APIs and the default namespace."""
    kube_versions: Sequence[KubeVersion] = (DEFAULT,)
    is_version_given: bool = False
    fail_on_unchecked: bool = False


def validate_paths(options: Options, progress: Progress = NO_PROGRESS) -> Report:
    """Render the manifests at some paths, apply them to in-memory servers, and return the findings.

    Raises `NoInput` if a path or another source cannot be read.
    """
    if options.clusters:
        options = _with_defaults_of(options.clusters[0], options)
    library = CRDLibrary(options.crds, options.reading, options.clusters)
    reports = {}
    for settings, current, existing in _rendered(options, library, progress):
        kube = settings.kube
        report = validator.validate(
            current.inputs, settings, against=_existing_inputs(existing), library=library, progress=progress
        )
        _add_uncompared(report, existing, current, fail_on_unchecked=options.fail_on_unchecked)
        _add_unrendered(report, current)
        if (options.clusters or _has_releases(existing)) and not releases.name_in(settings.helm_option):
            _add_unnamed_releases(report, current)
        report.add_release(kube)
        if not options.fail_on_unchecked:
            report.findings += current.warnings
        report.hints += _hints(options, current)
        reports[kube] = report
    combined = versions.combine(reports)
    if options.fail_on_unchecked:
        combined.findings += combined.unchecked_errors()
    return combined


def _with_defaults_of(cluster: LiveCluster, options: Options) -> Options:
    """Return the options with a cluster's APIs, and with its version, namespace and releases for charts."""
    namespace = os.environ.get("HELM_NAMESPACE") or cluster.client.namespace or DEFAULT_NAMESPACE
    defaults = [f"--namespace={namespace}"]
    reading = options.reading
    if not options.is_version_given:
        kube = cluster.with_optional_apis(options.kube_versions[0])
        defaults.append(f"--kube-version={cluster.discovery.git_version}")  # A chart can test a suffix such as -eks.
        options = replace(options, kube_versions=[kube])
        reading = replace(reading, served_apis=cluster.apis(kube))
    helm_option = (*defaults, *reading.helm_option)
    name = releases.name_in(helm_option)
    if name or not releases.is_named(helm_option):
        installed = InstalledReleases(cluster, namespace_in(helm_option) or namespace, name, reading.notices)
        reading = replace(reading, find_release=installed.find)
    settings = replace(options.settings, helm_option=helm_option)
    return replace(options, reading=replace(reading, helm_option=helm_option), settings=settings)


def _rendered(
    options: Options, library: CRDLibrary, progress: Progress
) -> Iterator[tuple[Settings, Manifests, Manifests]]:
    """Yield the settings for each Kubernetes version, with the manifests to check and the existing objects.

    A chart can read the version, so the input is rendered again for each version if it depends on that.
    """
    others = [source for source in options.against if not source.startswith(sources.CLUSTER)]
    old_paths = [path for source in others for path in git.with_paths(source, options.paths, is_base=True)]
    must_render = True
    for kube in sorted(set(options.kube_versions)):
        if must_render:
            reading = replace(options.reading, kube=kube, is_validation=True)
            current_reading = replace(
                reading, is_update=bool(options.against), fail_on_unchecked=options.fail_on_unchecked
            )
            current = loading.load(options.paths, current_reading, progress, library)
            existing = loading.load(old_paths, replace(reading, is_base=True), progress, library)
            state = _read_clusters(options, current, existing)
            must_render = current.depends_on_version or existing.depends_on_version
        yield replace(options.settings, kube=kube, cluster=state), current, existing


def _read_clusters(options: Options, current: Manifests, existing: Manifests) -> ClusterState | None:
    """Add the live objects to the ``existing`` ones, and return what else the clusters have shown."""
    if not options.clusters:
        return None
    from crdkit.checkers.validate.live import objects as live_objects  # noqa: PLC0415 (start-up time)

    first = options.clusters[0]
    state = ClusterState(first.discovery, first.namespace, options.reading.served_apis)
    for cluster in options.clusters:
        existing.inputs += live_objects.read(cluster, current.inputs, state)
    return state


def _existing_inputs(existing: Manifests) -> list[Input]:
    """Return the existing objects, marked if they are from the base, and the errors of malformed files.

    An error in the base is left out, because the user cannot correct it there. `_add_uncompared` warns about it.
    """
    inputs = []
    for file, document in existing.inputs:
        is_in_base = file.startswith(tuple(existing.revisions))
        if isinstance(document, Document):
            inputs.append(Input(file, replace(document, is_in_base=is_in_base)))
        elif not is_in_base:
            inputs.append(Input(file, document))
    return inputs


def _add_uncompared(report: Report, existing: Manifests, current: Manifests, *, fail_on_unchecked: bool) -> None:
    """Count the parts of the earlier state that could not be read as unchecked, and warn about them.

    With ``fail_on_unchecked`` they are reported as errors later, so only those that never fail a run get a warning.
    """
    warnings = [(Subject(file, -1), f"not compared: {message}") for file, message in existing.notes]
    for subject, cause in _uncompared(existing, current):
        if not cause.is_expected:
            report.add_partial(subject, cause)
        if cause.is_expected or not fail_on_unchecked:
            warnings.append((subject, str(cause) if cause.reason is Reason.NOT_COMPARED else f"not compared: {cause}"))
    for subject, message in warnings:
        report.findings.append(Finding(subject, subject.line, Severity.WARNING, "", message, can_fail=False))


def _uncompared(existing: Manifests, current: Manifests) -> Iterator[tuple[Subject, Unchecked]]:
    """Yield each part of the earlier state that could not be read or rendered, with the cause.

    A part that fails in the ``current`` state too is left out, since it is reported there.
    """
    failing = {without_revision(file) for file, document in current.inputs if isinstance(document, DocumentError)}
    unrendered = {(without_revision(entry.file), entry.cause.reason) for entry in current.unrendered}
    for file, name, cause, line in existing.unrendered:
        if (without_revision(file), cause.reason) not in unrendered:
            yield Subject(file, -1, name, line), cause
    for file, document in existing.inputs:
        is_in_base = file.startswith(tuple(existing.revisions))
        if is_in_base and isinstance(document, DocumentError) and without_revision(file) not in failing:
            yield Subject(file, -1, "", document.line), Unchecked(Reason.NOT_COMPARED, str(document))


def _add_unrendered(report: Report, manifests: Manifests) -> None:
    """Add the input's files to a report, and count each unrendered object or directory as checked only in part.

    Unlike `Manifests.add_to`, this uses the subject under which the object, such as a HelmRelease, was validated, so
    that the report counts the object once.
    """
    report.files |= manifests.files
    subjects = {}
    for subject in (*report.checked, *report.skip_reasons):
        document = manifests.inputs[subject.number].document
        assert isinstance(document, Document)
        subjects[subject.file, display_name(document.value)] = subject
    for file, name, cause, line in manifests.unrendered:
        report.add_partial(subjects.get((file, name), Subject(file, -1, name, line)), cause)


def _has_releases(existing: Manifests) -> bool:
    """Return whether some objects were exported from a cluster in which Helm has installed them."""
    return any(releases.key_of(document.value) for document in documents.objects(existing.inputs))


def _add_unnamed_releases(report: Report, manifests: Manifests) -> None:
    """Count the objects whose names have Helm's placeholder as checked only in part, since they may exist."""
    for subject in report.checked:
        document = manifests.inputs[subject.number].document
        assert isinstance(document, Document)
        is_unnamed = document.template and not document.origin.release
        if is_unnamed and releases.DEFAULT_NAME in object_key(document.value).name:
            report.add_partial(subject, Unchecked(Reason.NOT_COMPARED, "the name of its release is not known"))
            report.add_hint("To find the existing objects of a release, add: --helm-option=--name-template=RELEASE")


def _hints(options: Options, manifests: Manifests) -> Iterator[str]:
    """Yield advice on the options that are missing or have no effect."""
    if any(entry.cause.reason is Reason.NEEDS_REMOTE for entry in manifests.unrendered):
        yield "To fetch the charts and bases that are not in the checkout, add: --allow-remote"
    yield from manifests.hints
    kinds = {group_kind(document.value) for document in documents.objects(manifests.inputs)}
    names = {name.lower(): name for kind in sorted(kinds) for name in (kind.kind, str(kind))}
    for ignored in options.settings.ignore_kinds:
        if not any(ignored in (kind.kind, str(kind)) for kind in kinds):
            # The cutoff 0.8 lets through a slip of a letter or two, such as "Isuer", but hardly another kind.
            similar = get_close_matches(ignored.lower(), names, 1, 0.8)
            suggestion = f"; did you mean {names[similar[0]]}?" if similar else ""
            yield f"--ignore-kind {ignored} matches no object{suggestion}"
