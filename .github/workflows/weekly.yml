name: Long checks

on:
  schedule:
    - cron: "17 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        include:
          - {python: "3.15", make: test-newest}
          - {python: "3.14", make: tools compat}
          - {python: "3.14", make: conformance}
          - {python: "3.14", make: differential}
          - {python: "3.14", make: fuzz}
          - {python: "3.14", make: soak}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: ${{ matrix.python }}
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # Ubuntu 24.04 restricts unprivileged user namespaces, which conformance needs.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: make ${{ matrix.make }}

  # A failure here usually means that Kubernetes has changed: see docs/development/releases.md.
  newest-kubernetes:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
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
      - run: make differential KUBE=latest
      - if: ${{ !cancelled() }}
        run: make record KUBE=latest && git diff --stat --exit-code -- . ':!tests/compat/releases.json'
