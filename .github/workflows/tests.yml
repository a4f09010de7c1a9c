name: Tests

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: tests-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # A newcomer's first command, on a machine that has only some of the programs.
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        include:
          - {python: "3.14", make: test COVERAGE=build/coverage.txt}
          - {python: "3.14", make: test-lowest}
          - {python: "3.15", make: test}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: ${{ matrix.python }}
      - run: make ${{ matrix.make }}

  # Every test, with all programs, on the oldest and the newest Python. The job smoke runs tests/smoke.
  all-tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    strategy:
      fail-fast: false
      matrix:
        python: ["3.14", "3.15"]
        tests:
          - tests/compat tests/differential
          - tests/docs tests/explore
          - >-
            --ignore=tests/compat --ignore=tests/differential
            --ignore=tests/docs --ignore=tests/explore --ignore=tests/smoke
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: ${{ matrix.python }}
      - uses: actions/setup-go@v6
        with:
          go-version-file: examples/go-operator/go.mod
          cache-dependency-path: examples/go-operator/go.sum
      - run: rustup update stable
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # Ubuntu 24.04 restricts unprivileged user namespaces, which --require-programs insists on.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: make test-remaining
        env:
          PYTEST_ADDOPTS: --require-programs -rfEs ${{ matrix.tests }}

  docs-and-scripts:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.14"
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: make tools lint-workflows console-check docs

  dist:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.14"
      - run: make check-macos dist
      - name: Check the tag against the version and the changelog
        if: github.ref_type == 'tag'
        run: python scripts/check_dist.py --tag "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: dist/crdkit-*
          if-no-files-found: error

  smoke:
    needs: dist
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
        python: ["3.14"]
        include:
          - {os: ubuntu-latest, python: "3.15"}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: ${{ matrix.python }}
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist
      - run: python scripts/smoke_test.py
