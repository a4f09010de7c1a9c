name: Set up crdkit
description: Install crdkit with its locked dependencies, and put the command on PATH.
outputs:
  wheel:
    description: The path of a wheel of this revision. Install it into your tests' environment to get the pytest plugin.
    value: ${{ steps.install.outputs.wheel }}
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
    run: bash "$GITHUB_ACTION_PATH/install.sh"
  - name: Put crdkit on PATH
    shell: bash
    env:
      BIN: ${{ steps.install.outputs.bin }}
    run: echo "$BIN" >> "$GITHUB_PATH"
