"""ServiceAccount tokens (https://kubernetes.io/docs/reference/access-authn-authz/service-accounts-admin/)."""
