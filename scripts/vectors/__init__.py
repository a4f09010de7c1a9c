"""Test vectors: CEL expressions and rules with the results that kube-apiserver gives."""
