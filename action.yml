name: crdkit validate
description: Validate Kubernetes manifests as the API server would, and annotate the pull request.
inputs:
  args:
    description: Paths and options for crdkit validate, quoted as in a shell. Variables are not expanded.
    default: ""
  sandbox:
    description: >-
      With "required", the action fails where the kernel cannot confine Helm and kustomize, as on macOS. Use "auto" to
      render there all the same, if you trust every pull request.
    default: required
runs:
  using: composite
  steps:
  - id: python
    uses: actions/setup-python@ece7cb06caefa5fff74198d8649806c4678c61a1  # v6.3.0
    with:
      python-version: "3.14"
      update-environment: false
  - id: install
    name: Install crdkit
    shell: bash
    env:
      PYTHON: ${{ steps.python.outputs.python-path }}
    run: bash "$GITHUB_ACTION_PATH/setup/install.sh"
  - name: Validate
    shell: bash
    env:
      ARGS: ${{ inputs.args }}
      PYTHON: ${{ steps.install.outputs.python }}
      SANDBOX: ${{ inputs.sandbox }}
    # The arguments are split without a shell, so that they cannot run commands.
    run: |
      "$PYTHON" -I -c '
      import os, shlex
      from crdkit.cli.main import main
      options = ["--output", "github", "--sandbox", os.environ["SANDBOX"]]
      main(["validate", *options, *shlex.split(os.environ["ARGS"])], "crdkit")'
