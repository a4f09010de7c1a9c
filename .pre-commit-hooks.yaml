- id: crdkit-validate
  name: Validate Kubernetes manifests
  description: Runs crdkit validate on the paths in .crdkit.yaml or in the hook's args.
  entry: crdkit validate
  language: python
  files: '\.(ya?ml|json|tpl)$'
  # A changed CRD, policy or patch affects files that did not change.
  pass_filenames: false
