"""The admissionregistration.k8s.io API: webhook configurations, admission policies and their bindings."""
