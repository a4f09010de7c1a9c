"""What the stages of ``crdkit versions migrate-storage`` guarantee beyond the objects' values and managers."""

import json
import shlex
import stat
import subprocess
from collections import Counter
from pathlib import Path

import pytest
from click.testing import CliRunner

from crdkit.checkers.remote.client import ApiError, Client
from crdkit.cli.main import main
from scripts.support.crds import MERGE
from tests.support.checkers.migration import APPLY, BOOLEAN, INTEGER, STRING, installed_apps, keyed, struct
from tests.support.programs import needs_kubectl

pytestmark = pytest.mark.slow

LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
NAMES = {"prune": "deleteOrphans", "size": "replicas", "ports": "endpoints", "timeout": "timeoutSeconds"}
TIED = {"x-kubernetes-validations": [{"rule": "!has(self.prune) || !self.prune || self.image == 'pruner'"}]}
OLD = struct(prune=BOOLEAN, size=INTEGER, image=STRING, timeout=STRING, ports=keyed("name", port=INTEGER))
NEW = struct(
    deleteOrphans=BOOLEAN, replicas=INTEGER, image=STRING, timeoutSeconds=INTEGER, endpoints=keyed("name", port=INTEGER)
)


def converting(*forgotten):
    """Return a webhook that renames the fields and omits zeros, as one in Go does."""

    def convert(obj, api_version):
        names = NAMES if api_version.endswith("v2") else {new: old for old, new in NAMES.items()}
        spec = {names.get(name, name): value for name, value in obj.get("spec", {}).items() if value}
        if "timeoutSeconds" in spec:
            spec["timeoutSeconds"] = int(spec["timeoutSeconds"].removesuffix("s"))
        if "timeout" in spec:
            spec["timeout"] = f"{spec['timeout']}s"
        spec = {name: value for name, value in spec.items() if name not in forgotten}
        return obj | {"apiVersion": api_version, "spec": spec}

    return convert


@pytest.fixture
def apps(server, tmp_path):
    with installed_apps(server.url, tmp_path, {"v1": {"spec": OLD}, "v2": {"spec": NEW}}, converting()) as apps:
        yield apps


def switch(apps):
    apps.release("v2", v1=True, v2=True)


def kubectl(apps, *arguments, manifest=None):
    command = ["kubectl", f"--kubeconfig={apps.kubeconfig}", f"--cache-dir={apps.saved}-cache", *arguments]
    subprocess.run(command, input=json.dumps(manifest), text=True, check=True)


def record_requests(monkeypatch, apps, reject=lambda method, path: False):
    requests, call = [], Client.call

    def record(self, method, path, *arguments, **options):
        if self is not apps.client:
            if reject(method, path):
                raise ApiError(403, "forbidden", {})
            requests.append((method, path))
        return call(self, method, path, *arguments, **options)

    monkeypatch.setattr(Client, "call", record)
    return requests


@pytest.mark.parametrize("rules", [{}, TIED], ids=["free", "tied"])
@pytest.mark.parametrize(("name", "zero"), [("prune", False), ("size", 0), ("timeout", "")])
def test_a_forgotten_zero_stops_the_migration_and_an_omitted_one_does_not(apps, name, zero, rules):
    apps.schemas["v1"] = {"spec": OLD | rules}
    apps.apply("deployer", "v1", spec={name: zero, "image": "web"})
    apps.function = converting(NAMES[name])
    switch(apps)
    apps.assert_blocked(f"default/a: spec.{name} would be lost: it is {json.dumps(zero)}")
    apps.function = converting()
    assert apps.migrate().exit_code == 0


def test_a_derived_value_and_reformatted_yaml_are_no_loss_unlike_an_invented_value(apps):
    def convert(obj, api_version):
        spec = {name: value for name, value in obj.get("spec", {}).items() if name == "image"}
        if spec and api_version.endswith("v1"):
            spec = {"image": spec["image"].replace(": ", ":  "), "timeout": f"{spec['image'][-1]}s", "size": 1}
        return obj | {"apiVersion": api_version, "spec": spec}

    apps.function = convert
    apps.apply("deployer", "v1", spec={"image": "tag: 1"})
    switch(apps)
    apps.assert_blocked("default/a: spec.size would be added: no value comes back as 1")
    report = apps.migrate("--dry-run").stderr
    assert "warning: default/a: spec.timeout would be added" in report
    assert "warning: default/a: spec.image would be changed" in report


@pytest.mark.parametrize("selector", [{}, {"type": "SelfSigned"}])
def test_an_empty_member_of_a_union_must_stay(apps, selector):
    members = {"selfSigned": struct(crl=STRING), "vault": struct(path=STRING)}
    union = {"spec": struct(**members, **dict.fromkeys(selector, STRING))}
    apps.schemas = {"v1": union, "v2": union}
    apps.release("v1", v1=True, v2=True)
    apps.apply("deployer", "v1", spec={"selfSigned": {}, **selector})
    switch(apps)
    apps.assert_blocked("default/a: spec.selfSigned may change its meaning")


def test_an_omitted_zero_is_not_taken_for_another_field_that_the_webhook_adds(apps):
    schema = {"spec": struct(password=STRING, holdTime=STRING)}
    apps.schemas = {"v1": schema, "v2": schema}

    def convert(obj, api_version):
        spec = {name: value for name, value in obj.get("spec", {}).items() if value}
        return obj | {"apiVersion": api_version, "spec": {"holdTime": "0s"} | spec}

    apps.function = convert
    apps.release("v1", v1=True, v2=True)
    apps.apply("deployer", "v1", spec={"password": ""})
    switch(apps)
    assert apps.migrate().exit_code == 0


def test_an_object_takes_three_requests_even_with_zeros_and_new_defaults(apps, monkeypatch):
    monkeypatch.setattr("crdkit.checkers.versions.migration.objects._THREADS", 1)
    apps.schemas["v2"] = {"spec": struct(**NEW["properties"] | {"replicas": INTEGER | {"default": 1}})}
    for name in "abcd":
        apps.apply("deployer", "v1", name, spec={"prune": False, "image": name})
    switch(apps)
    requests = record_requests(monkeypatch, apps)
    assert apps.migrate().exit_code == 0
    counts = Counter(path.partition("?")[0].rpartition("/")[2] for _, path in requests)
    assert [counts[name] for name in "bcd"] == [3, 3, 3]


@needs_kubectl
def test_the_printed_command_restores_what_force_has_lost(apps):
    apps.schemas = {name: schema | {"status": struct(phase=STRING)} for name, schema in apps.schemas.items()}
    apps.release("v1", v1=True, v2=True)
    kubectl(apps, "apply", "-f", "-", manifest=apps.body("v1", "a", spec={"image": "web"}))
    apps.apply("deployer", "v1", spec={"size": 3, "image": "web"})
    apps.update("operator", "v1", status={"phase": "Up"})
    apps.function = converting("replicas")
    switch(apps)
    output = apps.migrate("--force").stdout
    assert apps.get()["spec"] == {"image": "web"}
    (file,) = apps.saved.iterdir()
    assert [stat.S_IMODE(path.stat().st_mode) for path in (apps.saved, file)] == [0o700, 0o600]
    apps.function = converting()
    command = shlex.split(output.partition("then twice: kubectl ")[2].splitlines()[0])
    for options in (["--subresource=status"], [], []):
        kubectl(apps, *command, *options)
    apps.assert_migrates()
    assert (apps.get()["spec"], apps.get()["status"]) == ({"replicas": 3, "image": "web"}, {"phase": "Up"})
    assert apps.owners()["deployer"]["f:spec"] == {"f:replicas": {}, "f:image": {}}
    assert LAST_APPLIED not in apps.get()["metadata"].get("annotations", {})


def test_a_second_run_keeps_the_first_file(apps):
    apps.apply("deployer", "v1", spec={"size": 3})
    switch(apps)
    apps.assert_migrates()
    apps.assert_migrates()
    assert sorted(json.loads(path.read_text())["apiVersion"][-2:] for path in apps.saved.iterdir()) == ["v1", "v2"]


def test_nothing_is_written_if_the_objects_cannot_be_saved(apps):
    apps.apply("deployer", "v1", spec={"size": 3})
    switch(apps)
    before = apps.get()
    apps.saved = apps.kubeconfig / "below-a-file"
    result = apps.migrate("--force")
    assert (result.exit_code, apps.get()) == (2, before)
    assert "pass --save-dir" in result.stderr


@needs_kubectl
@pytest.mark.parametrize("has_other_writer", [False, True])
@pytest.mark.parametrize("is_served", [True, False])
def test_kubectl_apply_removes_renamed_fields(apps, is_served, has_other_writer):
    ports = [{"name": "http", "port": 80}]
    kubectl(apps, "apply", "-f", "-", manifest=apps.body("v1", "a", spec={"size": 3, "image": "web", "ports": ports}))
    apps.update("other", "v1", spec={"timeout": "5s"})
    if has_other_writer:
        apps.update("scaler", "v2", spec={"replicas": 4, "endpoints": [{"name": "https", "port": 443}]})
    apps.release("v2", v1=is_served, v2=True)
    assert "would move the last-applied annotation of" in apps.migrate("--dry-run").stdout
    assert apps.migrate(*([] if is_served else ["--force"])).exit_code == 0
    applied = json.loads(apps.get()["metadata"]["annotations"][LAST_APPLIED])
    assert (applied["apiVersion"], sorted(applied["spec"])) == ("example.com/v2", ["endpoints", "image", "replicas"])
    assert [name for name, fields in apps.owners().items() if "f:metadata" in fields] == ["kubectl-client-side-apply"]
    kubectl(apps, "apply", "-f", "-", manifest=apps.body("v2", "a", spec={"image": "web"}))
    assert apps.get()["spec"] == {"image": "web", "timeoutSeconds": 5}


def create_child(apps, operation):
    uid = apps.apply("deployer", "v1", spec={"size": 3})["metadata"]["uid"]
    reference = {"apiVersion": "example.com/v1", "kind": apps.singular.title(), "name": "a", "uid": uid}
    child = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": apps.singular, "ownerReferences": [reference]},
    }
    path = f"{CONFIG_MAPS}/{apps.singular}"
    if operation == "Apply":
        return path, apps.client.call("PATCH", f"{path}?fieldManager=operator", child, content_type=APPLY)
    return path, apps.client.call("POST", f"{CONFIG_MAPS}?fieldManager=operator", child)


def diff(apps, *options):
    new = Path(f"{apps.saved}.json")
    new.write_text(json.dumps(apps.manifest("v2", {"v2": True})))
    runner = CliRunner(env={"KUBECONFIG": str(apps.kubeconfig)})
    return runner.invoke(main, ["diff", "cluster:", str(new), "--objects=cluster:", *options], catch_exceptions=False)


@pytest.mark.parametrize("operation", ["Apply", "Update"])
def test_an_owner_reference_is_repaired_and_keeps_its_manager(apps, operation):
    path, before = create_child(apps, operation)
    switch(apps)
    child = f"ConfigMap default/{apps.singular}"
    assert f"{child} depends on a version that is no longer served" in diff(apps).stdout
    assert f"would move the ownerReference of {child} from v1 to v2" in apps.migrate("--dry-run").stdout
    assert apps.client.call("GET", path) == before
    apps.assert_migrates()
    after = apps.client.call("GET", path)["metadata"]
    assert after["ownerReferences"] == [before["metadata"]["ownerReferences"][0] | {"apiVersion": "example.com/v2"}]
    assert [entry | {"time": ""} for entry in after["managedFields"]] == [
        entry | {"time": ""} for entry in before["metadata"]["managedFields"]
    ]
    assert "0 of 1 objects affected" in diff(apps).stdout


def test_a_child_that_cannot_be_repaired_keeps_the_old_version(apps, monkeypatch):
    create_child(apps, "Update")
    switch(apps)
    record_requests(monkeypatch, apps, lambda method, path: method == "PATCH" and "configmaps" in path)
    result = apps.migrate()
    assert (result.exit_code, apps.stored_versions()) == (1, ["v1", "v2"])
    assert "cannot repair the ownerReference of ConfigMap" in result.stderr
    assert "v1 cannot be removed yet" in result.stderr
    assert (apps.migrate("--force").exit_code, apps.stored_versions()) == (0, ["v2"])


def test_a_child_is_not_written_before_its_own_crd_is_qualified(apps, server, tmp_path):
    uid = apps.apply("deployer", "v1", spec={"size": 3})["metadata"]["uid"]
    switch(apps)
    references = [{"apiVersion": "example.com/v1", "kind": apps.singular.title(), "name": "a", "uid": uid}]
    with installed_apps(server.url, tmp_path, apps.schemas, converting("replicas")) as children:
        children.apply("operator", "v1", spec={"size": 3}, metadata={"ownerReferences": references})
        switch(children)
        assert f"migrate {children.name} too" in apps.migrate().stderr
        assert children.client.call("GET", children.path("v1"))["spec"] == {"size": 3}
        children.function = converting()
        assert apps.migrate(children.name).exit_code == 0


def test_a_child_is_written_in_its_storage_version(apps, server, tmp_path):
    uid = apps.apply("deployer", "v1", spec={"size": 3})["metadata"]["uid"]
    switch(apps)
    references = [{"apiVersion": "example.com/v1", "kind": apps.singular.title(), "name": "a", "uid": uid}]
    with installed_apps(server.url, tmp_path, apps.schemas, converting("replicas")) as children:
        children.apply("operator", "v1", spec={"size": 3}, metadata={"ownerReferences": references})
        apps.assert_migrates()
        assert children.client.call("GET", children.path("v1"))["spec"] == {"size": 3}


def test_a_child_whose_owner_is_gone_is_handed_to_the_garbage_collector_only_when_forced(apps):
    path, before = create_child(apps, "Update")
    apps.client.call("DELETE", apps.path("v1"))
    switch(apps)
    for result in (apps.migrate("--dry-run"), apps.migrate()):
        assert result.exit_code == 1
        assert "its owner is gone, so the garbage collector would delete it" in result.stderr
    assert apps.client.call("GET", path) == before
    assert "repaired 1 ownerReference" in apps.migrate("--force").stdout


def test_a_new_default_of_a_renamed_field_that_cannot_be_added_is_no_loss(apps):
    rule = {"x-kubernetes-validations": [{"rule": "has(self.size) == has(oldSelf.size)"}]}
    apps.schemas = {"v1": {"spec": OLD | rule}, "v2": {"spec": struct(image=STRING, replicas=INTEGER | {"default": 1})}}
    apps.apply("deployer", "v1", spec={"image": "web"})
    switch(apps)
    assert apps.migrate().exit_code == 0


@pytest.mark.parametrize("is_custom", [True, False])
def test_a_create_keeps_the_entries_that_it_sends_for_other_fields(apps, is_custom):
    """The dry run of a copy relies on that."""
    fields = {"f:metadata": {"f:labels": {"f:set": {}, "f:unset": {}}}}
    body = apps.body("v1", "copy") if is_custom else {"apiVersion": "v1", "kind": "ConfigMap"}
    entry = {"manager": "earlier", "operation": "Apply", "apiVersion": body["apiVersion"], "fieldsType": "FieldsV1"}
    body["metadata"] = {"name": "copy", "labels": {"set": "a"}, "managedFields": [entry | {"fieldsV1": fields}]}
    path = apps.path("v1", "")[:-1] if is_custom else CONFIG_MAPS
    entries = apps.client.call("POST", f"{path}?dryRun=All&fieldManager=creator", body)["metadata"]["managedFields"]
    assert {entry["manager"]: entry["fieldsV1"]["f:metadata"]["f:labels"] for entry in entries} == {
        "earlier": {"f:unset": {}},
        "creator": {".": {}, "f:set": {}},
    }


def test_what_may_not_be_listed_is_unchecked(apps, monkeypatch):
    create_child(apps, "Update")
    switch(apps)
    record_requests(monkeypatch, apps, lambda _, path: "/configmaps?" in path)
    result = apps.migrate()
    assert result.exit_code == 0
    assert "not checked, so an old version may still be in use: cannot list configmaps: forbidden" in result.stderr
    apps.release("v2", v1=False, v2=True)
    result = diff(apps)
    assert "cannot list configmaps" in result.stderr
    assert "review      spec.versions[v1]: unserved version removed" in result.stdout
    assert "cannot list configmaps" in diff(apps, "--fail-on=unchecked").stdout


def test_an_admission_rule_keeps_the_old_version_until_it_is_corrected(apps):
    apps.apply("deployer", "v1", spec={"size": 3})
    switch(apps)
    rule = {
        "apiGroups": ["example.com"],
        "apiVersions": ["v1"],
        "operations": ["*"],
        "resources": [f"{apps.singular}s"],
    }
    spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "true"}]}
    policies = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies"
    apps.client.call("POST", policies, {"metadata": {"name": apps.singular}, "spec": spec})
    result = apps.migrate()
    assert (result.exit_code, apps.stored_versions()) == (1, ["v1", "v2"])
    assert f"ValidatingAdmissionPolicy {apps.singular}: its rule or paramKind has v1" in result.stderr
    assert "1 of 2 objects affected" in diff(apps).stdout
    assert [apps.migrate(*options).exit_code for options in (["--force"], [], ["--dry-run"])] == [0, 1, 1]
    apps.release("v2", v1=False, v2=True)
    without_names = ["versions", "migrate-storage", f"--kubeconfig={apps.kubeconfig}", "--dry-run"]
    assert f"ValidatingAdmissionPolicy {apps.singular}" in CliRunner().invoke(main, without_names).stderr
    rule["apiVersions"] = ["v2"]
    apps.client.call("PATCH", f"{policies}/{apps.singular}", {"spec": spec}, content_type=MERGE)
    apps.assert_migrates()
