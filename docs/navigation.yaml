root: docs/index
subtrees:
- caption: Getting started
  entries:
  - file: docs/installation
  - file: docs/concepts
  - file: docs/quick-starts/go
  - file: docs/quick-starts/python
  - file: docs/quick-starts/operator
  - file: docs/quick-starts/explore
  - file: docs/quick-starts/ci
  - file: docs/quick-starts/crd
  - file: docs/tutorial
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
    entries:
    - file: docs/reference/commands/serve
    - file: docs/reference/commands/ui
    - file: docs/reference/commands/run
    - file: docs/reference/commands/envtest
    - file: docs/reference/commands/explore
    - file: docs/reference/commands/validate
    - file: docs/reference/commands/lint
    - file: docs/reference/commands/diff
    - file: docs/reference/commands/test
    - file: docs/reference/commands/cel
    - file: docs/reference/commands/cost
    - file: docs/reference/commands/generate
      entries:
      - file: docs/reference/commands/generate-sample
      - file: docs/reference/commands/generate-schema
    - file: docs/reference/commands/versions
      entries:
      - file: docs/reference/commands/versions-test
      - file: docs/reference/commands/versions-convert
      - file: docs/reference/commands/versions-migrate-storage
      - file: docs/reference/commands/versions-clients
      - file: docs/reference/commands/versions-upgrade-v1beta1
    - file: docs/reference/commands/storage
      entries:
      - file: docs/reference/commands/storage-backup
      - file: docs/reference/commands/storage-restore
      - file: docs/reference/commands/storage-repair
  - file: docs/reference/configuration
  - file: docs/reference/python
  - file: docs/reference/pytest
  - file: docs/reference/envtest
  - file: docs/reference/run
  - file: docs/reference/fault-injection
  - file: docs/reference/reports
  - file: docs/reference/lint
  - file: docs/reference/cel
  - file: docs/reference/crd-tests
  - file: docs/reference/diff
  - file: docs/reference/console
  - file: docs/reference/compatibility
  - file: docs/reference/validate
  - file: docs/reference/inputs
  - file: docs/reference/sandbox
  - file: docs/reference/gitops
  - file: docs/reference/versions
  - file: docs/reference/conversion-tests
  - file: docs/reference/explore
  - file: docs/reference/exemptions
  - file: docs/reference/platforms
  - file: docs/reference/schemas
  - file: docs/reference/controllers
  - file: docs/reference/simulation
  - file: docs/reference/programs
  - file: docs/reference/server
  - file: docs/reference/storage
  - file: docs/reference/admission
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
