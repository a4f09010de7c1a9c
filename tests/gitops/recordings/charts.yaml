# Written by make differential-gitops GITOPS="--record". Do not edit.
defaults: {verdict: accepted}
invalid-defaults: {verdict: rejected, message: 'Error: INSTALLATION FAILED: server-side apply failed for object shop/web /v1,
    Kind=Service: Service "web" is invalid: [spec.ports[0].port: Invalid value: 80000: must be between 1 and 65535, inclusive,
    spec.ports[0].targetPort: Invalid value: 80000: must be between 1 and 65535, inclusive]'}
template-typo: {verdict: rejected, message: 'Error: INSTALLATION FAILED: web/templates/deployment.yaml:6:20 executing "web/templates/deployment.yaml"
    at <.Values.imgae.tag>: nil pointer evaluating interface {}.tag'}
dependency: {verdict: accepted}
dependency-and-template-typo: {verdict: rejected, message: 'Error: INSTALLATION FAILED: web/templates/deployment.yaml:6:20
    executing "web/templates/deployment.yaml" at <.Values.imgae.tag>: nil pointer evaluating interface {}.tag'}
dependency-defines-template: {verdict: accepted}
ci-values: {verdict: accepted}
ci-values-one-invalid: {verdict: rejected, message: 'Error: INSTALLATION FAILED: server-side apply failed for object shop/web
    /v1, Kind=Service: Service "web" is invalid: [spec.ports[0].port: Invalid value: 84430: must be between 1 and 65535, inclusive,
    spec.ports[0].targetPort: Invalid value: 84430: must be between 1 and 65535, inclusive]'}
ci-file-with-other-name: {verdict: accepted}
required-value: {verdict: accepted}
required-value-missing-in-ci-values: {verdict: rejected, message: 'Error: INSTALLATION FAILED: execution error at (web/templates/deployment.yaml:6:15):
    set owner'}
object-twice: {verdict: accepted}
crd-in-crds: {verdict: accepted}
crd-in-templates: {verdict: rejected, message: 'Error: INSTALLATION FAILED: unable to build kubernetes objects from release
    manifest: resource mapping not found for name: "small" namespace: "" from "": no matches for kind "Widget" in version
    "example.com/v1" ensure CRDs are installed first'}
unknown-field: {verdict: rejected, message: 'Error: INSTALLATION FAILED: server-side apply failed for object shop/web apps/v1,
    Kind=Deployment: failed to create typed patch object (shop/web; apps/v1, Kind=Deployment): .spec.replicaCount: field not
    declared in schema'}
null-unknown-field: {verdict: rejected, message: 'Error: INSTALLATION FAILED: server-side apply failed for object shop/web
    apps/v1, Kind=Deployment: failed to create typed patch object (shop/web; apps/v1, Kind=Deployment): .spec.replicaCount:
    field not declared in schema'}
repeated-env: {verdict: rejected, message: 'Error: INSTALLATION FAILED: server-side apply failed for object shop/web apps/v1,
    Kind=Deployment: failed to create typed patch object (shop/web; apps/v1, Kind=Deployment): .spec.template.spec.containers[name="web"].env:
    duplicate entries for key [name="MODE"]'}
too-large-release: {verdict: rejected, message: 'Error: INSTALLATION FAILED: create: failed to create: Secret "sh.helm.release.v1.web.v1"
    is invalid: data: Too long: may not be more than 1048576 bytes'}
