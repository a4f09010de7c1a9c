- id: crdkit-validate
  name: Validate Kubernetes manifests
  description: Runs crdkit validate on the paths in .crdkit.yaml or in the hook's args.
  # With -I, Python imports nothing from the checkout, whatever PYTHONPATH says.
  entry: python -I -m crdkit validate
  language: python
  # A kustomization or a chart can read a file of any name, and pre-commit's filters never see deleted files.
  always_run: true
  # A changed CRD, policy or patch affects files that did not change.
  pass_filenames: false
