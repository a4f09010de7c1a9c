"""Built-in admission plugins (https://kubernetes.io/docs/reference/access-authn-authz/admission-controllers/)."""
