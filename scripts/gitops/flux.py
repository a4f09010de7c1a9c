"""Deploy a repository as Flux does.

Flux's controllers are published only as images. The flux command shares kustomize-controller's code for building,
normalizing and applying with a dry run, and Helm shares helm-controller's. Each other step is noted in the result.
"""

import shutil
from pathlib import Path
from typing import Any

from scripts.gitops.cluster import Cluster
from scripts.gitops.repositories import from_yaml, git, merge, to_yaml, write_files
from scripts.gitops.results import Rejected, Result

ROOT = "clusters/prod/sync.yaml"
SOURCE = "clusters/prod/source.yaml"
FIRST_STAGE = {"CustomResourceDefinition", "Namespace"}
DEFAULT_IGNORE_RULES = ".github/\n.gitlab-ci.yml\n.sops.yaml"
"""Those of source-controller's default rules that the cases use."""
POST_RENDERER = {
    "apiVersion": "v1",
    "type": "postrenderer/v1",
    "name": "kustomize",
    "version": "1.0.0",
    "runtime": "subprocess",
    "runtimeConfig": {"platformCommand": [{"command": "sh", "args": ["${HELM_PLUGIN_DIR}/render.sh"]}]},
}


class Flux:
    """Reconciles the Kustomization in `ROOT`, and then the Kustomizations and HelmReleases that it leads to."""

    def __init__(self, cluster: Cluster, repository: Path) -> None:
        self._cluster = cluster
        self._repository = repository
        self._artifact = cluster.directory / "artifact"
        self._plugin = cluster.directory / "plugins" / "kustomize"
        script = 'cd "$(dirname "$0")" && cat > rendered.yaml && kustomize build'
        write_files(self._plugin, {"plugin.yaml": POST_RENDERER, "render.sh": script})
        cluster.environment["HELM_PLUGINS"] = str(self._plugin.parent)
        components = from_yaml(cluster.run("flux", "install", "--export"))
        cluster.apply([item for item in components if item["kind"] in FIRST_STAGE])

    def deploy(self, result: Result) -> None:
        self._create_artifact(result)
        pending = from_yaml((self._repository / ROOT).read_text(encoding="utf-8"))
        done: set[tuple[str, str]] = set()
        while pending:
            item = _next_ready(pending, done, result)
            pending.remove(item)
            done.add((item["kind"], item["metadata"]["name"]))
            if item["kind"] == "HelmRelease":
                self._install(item, result)
                continue
            for child in self._reconcile(item, result):
                is_new = (child["kind"], child["metadata"]["name"]) not in done
                if is_new and child["kind"] in {"Kustomization", "HelmRelease"}:
                    pending.append(child)

    def _create_artifact(self, result: Result) -> None:
        """Copy the repository without the files that source-controller ignores."""
        (source,) = from_yaml((self._repository / SOURCE).read_text(encoding="utf-8"))
        rules = source["spec"].get("ignore", "")
        if not rules and not any(self._repository.rglob(".sourceignore")):
            rules = DEFAULT_IGNORE_RULES
        options = [f"--exclude={rule}" for rule in rules.splitlines()]
        ignored = git(self._repository, "ls-files", "-ci", "--exclude-per-directory=.sourceignore", *options).split()
        if self._artifact.exists():
            shutil.rmtree(self._artifact)
        shutil.copytree(self._repository, self._artifact, ignore=shutil.ignore_patterns(".git", ".sourceignore"))
        for name in ignored:
            result.note_imitated("source-controller leaves ignored files out of the artifact")
            (self._artifact / name).unlink(missing_ok=True)

    def _reconcile(self, kustomization: dict[str, Any], result: Result) -> list[dict[str, Any]]:
        self._cluster.apply([kustomization])
        path = self._artifact / kustomization["spec"]["path"]
        arguments = ["kustomization", kustomization["metadata"]["name"], f"--path={path}"]
        objects = from_yaml(self._cluster.run("flux", "build", *arguments))
        self._cluster.apply([item for item in objects if item["kind"] in FIRST_STAGE])
        # The exit status is 1 if objects would change, and higher if the dry run fails.
        self._cluster.run("flux", "diff", *arguments, "--progress-bar=false", success=(0, 1))
        # Later builds read variables and values from these.
        self._cluster.apply([item for item in objects if item["kind"] == "ConfigMap"])
        for item in objects:
            result.add(item)
        return objects

    def _install(self, release: dict[str, Any], result: Result) -> None:
        result.note_imitated("helm-controller runs the equivalent of helm install, with kustomize as a post-renderer")
        spec = release["spec"]
        name = release["metadata"]["name"]
        namespace = spec.get("targetNamespace", release["metadata"]["namespace"])
        if "targetNamespace" in spec:
            name = f"{namespace}-{name}"
        name = spec.get("releaseName", name)
        chart = self._package(spec["chart"]["spec"], result)
        kustomization = {"resources": ["rendered.yaml"]}
        for post_renderer in spec.get("postRenderers", []):
            kustomization |= post_renderer["kustomize"]
        write_files(self._plugin, {"kustomization.yaml": kustomization})
        options = [f"--namespace={namespace}", "--post-renderer=kustomize", "--take-ownership", "--values=-"]
        install = spec.get("install", {})
        if install.get("serverSideApply", True):
            options += ["--server-side=true", "--force-conflicts"]
        else:
            options.append("--server-side=false")
        if install.get("disableSchemaValidation"):
            options.append("--skip-schema-validation")
        if install.get("disableOpenAPIValidation"):
            options.append("--disable-openapi-validation")
        skips_crds = install.get("crds") == "Skip"
        if skips_crds:
            options.append("--skip-crds")
        self._cluster.run("helm", "install", name, chart, *options, stdin=to_yaml([self._values(release)]))
        manifests = from_yaml(self._cluster.run("helm", "get", "manifest", name, f"--namespace={namespace}"))
        if not skips_crds:
            manifests += from_yaml(self._cluster.run("helm", "show", "crds", chart))
        for manifest in manifests:
            result.add(manifest, namespace)

    def _package(self, chart: dict[str, Any], result: Result) -> Path:
        """Change a chart's version and default values as source-controller does, and return its directory."""
        directory = self._artifact / chart["chart"]
        suffixes = []
        if chart.get("reconcileStrategy") == "Revision":
            suffixes.append(git(self._repository, "rev-parse", "HEAD")[:12])
        if "valuesFiles" in chart:
            suffixes.append("1")  # The generation of the HelmChart.
            values: dict[str, Any] = {}
            for name in chart["valuesFiles"]:
                values = merge(values, *from_yaml((self._artifact / name).read_text(encoding="utf-8")))
            write_files(directory, {"values.yaml": values})
        if suffixes:
            result.note_imitated("source-controller adds the revision or the generation to the chart's version")
            (metadata,) = from_yaml((directory / "Chart.yaml").read_text(encoding="utf-8"))
            metadata["version"] += "+" + ".".join(suffixes)
            write_files(directory, {"Chart.yaml": metadata})
        return directory

    def _values(self, release: dict[str, Any]) -> dict[str, Any]:
        values: dict[str, Any] = {}
        for reference in release["spec"].get("valuesFrom", []):
            path = f"/api/v1/namespaces/{release['metadata']['namespace']}/configmaps/{reference['name']}"
            values = merge(values, *from_yaml(self._cluster.get(path)["data"]["values.yaml"]))
        return merge(values, release["spec"].get("values", {}))


def _next_ready(pending: list[dict[str, Any]], done: set[tuple[str, str]], result: Result) -> dict[str, Any]:
    """Return the first Kustomization or HelmRelease whose dependencies have been reconciled."""
    for item in pending:
        dependencies = {(item["kind"], dependency["name"]) for dependency in item["spec"].get("dependsOn", [])}
        if dependencies:
            result.note_imitated("the controllers wait until every object in dependsOn is ready")
        if dependencies <= done:
            return item
    raise Rejected(f"the dependencies of {pending[0]['metadata']['name']} never become ready")
