root: docs/index
subtrees:
- caption: Getting started
  entries:
  - file: docs/installation
  - file: docs/quick-starts/go
  - file: docs/quick-starts/python
  - file: docs/quick-starts/operator
  - file: docs/quick-starts/explore
  - file: docs/quick-starts/ci
  - file: docs/quick-starts/crd
  - file: docs/comparison
  - file: docs/troubleshooting
- caption: Testing operators
  entries:
  - file: docs/guides/envtest
  - file: docs/guides/pytest
  - file: docs/guides/run
  - file: docs/guides/operators
  - file: docs/guides/simulation
  - file: docs/guides/fault-injection
  - file: docs/guides/explore
  - file: docs/guides/service-accounts
  - file: docs/guides/admission
- caption: Checking CRDs and manifests
  entries:
  - file: docs/guides/console
  - file: docs/guides/editors
  - file: docs/guides/validate
  - file: docs/guides/inputs
  - file: docs/guides/gitops
  - file: docs/guides/lint
  - file: docs/guides/rules
  - file: docs/guides/crd-tests
  - file: docs/guides/diff
  - file: docs/guides/ci
  - file: docs/guides/versions
  - file: docs/guides/upgrade
  - file: docs/guides/python-library
- caption: Running a server
  entries:
  - file: docs/guides/serving
  - file: docs/guides/storage
  - file: docs/guides/observing
- caption: Reference
  entries:
  - file: docs/reference/cli
  - file: docs/reference/python
  - file: docs/reference/pytest
  - file: docs/reference/compatibility
  - file: docs/reference/gitops
  - file: docs/reference/explore
  - file: docs/reference/exemptions
  - file: docs/reference/platforms
  - file: docs/reference/schemas
  - file: docs/reference/controllers
  - file: docs/reference/simulation
  - file: docs/reference/programs
  - file: docs/reference/admission-plugins
  - file: docs/reference/pods
  - file: docs/reference/services-and-volumes
  - file: benchmarks/README
  - file: SECURITY
  - file: CHANGELOG
- caption: Development
  entries:
  - file: CONTRIBUTING
  - file: docs/architecture
  - file: docs/development/adding-a-kind
  - file: docs/development/built-in-types
  - file: docs/development/recording
  - file: docs/development/documentation
