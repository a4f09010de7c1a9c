"""Pod Security admission. See https://kubernetes.io/docs/concepts/security/pod-security-admission/."""
