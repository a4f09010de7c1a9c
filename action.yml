name: crdkit validate
description: Validate Kubernetes manifests as the API server would, and annotate the pull request.
inputs:
  args:
    description: Paths and options for crdkit validate, quoted as in a shell. They override .crdkit.yaml.
    default: ""
runs:
  using: composite
  steps:
  - id: python
    uses: actions/setup-python@v5
    with:
      python-version: "3.13"
      update-environment: false
  - name: Install crdkit
    shell: bash
    env:
      PYTHON: ${{ steps.python.outputs.python-path }}
    run: |
      "$PYTHON" -m venv "$RUNNER_TEMP/crdkit"
      "$RUNNER_TEMP/crdkit/bin/pip" install --quiet "${GITHUB_ACTION_PATH}"
  - name: Validate
    shell: bash
    env:
      ARGS: ${{ inputs.args }}
    # The arguments are split without a shell, so that they cannot run commands.
    run: |
      "$RUNNER_TEMP/crdkit/bin/python" -P -c '
      import os, shlex
      from crdkit.cli.main import main
      main(["validate", "--output", "github", *shlex.split(os.environ["ARGS"])], "crdkit")'
