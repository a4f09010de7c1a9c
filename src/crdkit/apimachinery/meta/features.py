"""Every behaviour that differs between Kubernetes releases. Test for one with ``kube.has(Feature.WATCH_LIST)``.

No other module compares versions. The built-in kinds, fields and feature gates of each release are in the data files
of `crdkit.apimachinery.scheme`. ``docs/development/releases.md`` describes how to add a release.
"""

import enum
from typing import Final, NamedTuple

Release = tuple[int, ...]
"""The numbers of a release, such as ``(1, 36)`` or ``(1, 36, 3)``."""


class FirstReleases:
    """The releases that first had a change to Kubernetes, oldest first, such as ``"1.35.4 1.36.1 1.37"``.

    Every release from the last one on has the change. Each other one is a backport, which only the later patch
    releases of the same minor release have too.
    """

    def __init__(self, releases: str) -> None:
        *self._backports, self._first = (tuple(map(int, release.split("."))) for release in releases.split())

    def is_in(self, release: Release) -> bool:
        """Return whether a release has the change."""
        if release >= self._first:
            return True
        return any(release[:2] == backport[:2] and release >= backport for backport in self._backports)


class Feature(enum.Enum):
    """A behaviour of kube-apiserver that only some Kubernetes releases have.

    Each member gives the `FirstReleases` with the behaviour, a description and, optionally, the first ones without it.
    """

    # Error messages
    JSON_ERROR_VALUES = "1.34", "Field errors show null and composite values as JSON instead of Go syntax."
    SINGULAR_LIMIT_UNITS = "1.34", 'A limit of one reads "1 byte" or "1 item".'
    SHORT_ERROR_DETAILS = "1.34", "Error details do not repeat the field name or the error type."
    LABEL_LENGTH_IN_BYTES = "1.35", 'Label length errors say "bytes" instead of "characters".'
    LABEL_KEY_WORDING = "1.35", 'Errors say "a valid label key" instead of "a qualified name".'
    NESTED_DECODE_ERROR_PATHS = "1.35", "JSON type errors name embedded structs and fields inside custom-decoded types."
    RULE_ERRORS_SHOW_VALUE = "1.35", "A failed validation rule shows the value instead of its type."
    INDEXED_OWNER_ERRORS = "1.37", "Owner reference errors have an index and report empty fields as required."
    REQUIRED_CONDITION_FIELDS = "1.37", "Conditions report empty fields as required, and duplicates by item."
    DECLARATIVE_ERRORS = "1.37", "Errors of built-in kinds are not repeated, and some are reworded and listed last."
    DECLARATIVE_METADATA_ERRORS = "1.38", "Some errors in metadata and conditions are reworded and listed last."
    JSON_ERRORS_NAME_ITEMS = "1.38", "The error for an operation of a JSON Patch that is no object has its index."
    TOO_FEW_ERRORS = "1.38", 'minItems and minProperties give "Too few", and minLength gives "Too short".'
    UPDATES_VALIDATED_ONCE = "1.35", "Updates of volume claims and several other kinds list each cause once."
    JSON_DIFFS = "1.34", "The error for a changed immutable spec has a unified diff of JSON."
    ALIGNED_INTERNAL_TYPES = "1.37", "Errors show the fields of pods and volumes where the public types have them."
    IMMUTABLE_REFERENCE_WORDING = "1.37", "The errors for a changed roleRef or providerID have the standard wording."
    ACCESS_REVIEW_UNION_ERRORS = "1.37", "An access review without exactly one request has an error at its spec."
    MORE_DECLARATIVE_ERRORS = "1.38", "Declarative validation rewords more errors, such as those of immutable fields."
    MASTER_LABEL_WARNING = "1.38", "The warning about the master role of a node says since when it is deprecated."

    # CRDs and schemas
    NAMES_ACCEPTED_RESTORED = "1.38", "A CRD whose NamesAccepted condition is not true gets its names checked again."
    CRD_OBSERVED_GENERATION = "1.36", "The observedGeneration in a CRD's status and conditions is kept."
    NAME_FORMATS = "1.35", "The string formats k8s-short-name and k8s-long-name are validated."
    TYPED_FORMATS = "1.36", "A format applies only to its own type, and numbers must fit their format."
    SYMMETRIC_INTEGER_TOLERANCE = "1.37", "The tolerance for floats that count as integers applies on both sides."
    STRUCTURAL_DOCUMENTATION = "1.36", "Structural schemas keep, and OpenAPI publishes, example and externalDocs."
    UNKNOWN_FORMAT_WARNINGS = "1.34", "Writing a CRD with an unrecognized format returns a warning."
    FORMAT_WARNINGS_IGNORE_TYPE = "1.34", "Every format but those of strings causes a warning, even int32.", "1.34.1"
    NON_SCALAR_SET_WARNINGS = "1.37", "Writing a CRD with a set of objects or arrays returns a warning."
    CRD_TABLE_COLUMNS = "1.37", "The table of CRDs shows their scope, versions and names."
    MIGRATION_UPDATES_CRD = "1.36", "A storage version migration updates the CRD's conditions and storedVersions."
    MIGRATION_RUNS_AT_ONCE = "1.36", "A migration is Running before its resource is found, with other reasons."
    MIGRATION_OPTIONAL_VERSION = "1.36", "A migration's status needs no resourceVersion, so it can fail early."
    FAILED_MIGRATION_KEEPS_VERSIONS = "1.38", "A migration that has failed leaves a CRD's storedVersions alone."
    MIGRATION_SUCCESS_MESSAGE = "1.37", "The Succeeded condition of a migration has a message."
    MIGRATION_API_BY_DEFAULT = "1.37", "StorageVersionMigration is served without being enabled."
    TERMINATING_CRD_FORBIDS_CREATE = "1.34", "Creating under a terminating CRD is 403 instead of 405, even by apply."
    BLANK_CA_BUNDLE_IS_SERVED = "1.34", "A CRD whose conversion caBundle is only white space accepts requests."
    CRD_PRECONDITION_WORDING = "1.37", "The error for a failed precondition of a CRD's deletion is in lower case."
    DELETED_CRD_IS_TERMINATING = "1.37", "A CRD with a deletionTimestamp rejects creates even after its cleanup."

    # CEL
    CEL_SEMVER = "1.33", "The semver library is available."
    CEL_LIST_EXTENSIONS = "1.34", "The extended list library is available."
    CEL_INCLUDES = "1.37", "The includes function is available."
    CEL_QUOTED_FIELD_NAMES = "1.37", "A field name can be quoted with backticks, even in a new expression."
    CEL_BOUNDED_NAMES = "1.37", "Cost estimates assume that metadata.name has at most 253 characters."
    CEL_BOUNDED_INT_OR_STRING = "1.34", "Cost estimates use the maxLength of an int-or-string field."
    CEL_EMPTY_LAST_INDEX_OF = "1.34", "lastIndexOf on an empty string returns -1 instead of failing."
    CEL_NULL_PROPERTY_EQUALITY = "1.34", "An object with a null property can equal another object."
    CEL_STRING_MATCH_COSTS = "1.37", "startsWith and endsWith are charged by the affix, and matches(a, b) by both."
    CEL_CHECKED_SEARCH_OFFSET = "1.37", "A search for an empty substring never returns an index outside the string."
    CEL_CHECKED_LIST_SIZES = "1.37", "lists.range rejects bad sizes, and flatten charges a negative depth like 1."
    CEL_NO_INT_DURATION = "1.37", "duration(int), which always failed, no longer compiles."
    CEL_STRICT_OPTIONALS = "1.37", "or and orValue fail on a value that is not optional; optional_type has a parameter."
    CEL_STRICT_SCOPES = "1.37", "A loop variable hides qualified names such as net.IP, and a leading dot skips it."
    CEL_STRICT_LIST_TYPES = "1.37", "Sets compare CEL values, and no set or map list equals a list with duplicates."
    CEL_IS_MASK = "1.38", "The isMask function of a CIDR is available."
    CEL_NAME_SUGGESTIONS = "1.38", "The error for an undeclared name suggests similar ones, and names no container."
    CEL_REVISED_ESTIMATES = (
        "1.38",
        "Cost estimates count each selection, and bound types and the parts of URLs.",
    )
    CEL_ERRORS_SKIP_CALLS = "1.38", "An argument that fails ends its call, which then costs nothing."
    CEL_ABSOLUTE_TYPE_NAMES = "1.38", "A type can be named with a leading dot where a loop variable hides it."
    CEL_UNORDERED_NAN = "1.38", "An ordering operator gives false for NaN instead of an error."
    CEL_FULL_INT64_QUANTITIES = "1.38", "A quantity with 19 digits is an integer if it fits into an int64."
    STRICT_URL_PORTS = "1.36", "A URL's host may contain only one colon (Go 1.26)."
    STRICT_PORTS_ONLY_FOR_HTTP = "1.38", "Unless its scheme is http or https, a URL may list several hosts with ports."
    PLAIN_MAC_ADDRESSES = "1.38", "The format mac accepts an address without separators."
    STRICT_URL_BRACKETS = "1.33.6 1.34.2", "Brackets in a URL's host may enclose only an IPv6 address (Go 1.24.8)."

    # Requests
    UNKNOWN_PATH_STATUS = "1.38", "The 404 for an unknown path is a Status instead of plain text."
    DELETION_RESOURCE_VERSION = "1.38", "The response to a deletion has the resourceVersion of that deletion."
    OBJECTS_READ_FROM_CACHE = "1.38", "Gets, updates and deletions read their object from the watch cache."
    INVALID_GET_VERSION_REJECTED = "1.38", "A get with a malformed resourceVersion is 422 instead of 500."
    SHARDING = "1.38", "A shardSelector filters lists and watches."
    OMIT_NULL_CREATION_TIMESTAMP = "1.34", "An unset creationTimestamp is omitted instead of null."
    WATCH_LIST = "1.34", "Watches support sendInitialEvents, and default to it without a resourceVersion."
    API_SERVICE_ENDPOINT_SLICES = "1.34", "An APIService's availability depends on EndpointSlices, not Endpoints."
    API_SERVICE_CHECK_VERIFIES_TLS = "1.36", "An APIService is available only if its caBundle verifies its server."
    EXACT_LIST_WAITS = "1.34", "A list at an exact future resourceVersion waits for it before failing."
    LIST_FROM_SNAPSHOTS = "1.34", "The watch cache serves lists with a continue token or an exact resourceVersion."
    UNTYPED_CACHE_ERRORS = "1.37", "The error of a watch cache that cannot be filled does not name the kind."
    LIST_ERROR_NAMES_OBJECT = "1.37", "The message of a list with corrupt objects includes the first one's error."
    UNSAFE_DELETION = "1.37", "An object that cannot be converted is reported as corrupt, and can be deleted unread."
    UNSAFE_DELETION_DRY_RUN = "1.37", "An unsafe deletion can be a dry run."
    UNSAFE_DELETION_CONFLICTS = "1.37", "The unsafe deletion of a readable or missing object is 409 or 404, not 422."
    BAD_DELETE_OPTIONS_ARE_400 = "1.35", "An undecodable DeleteOptions body is 400 instead of 500."
    NOT_FOUND_BEFORE_UID_CHECK = "1.34", "Updating a missing object is 404 even if the request has a UID."
    UPDATE_WITHOUT_NAMESPACE = "1.37", "An object can be updated after its namespace has been removed."
    CREATE_ON_UPDATE_WIPES_METADATA = "1.37", "An apply or PUT that creates an object ignores its deletionTimestamp."
    JSON_PATCH_REJECTS_SCALAR_ROOT = (
        "1.35",
        "Replacing the whole document with a scalar fails instead of being ignored.",
    )
    PATCH_SYNTAX_CHECKED_FIRST = "1.37", "A malformed patch is 400 even for a missing object, with other messages."
    NEGOTIATE_BEFORE_LIST_OPTIONS = "1.36", "Lists and watches check the Accept header before their options."
    NO_SERVICE_ACCOUNT_SECRETS_COLUMN = "1.35", "The table of ServiceAccounts has no Secrets column."
    SHARD_SELECTOR = "1.36", "OpenAPI documents the shardSelector list parameter."
    OPENAPI_OMITS_ELEMENT_DEFAULTS = "1.37", "Schemas of built-in list items and map values have no default."

    # Pods
    NO_APPARMOR_ANNOTATIONS = "1.34", "A new pod's AppArmor fields are not copied to annotations."
    SEARCH_DOMAIN_PATTERN = "1.34", "The error for a DNS search domain quotes the pattern that allows underscores."
    POD_LEVEL_RESOURCES = "1.34", "A pod can have requests and limits of its own."
    SPREAD_SELECTOR_MERGE = "1.34", "A new pod's spread constraints absorb matchLabelKeys into their selectors."
    MEMORY_LIMIT_DECREASE = "1.34", "A resize can add or lower a memory limit without restarting the container."
    USER_NAMESPACES_FORBID_DEVICES = "1.34", "A pod in a user namespace cannot have volumeDevices."
    DROP_CONTAINER_RESTART_POLICY = "1.34", "Unsupported container restart policies are dropped, not rejected.", "1.35"
    FAILED_CONTAINER_STATUS = "1.35", "The Status column of a pod prefers a failed container to a completed one."
    CONTAINER_RESTART_RULES = "1.35", "Any container can have a restart policy and restart rules."
    ENV_FILES = "1.35", "An environment variable can come from a file."
    IMAGE_VOLUMES = "1.35", "A volume can be an OCI image."
    BINDING_COPIES_LABELS = "1.35", "A Binding's labels are copied to the pod."
    BINDING_CLEARS_NOMINATION = "1.35", "A pod that is bound to a node has no nominatedNodeName."
    POD_ERROR_WORDING = "1.35", "Some errors about tolerations and CSI driver names are reworded."
    EVICTION_CAUSES = "1.35", "A blocked eviction explains why a budget with enough healthy pods denies it."
    RESTART_ERROR_WORDING = "1.36", "The error for a resize policy says that it is the pod's restartPolicy."
    RESTART_ALL_CONTAINERS = "1.36", "A restart rule can restart the whole pod."
    POD_LEVEL_RESIZE = "1.36", "Pod-level resources can be resized."
    INIT_CONTAINER_RESIZE = "1.36", "Init containers other than sidecars can be resized."
    RESIZE_MUST_FIT_NODE = "1.36", "A bound pod can be resized only on a Linux node that is large enough."
    NODE_DECLARED_FEATURES = "1.36", "Kubelets declare their features, and some resizes need one of them."
    STRICT_IP_VALIDATION = "1.36", "Ambiguous IP addresses and CIDRs are rejected instead of causing a warning."
    TEMPLATE_IMAGE_VOLUME_REFERENCE = "1.37", "An image volume needs a reference in a pod template too."
    EMPTY_POD_RESOURCES_IGNORED = "1.37", "Empty pod-level resources do not determine the QoS class."
    LATE_POD_LEVEL_DEFAULTS = "1.37", "Pod-level requests and limits are defaulted after admission, and never dropped."
    RESIZE_WITH_CLAIMS = "1.37", "A container that uses resource claims can be resized."
    SELINUX_MOUNT_OPTION = "1.37", "A pod's seLinuxChangePolicy can be MountOption."
    SYS_ADMIN_WITHOUT_ESCALATION = "1.37", "An update can forbid privilege escalation if the pod has CAP_SYS_ADMIN."
    UNSIGNED_STATUS_UID = "1.37", "The user ID in a container's status can be any unsigned 32-bit integer."
    STATUS_KEEPS_CLAIMS = "1.37", "A status update that omits the statuses of a pod's resource claims keeps them."
    CLAIM_STATUS_ERROR_PATH = "1.36", "An invalid resourceClaimName in a pod's status is reported at that field."
    EXTENDED_RESOURCE_HEALTH = "1.37", "A container's status can report on the claim for its extended resources."
    BINDING_VALIDATES_NODE_NAME = "1.37", "The target of a Binding must be a valid node name."
    BINDING_VALIDATES_METADATA = "1.35.11 1.36.7 1.37.3", "A Binding's labels and annotations are validated."
    FORBIDDEN_EVICTION_CAUSE = "1.37", "An eviction that is forbidden by a budget's pending evictions has a cause."
    POD_ACTION_RESOURCE_VERSION = "1.38", "The Status of a binding or an eviction has the pod's resourceVersion."
    STOP_SIGNALS = "1.38", "A container can have a stopSignal."
    PROBE_PROTOCOL = "1.38", "An httpGet action has a protocol, which a Pod defaults to HTTP1."
    INIT_LIMITS_FIT_POD = "1.38", "An init container's limits may not exceed those of its pod."
    PARTIAL_LIMITS_IGNORED = "1.38", "A pod has a total CPU or memory limit only if all containers have one."
    LIMIT_ONLY_RESOURCES = "1.38", "The resources swap and pids are reserved, and have no requests."
    SECCOMP_UNION = "1.38", "The oci field of a seccomp profile goes with the type OCI, which is still rejected."
    RESIZE_MEMORY_VOLUMES = "1.38", "A resize can change the sizeLimit of an emptyDir volume in memory."
    RESIZE_ERRORS_IN_STAGES = "1.38", "A resize that is otherwise invalid has no errors for immutable fields."
    RESIZE_WITHOUT_STATUS = "1.38", "A pod can be resized even if its containers' statuses show no resources."
    ADMIT_ONLY_CHANGED_AMOUNTS = "1.38", "A LimitRange or the size of a node does not reject unchanged amounts."
    CONTAINER_NAME_IN_STATUS = "1.38", "A new ephemeral container cannot have the name of a container status."
    POD_UPDATE_LISTS_PLACEMENT = "1.38", "The error for a changed pod spec lists the mutable scheduling fields."

    # Nodes and their policies
    RUNTIME_HANDLER_REQUIRED = "1.36", "An empty RuntimeClass handler is a required value instead of an invalid one."
    RUNTIME_TOLERATION_PATHS = "1.35", "The errors for a RuntimeClass's tolerations name that field only once."
    QUOTA_LIMIT_WARNINGS = "1.35", "Creating a quota whose requests exceed its limits returns a warning."
    QUOTA_CHECKS_POD_LEVEL = "1.38", "Pod-level resources exempt containers from a quota only for those resources."
    EMPTY_RUNTIME_FIELDS_ADMITTED = "1.38", "Admission treats an empty runtimeClassName or overhead as unset."
    PRIORITY_IMMUTABLE_WORDING = "1.38", "A change to the value of a PriorityClass has the standard wording."
    SCHEDULER_HIDES_TAINTS = "1.34.2", "The message about an unschedulable pod does not name the untolerated taints."

    # Workloads and autoscalers
    COMPOSITE_GROUP_PROTECTION = "1.38", "A CompositePodGroup gets a protection finalizer, as a PodGroup does."
    POD_GROUP_POLICY_RULES = "1.38", "The policies of pod groups and their templates must agree, and nest 5 deep."
    STATEFUL_SET_VALIDATES_TEMPLATES = "1.34", "The pod spec and claim templates of a StatefulSet are validated."
    ON_DELETE_UPDATE_COMPLETES = "1.37", "A StatefulSet's currentRevision advances with the OnDelete strategy too."
    STATEFUL_SET_IMMUTABLE_FIELDS = "1.37", "Each changed immutable field of a StatefulSet has an error of its own."
    STATEFUL_SET_RECREATE = "1.38", "A StatefulSet's update strategy can be Recreate."
    POD_GROUP_ANNOTATIONS = "1.38", "The annotations that name a workload's pod group are validated and immutable."
    MUTABLE_SUSPENDED_JOBS = "1.36", "A suspended Job's placement and resources may change, even after it has run."
    JOB_CHANGES_NEED_CONDITION = "1.36", "A Job's template can change only with the Suspended condition.", "1.36.2"
    JOB_RESUME_RESETS_START_TIME = "1.33.6 1.34.2", "The status update that resumes a Job may change its startTime."
    JOB_COMPLETES_UNSTARTED = "1.33.3", "A suspended Job with 0 completions can finish without a startTime."
    JOB_START_TIME_WORDING = "1.36", "Changing a Job's startTime is an invalid value instead of a required one."
    JOB_UPDATE_VALIDATED_ONCE = "1.37", "An update of a Job does not repeat the checks of a new one."
    HPA_VALIDATES_API_VERSION = "1.34", "The apiVersion of an object that an autoscaler refers to is validated."
    HPA_MAX_REPLICAS_REQUIRED = "1.36", "An autoscaler's maxReplicas of 0 is reported as a required value."
    HPA_SCALE_TO_ZERO = "1.37", "An autoscaler's minReplicas may be 0."
    HPA_GENERATION = "1.37", "Autoscalers have a generation."

    # Networking and storage
    PREFER_SAME_TRAFFIC_DISTRIBUTION = "1.34", "Services can prefer the same zone or node; endpoints have node hints."
    HEADLESS_SERVICE_WARNINGS = "1.34", "Fields that a headless Service ignores cause warnings."
    HEADLESS_SERVICE_ALWAYS_WARNS = "1.34", "Even a headless Service's sessionAffinity None causes a warning.", "1.34.2"
    PREFER_CLOSE_DEPRECATED = "1.35", "The traffic distribution PreferClose causes a warning."
    EXTERNAL_IPS_DEPRECATED = "1.36", "A Service's externalIPs cause a warning."
    SERVICE_CIDR_IGNORES_STATUS = "1.36", "The status of a ServiceCIDR can be written only through /status."
    RELAXED_SERVICE_NAMES = "1.36", "The name of a Service may begin with a digit."
    SERVICE_DELETION_KEEPS_ENDPOINTS = "1.37", "Only a controller deletes the Endpoints of a deleted Service."
    END_PORT_ERROR_VALUE = "1.37", "The error for a NetworkPolicy's endPort shows that value instead of the port."
    POLICY_UPDATE_VALIDATED_ONCE = "1.36", "Updates of NetworkPolicies and CSINodes list each cause once."
    ATTACHMENT_UPDATE_CHECKS_NAMES = "1.36", "An update of a VolumeAttachment validates the driver and volume names."
    CSI_TOKEN_SECRETS = "1.35", "A CSIDriver that requests tokens outside its secrets causes a warning."
    VOLUME_LIMIT_SCALING = "1.37", "A CSIDriver's preventPodSchedulingIfMissing defaults to false."
    MUTABLE_CSI_NODE_ALLOCATABLE = "1.35", "CSI drivers can update how many volumes a node supports."
    STORAGE_CLASS_IMMUTABLE_WORDING = "1.36", 'Changes to a StorageClass fail with "field is immutable".'
    STORAGE_ERROR_WORDING = "1.38", "Errors about attachRequired, negative sizes and a missing class are corrected."

    # Dynamic resource allocation
    DEVICE_ERROR_PATHS = "1.35", "Duplicates are reported at the list item."
    DEVICE_KEY_ERROR_PATHS = "1.36", "The invalid name of an attribute, capacity or counter is reported at its map."
    DEVICE_ATTRIBUTE_WORDING = "1.35", "The errors for an attribute without a value or a domain are reworded."
    SEPARATE_COUNTER_SLICES = "1.35", "Shared counters have ResourceSlices of their own, with other limits."
    DEVICE_TAINT_EFFECT_NONE = "1.35", "A device can have 16 taints instead of 4, and their effect can be None."
    CLAIM_STATUS_PERMISSIONS = "1.36", "Allocating a claim and reporting on its devices need permissions of their own."
    ALLOCATED_TOLERATIONS_VALIDATED = "1.37", "The tolerations in a claim's allocation are validated."
    CAPACITY_DEFAULT_ERROR_PATH = "1.37", "A default outside a capacity's validRange is not reported at the bound."
    CAPACITY_RANGE_FITS_INT64 = "1.37", "The integers in a validRange with a step must be non-negative int64 values."
    CLAIM_QUOTA_EXTENDED_RESOURCES = "1.35", "With DRAExtendedResource, a quota counts devices as extended resources."
    DRIVER_CASE_WARNING = "1.35", "A ResourceSlice whose driver has capital letters causes a warning."
    SLICE_POOL_SELECTOR = "1.37", "ResourceSlices can be selected by spec.pool.name."
    STRICT_DEVICE_VALUES = "1.38", "Capacities, counters, names, versions and node selectors have more checks."
    CLAIM_STATUS_RESETS_METADATA = "1.38", "Writers of a ResourceClaim's /status do not own metadata fields."
    SLICE_UPDATE_SEES_DROPPED_FIELDS = "1.38", "A field that is dropped still increments a ResourceSlice's generation."
    EMPTY_COUNTER_SETS_ARE_SET = "1.38", "A ResourceSlice with devices cannot have even an empty list of counters."
    TAINT_EFFECT_RESETS_TIME = "1.38", "Changing the effect of a DeviceTaintRule updates its timeAdded."
    TAINT_SELECTOR_ALL = "1.38", "A DeviceTaintRule selects all devices with all, and an empty selector warns."

    # Server-side apply
    UNESCAPED_FIELD_KEYS = "1.38", "The keys of list items in managedFields do not escape <, > and &."
    PARTIAL_LIST_MAP_KEYS = "1.34", "An item of a map list may omit some of its keys."
    STATUS_RESETS_ALL_VERSIONS = "1.35", "The reset fields of /status cover managers of every CRD version."
    STATUS_RESETS_METADATA = "1.36", "Writers of a custom resource's /status do not own metadata fields."
    CRD_STATUS_TRACKS_METADATA = "1.36", "Writers of a CRD's /status own the metadata fields that they change."
    APPLY_KEEPS_EMPTY_CONTAINERS = "1.36", "A map or list emptied by an apply does not become null.", "1.36.3"
    FAILED_TRACKING_KEEPS_MANAGERS = "1.37", "An update whose ownership cannot be computed keeps the managedFields."

    # Flags and configuration files
    ROUTING_BY_SLICES = "1.34", "--enable-aggregator-routing reads EndpointSlices instead of Endpoints."
    STRICTER_FLAGS = "1.35", "--log-flush-frequency must be positive, and a front proxy with a shared CA needs names."
    ADMISSION_MANIFEST_SETTINGS = "1.36", "Admission files can name static manifests, are strict, and lack v1alpha1."
    CHECKED_PUBLIC_ADDRESS = "1.37", "An advertised address that no endpoint may have stops the start."

    # Admission and authorization
    WEBHOOK_PATH_ESCAPED_TWICE = "1.35.11 1.36.7 1.37.3", "A %20 in the path of a webhook's URL is sent as %2520."
    OBJECTS_IN_PATCH_VALUES = "1.35.8 1.36.5 1.37", "A list or map in a policy's JSONPatch can hold Object literals."
    IGNORABLE_UNDECODABLE_PATCH = "1.34", "An undecodable webhook patch is a failed call, subject to failurePolicy."
    WEBHOOKS_SKIP_REVIEWS = "1.37", "Admission webhooks are not called for token reviews and access reviews."
    AUDIT_ALL_POLICY_FAILURES = "1.37", "The audit annotation lists up to 50 failed validations instead of the first."
    TYPE_CHECK_UNKNOWN_PARAMS = "1.36", "Type checking declares params even if the schema of its kind is unknown."
    UPGRADE_NEEDS_CREATE = "1.35", "Exec and port-forward need the create permission even over a WebSocket."
    CONSTRAINED_IMPERSONATION = "1.36", "The constrained impersonation verbs are tried before the legacy verb."
    NAMED_AUTHORIZERS = "1.37", 'The reason for not allowing a request begins with the name of the authorizer, "rbac".'
    AUTHENTICATION_CONFIG_V1 = (
        "1.34",
        "AuthenticationConfiguration has v1. In its CEL, claims have escapes and doubles.",
    )
    AUTHORIZATION_CACHE_SWITCHES = "1.34", "AuthorizationConfiguration can turn off the caches of a webhook."
    OIDC_LIBRARY_V3 = "1.38", "An ID token is valid five minutes before its nbf claim, and not only one."
    TOKEN_REQUEST_UID = "1.34", "A TokenRequest has the UID of its ServiceAccount, which acts as a precondition."
    CERTIFICATE_REQUEST_STUBS = "1.36", "A PodCertificateRequest can have a PKCS#10 request instead of a key."
    CERTIFICATE_GENERATIONS = "1.38", "ClusterTrustBundles and PodCertificateRequests have a generation."
    CERTIFICATE_CONDITION_PATHS = "1.38", "The path of a PodCertificateRequest's condition has no stray dot."
    STATIC_ADMISSION_NAMES = "1.36", "Names reserved for manifest-based admission configuration cause a warning."
    STATIC_ADMISSION_NAMES_REJECTED = "1.37", "Names reserved for manifest-based admission are rejected on create."

    def __init__(self, added_in: str, description: str, removed_in: str = "") -> None:
        self._added = FirstReleases(added_in)
        self._removed = FirstReleases(removed_in) if removed_in else None
        self.description = description

    def is_default_in(self, release: Release) -> bool:
        """Return whether a release has the feature if no feature gate is changed."""
        if self._removed is not None and self._removed.is_in(release):
            return False
        return self._added.is_in(release)


GATES: Final = {
    Feature.BINDING_CLEARS_NOMINATION: "ClearingNominatedNodeNameAfterBinding",
    Feature.CLAIM_STATUS_PERMISSIONS: "DRAResourceClaimGranularStatusAuthorization",
    Feature.CONSTRAINED_IMPERSONATION: "ConstrainedImpersonation",
    Feature.CONTAINER_RESTART_RULES: "ContainerRestartRules",
    Feature.CRD_OBSERVED_GENERATION: "CRDObservedGenerationTracking",
    Feature.CSI_TOKEN_SECRETS: "CSIServiceAccountTokenSecrets",
    Feature.EMPTY_POD_RESOURCES_IGNORED: "PodLevelResourcesFixKubeletQOSClass",
    Feature.ENV_FILES: "EnvFiles",
    Feature.HPA_GENERATION: "HPAGeneration",
    Feature.HPA_SCALE_TO_ZERO: "HPAScaleToZero",
    Feature.IMAGE_VOLUMES: "ImageVolume",
    Feature.INIT_LIMITS_FIT_POD: "PodLevelResourcesFixInitContainerLimits",
    Feature.INIT_CONTAINER_RESIZE: "InPlacePodVerticalScalingInitContainers",
    Feature.LATE_POD_LEVEL_DEFAULTS: "PodLevelResourcesFixDefaulting",
    Feature.LIST_FROM_SNAPSHOTS: "ListFromCacheSnapshot",
    Feature.MIGRATION_API_BY_DEFAULT: "StorageVersionMigrator",
    Feature.MUTABLE_CSI_NODE_ALLOCATABLE: "MutableCSINodeAllocatableCount",
    Feature.NODE_DECLARED_FEATURES: "NodeDeclaredFeatures",
    Feature.OBJECTS_READ_FROM_CACHE: "ConsistentGetFromCache",
    Feature.POD_LEVEL_RESIZE: "InPlacePodLevelResourcesVerticalScaling",
    Feature.POD_LEVEL_RESOURCES: "PodLevelResources",
    Feature.PREFER_SAME_TRAFFIC_DISTRIBUTION: "PreferSameTrafficDistribution",
    Feature.PROBE_PROTOCOL: "H2CContainerProbe",
    Feature.RELAXED_SERVICE_NAMES: "RelaxedServiceNameValidation",
    Feature.RESIZE_MEMORY_VOLUMES: "InPlacePodVerticalScalingMemoryBackedVolumes",
    Feature.RESTART_ALL_CONTAINERS: "RestartAllContainersOnContainerExits",
    Feature.SELINUX_MOUNT_OPTION: "SELinuxMount",
    Feature.SERVICE_CIDR_IGNORES_STATUS: "ServiceCIDRStatusFieldWiping",
    Feature.SHARDING: "ShardedListAndWatch",
    Feature.SPREAD_SELECTOR_MERGE: "MatchLabelKeysInPodTopologySpreadSelectorMerge",
    Feature.STATEFUL_SET_RECREATE: "StatefulSetRecreateStrategy",
    Feature.STOP_SIGNALS: "ContainerStopSignals",
    Feature.STRICT_IP_VALIDATION: "StrictIPCIDRValidation",
    Feature.UNSAFE_DELETION: "AllowUnsafeMalformedObjectDeletion",
    Feature.VOLUME_LIMIT_SCALING: "VolumeLimitScaling",
    Feature.WATCH_LIST: "WatchList",
    Feature.WEBHOOKS_SKIP_REVIEWS: "ExcludeAdmissionWebhookVirtualResources",
}
"""The feature gate that turns each feature on or off, if it has one."""
IMPLEMENTED_GATES: Final = frozenset((
    *GATES.values(), "DRAAdminAccess", "DRAConsumableCapacity", "DRADeviceBindingConditions", "DRADeviceTaints",
    "DRAExtendedResource", "DRAPartitionableDevices", "DRAPrioritizedList", "DRAResourceClaimDeviceStatus",
    "DeploymentReplicaSetTerminatingReplicas", "DynamicResourceAllocation", "HPAConfigurableTolerance",
    "HostnameOverride", "MutatingAdmissionPolicy", "OpenAPIEnums", "PodObservedGenerationTracking",
    "DRADeviceTaintRules", "DRAFractionalCapacityRange", "MaxUnavailableStatefulSet", "VolumeAttributesClass",
    "AtomicWriteVolumeUserFields", "DRAListTypeAttributes", "DRAOptionalNodeOperations", "EmptyDirVolumeMode",
    "GRPCContainerProbeTLS", "InPlacePodVerticalScalingSchedulerPreemption", "ClusterTrustBundle",
    "ClusterTrustBundleProjection", "PodCertificateRequest", "GenericWorkload", "CompositePodGroup",
    "PodGroupPreemptionPolicy", "TopologyAwareWorkloadScheduling",
))  # fmt: skip
"""The gates that act as in kube-apiserver. Any other only keeps or drops fields, with a warning unless it is inert."""


class SchemeNames(NamedTuple):
    """The scheme names in errors such as ``no kind "X" is registered ... in scheme "scheme.go:30"``.

    A scheme is one of kube-apiserver's registries of Go types. Its name is the file and line that created it, and so
    varies between releases.
    """

    custom_resource: str
    client: str
    webhook: str
    builtin: str = "pkg/api/legacyscheme/scheme.go:30"
    options: str = "pkg/apis/meta/internalversion/scheme/register.go:27"


_HANDLER: Final = "pkg/apiserver/customresource_handler.go"
_CLIENT: Final = "k8s.io/client-go/kubernetes/scheme/register.go"
_WEBHOOK: Final = "pkg/util/webhook/client.go"
SCHEME_NAMES: Final = {
    (1, 33): SchemeNames(f"{_HANDLER}:725", f"{_CLIENT}:84", f"{_WEBHOOK}:71"),
    (1, 34): SchemeNames(f"{_HANDLER}:730", f"{_CLIENT}:84", f"{_WEBHOOK}:71"),
    (1, 35): SchemeNames(f"{_HANDLER}:781", f"{_CLIENT}:84", f"{_WEBHOOK}:71"),
    (1, 36): SchemeNames(f"{_HANDLER}:781", f"{_CLIENT}:82", f"{_WEBHOOK}:71"),
    (1, 37): SchemeNames(f"{_HANDLER}:781", f"{_CLIENT}:84", f"{_WEBHOOK}:74"),
    (1, 38): SchemeNames(f"{_HANDLER}:782", f"{_CLIENT}:85", f"{_WEBHOOK}:74"),
}
