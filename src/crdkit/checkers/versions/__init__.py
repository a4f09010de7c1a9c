"""The commands of ``crdkit versions``, which help to give a CRD a new version and to retire an old version.

- `tester` (``versions test``) sends generated custom resources through the conversion, and reports what is lost.
- `convert` (``versions convert``) converts the custom resources in files to another version. `sources` finds
  their text, and `rewriting` changes it. `patches` finds the patches that this would affect.
- `serve` (``versions serve``) serves a Python function as a conversion webhook.
- `migration` (``versions migrate-storage``) rewrites the objects of a cluster in the CRD's storage version.
- `upgrade` (``versions upgrade-v1beta1``) rewrites CRD manifests from ``apiextensions.k8s.io/v1beta1`` to ``v1``.

The first two commands convert with the server's own converters. They call either a Python function of the user, or the
CRD's conversion webhook through `webhooks`. Only the migration talks to a cluster.
"""
