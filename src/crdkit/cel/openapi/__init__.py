"""Maps structural OpenAPI schemas to CEL types, and the JSON that they describe to CEL values.

See https://kubernetes.io/docs/reference/using-api/cel/#type-system-integration.
"""
