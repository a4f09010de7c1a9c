name: Release

on:
  push:
    tags: ["v*"]

permissions: {}

jobs:
  # This also checks the tag, builds the distributions and runs the smoke test on the wheel.
  tests:
    uses: ./.github/workflows/tests.yml
    permissions:
      contents: read

  # The only job that can publish. It runs no code from the repository or its dependencies.
  publish:
    needs: tests
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: pypi
    permissions:
      id-token: write  # trusted publishing
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - uses: pypa/gh-action-pypi-publish@release/v1
