# Written by make differential-gitops GITOPS="--record". Do not edit.
statefulset-name-of-52-characters: {verdict: accepted}
statefulset-name-of-55-characters: {verdict: rejected, message: 'create Pod web-456789-123456789-123456789-123456789-123456789-1234-0
    in StatefulSet web-456789-123456789-123456789-123456789-123456789-1234 failed error: Pod "web-456789-123456789-123456789-123456789-123456789-1234-0"
    is invalid: metadata.labels: Invalid value: "web-456789-123456789-123456789-123456789-123456789-1234-656b6d6c54": must
    be no more than 63 characters'}
deployment-name-of-70-characters: {verdict: accepted}
baseline: {verdict: accepted}
baseline-with-host-network: {verdict: rejected, message: 'Error creating: pods "web-5b76fff564-rx5ws" is forbidden: violates
    PodSecurity "baseline:latest": host namespaces (hostNetwork=true)'}
restricted: {verdict: rejected, message: 'Error creating: pods "web-cf97f7765-7hm9n" is forbidden: violates PodSecurity "restricted:latest":
    allowPrivilegeEscalation != false (container "web" must set securityContext.allowPrivilegeEscalation=false), unrestricted
    capabilities (container "web" must set securityContext.capabilities.drop=["ALL"]), runAsNonRoot != true (pod or container
    "web" must set securityContext.runAsNonRoot=true), seccompProfile (pod or container "web" must set securityContext.seccompProfile.type
    to "RuntimeDefault" or'}
restricted-job: {verdict: rejected, message: 'Error creating: pods "web-xcfks" is forbidden: violates PodSecurity "restricted:latest":
    allowPrivilegeEscalation != false (container "web" must set securityContext.allowPrivilegeEscalation=false), unrestricted
    capabilities (container "web" must set securityContext.capabilities.drop=["ALL"]), runAsNonRoot != true (pod or container
    "web" must set securityContext.runAsNonRoot=true), seccompProfile (pod or container "web" must set securityContext.seccompProfile.type
    to "RuntimeDefault" or "Localhos'}
restricted-only-warns: {verdict: accepted}
limit-range: {verdict: accepted}
limit-above-maximum: {verdict: rejected, message: 'Error creating: pods "web-8494d979d7-6gl9z" is forbidden: maximum memory
    usage per Container is 1Gi, but limit is 2Gi'}
request-above-default-limit: {verdict: rejected, message: 'Error creating: Pod "web-77587f5d7f-78jtt" is invalid: spec.containers[0].resources.requests:
    Invalid value: "2Gi": must be less than or equal to memory limit of 1Gi'}
