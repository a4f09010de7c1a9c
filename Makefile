# Requires Python 3.14 or newer and make. Everything else is installed into .venv.
VENV   := .venv
BIN    := $(VENV)/bin
STAMP  := $(VENV)/.installed
LOCK   := requirements-dev.lock
PIP    := $(BIN)/python -m pip install --quiet --disable-pip-version-check --no-compile
# More workers than cores, because the slow tests wait for other processes.
PYTEST := pytest --strict-config -n 4 --dist worksteal
# The time limit is for tests that hang. Beside five other tests, a test can take several times as long as alone.
QUEUE  := pytest --strict-config -n 6 --dist loadgroup --no-loadscope-reorder --max-worker-restart 2 --timeout 600
QUICK  := 'not slow or safety'
PASSED := build/passed-tests.txt
# The quick tests run in three parts of similar CPU time. Each worker of pytest-xdist would collect all tests.
SERVER    := tests/apiserver
LIBRARIES := $(addprefix tests/,apiextensions apimachinery cel checkers workloads)
OTHERS    := $(addprefix --ignore=,$(SERVER) $(LIBRARIES))
PARTS     := $(addprefix quick-,OTHERS SERVER LIBRARIES)
# make test COVERAGE=FILE lists the lines that the tests did not run, and fails if they ran less than FLOOR percent.
# It does not follow subprocesses, unlike make coverage.
FLOOR  := 80
MEASURE = python -m $(if $(COVERAGE),slipcover --source src/crdkit --json --out build/quick/$*.json -m)
# The make of macOS lacks this option.
WHOLE_OUTPUT := $(if $(filter output-sync,$(.FEATURES)),--output-sync)
EXTRAS := etcd,upgrade
KUBE   ?= 1.38.0
SHARED ?= ../shared
TOOLS  ?= $(CURDIR)/.tools
export PATH := $(TOOLS)/bin:$(PATH)
# The Go example and Kubernetes can need a newer Go than the one that make tools installs.
export GOTOOLCHAIN ?= auto

# Tests that start server processes or third-party clients.
INTEGRATION := tests/clients tests/compat tests/console tests/docs tests/e2e tests/explore tests/soak tests/test_benchmarks.py

.PHONY: help run test test-quick $(PARTS) test-all test-remaining lint types docs quick-starts console console-check coverage test-lowest test-newest test-3.15 fuzz soak compat compat-tables record control-plane bench lock clean

run: $(VENV)/.served ## Install crdkit and start a server on SQLite
	$(BIN)/crdkit serve

help: ## List the targets
	@awk -F ':.*## ' '/^[a-z0-9.-]+:.*## / {printf "%-14s %s\n", $$1, $$2}' Makefile

test: $(STAMP) $(if $(COVERAGE),$(VENV)/.coverage) ## Lint, check types and run the tests that are not slow
	$(MAKE) --no-print-directory --jobs=4 $(WHOLE_OUTPUT) --keep-going test-quick lint types

test-quick: $(PARTS)
	@awk 1 build/quick/*.passed > $(PASSED)
ifdef COVERAGE
	$(BIN)/python -m slipcover --merge build/quick/*.json --out build/coverage.json > '$(COVERAGE)'
	@$(BIN)/python -c 'import json, sys; share = json.load(open(sys.argv[1]))["summary"]["percent_covered"]; \
		print(f"The tests ran {share:.1f}% of the lines, and must run $(FLOOR)%."); sys.exit(share < $(FLOOR))' build/coverage.json
endif

$(PARTS): quick-%: $(STAMP)
	@rm -f $(PASSED) && mkdir -p build/quick
	$(BIN)/$(MEASURE) pytest -q --strict-config -m $(QUICK) $($*) --write-passed=build/quick/$*.passed --cpu-times=build/cpu-times/$*.txt

test-all: test ## Do the same, then install the programs that the tests use and run the rest; needs micromamba
	$(MAKE) --no-print-directory test-remaining

test-remaining: $(STAMP) tools ## Install those programs, and run the tests that did not pass in the last make test
	$(MAKE) --no-print-directory console/node_modules
	$(BIN)/$(QUEUE) --deselect-passed=$(PASSED)

lint: $(STAMP) ## Check style, formatting and import contracts
	$(BIN)/ruff check
	$(BIN)/ruff format --check
	$(BIN)/lint-imports --no-cache

types: $(STAMP) ## Run mypy in strict mode
	$(BIN)/mypy

docs: $(VENV)/.docs ## Build the documentation site in build/site; a broken link is an error
	rm -rf build/site
	$(BIN)/python -m sphinx --quiet --fail-on-warning --fresh-env --conf-dir docs --doctree-dir build/doctrees . build/site
	@echo "Open build/site/index.html. For excerpts in search results, serve it: python3 -m http.server -b 127.0.0.1 -d build/site"

quick-starts: $(STAMP) ## Follow each quick start in a fresh copy of the repository, including installation
	$(BIN)/pytest tests/docs/test_quick_starts.py

console: console/node_modules ## Format and rebuild the web console's front end; needs Node
	cd console && npm run --silent format && npm run --silent build

console-check: console/node_modules ## Check the front end's types and formatting, and that its build is current
	cd console && npm run --silent check

coverage: $(STAMP) ## Run the tests and write a coverage report to htmlcov/
	$(BIN)/$(PYTEST) --ignore=tests/soak --timeout 900 --cov --cov-report=term --cov-report=html

test-lowest: $(STAMP) ## Run the unit tests on the oldest dependency versions that pyproject.toml allows
	$(BIN)/uv venv --quiet --clear --python $(BIN)/python .venv-lowest
	$(BIN)/uv pip install --quiet --python .venv-lowest --resolution lowest-direct --editable '.[$(EXTRAS)]' --group test
	.venv-lowest/bin/$(PYTEST) -q $(addprefix --ignore=,$(INTEGRATION))

test-newest: $(STAMP) ## Run the quick tests on the newest dependency versions; choose the interpreter with NEWEST=python3.15
	$(BIN)/uv venv --quiet --clear --python $(or $(NEWEST),$(BIN)/python) .venv-newest
	$(BIN)/uv pip install --quiet --python .venv-newest --upgrade --editable '.[$(EXTRAS)]' --group test
	.venv-newest/bin/$(PYTEST) -q -n 2 -m $(QUICK) $(addprefix --ignore=,$(INTEGRATION))

test-3.15: ## Do the same on Python 3.15; needs micromamba
	micromamba create --quiet --yes --prefix '$(TOOLS)/python3.15' --override-channels --channel conda-forge python=3.15
	$(MAKE) --no-print-directory test-newest NEWEST='$(TOOLS)/python3.15/bin/python'

fuzz: $(STAMP) ## Send mutated requests for five minutes; pass options as FUZZ="--seconds 60 --seed 1"
	$(BIN)/python -m scripts.fuzz $(FUZZ)

.PHONY: differential
differential: $(STAMP) tools ## Send random requests to crdkit and a real kube-apiserver; choose its release with KUBE=1.37.2, and options with DIFFERENTIAL="--seed 1"
	KUBE_RELEASE=$(KUBE) $(BIN)/pytest -q --require-programs tests/differential
	KUBE_RELEASE=$(KUBE) $(BIN)/python -m scripts.differential $(DIFFERENTIAL)

.PHONY: dry-run
dry-run: $(STAMP) tools ## Compare validate with kubectl and Helm on a real kube-apiserver of KUBE; pass paths and options as DRY_RUN="charts/app --spellings 5000"
	KUBE_RELEASE=$(KUBE) $(BIN)/python -m scripts.dry_run $(DRY_RUN)

.PHONY: version-life
version-life: $(STAMP) tools ## Take CRDs through the releases that replace a version, on a real control plane; pass options as LIFE="--histories 100 --release 1.33.4"
	$(BIN)/python -m scripts.version_life $(LIFE)

.PHONY: conformance
conformance: $(STAMP) tools ## Run Kubernetes' conformance specs of KUBE against crdkit; pass options as CONFORMANCE="--focus Watchers"
	$(BIN)/python -m scripts.conformance $(KUBE) $(CONFORMANCE)

soak: $(STAMP) tools ## Run the long memory, watch, failover and power-loss tests (about an hour)
	CRDKIT_SOAK=long $(BIN)/pytest -s tests/soak tests/e2e/test_two_servers.py tests/e2e/test_migration_takeover.py tests/e2e/history

compat: $(STAMP) ## Replay every recorded case for every version, and print a score for each area
	$(BIN)/python -m scripts.compat

compat-tables: $(STAMP) ## Update the scores, the failing cases and the built-in kinds in docs/reference
	$(BIN)/python -m scripts.compat.tables

record: $(STAMP) tools ## Record the real control plane of KUBE, and print what has changed; pass options as RECORD="--area apply"
	$(BIN)/python -m scripts.compat.record $(KUBE) $(RECORD)

control-plane: $(STAMP) tools ## Run the real control plane of KUBE, such as KUBE=1.36.3, after building it if necessary
	$(BIN)/python -m scripts.control_plane $(KUBE)

# conda-forge has the programs of this release, so only its etcd is built.
bench: KUBE = 1.34.3
bench: $(STAMP) tools $(TOOLS)/bin/kubeconform ## Time every feature beside kubeconform and the real server of KUBE; pass options as BENCH="lists --runs 3"
	$(BIN)/python -m benchmarks $(if $(KUBE),--release $(KUBE)) $(BENCH)

$(TOOLS)/bin/kubeconform: | tools
	GOBIN='$(TOOLS)/bin' go install github.com/yannh/kubeconform/cmd/kubeconform@v0.7.0

.PHONY: tools lint-workflows dist smoke test-wine check-macos

tools: ## Install the programs that the checks use, such as kubectl, Helm and etcd, into .tools; needs micromamba
	scripts/install-tools '$(TOOLS)'

lint-workflows: ## Check the GitHub workflows and the shell scripts; needs actionlint and shellcheck
	shellcheck .ci/run setup/install.sh scripts/install-tools scripts/make-venv scripts/test-on-wine scripts/conformance/entrypoint.sh && actionlint

dist: $(STAMP) ## Build the sdist, build the wheel from it, and check both
	rm -rf dist
	$(BIN)/uv build --quiet
	$(BIN)/uv tool run --quiet --from 'twine>=6.1' twine check --strict dist/*
	$(BIN)/python scripts/check_dist.py

smoke: dist ## Test the wheel in a clean environment; choose interpreters with PYTHONS="python3.14 python3.15"
	for python in $(or $(PYTHONS),$(BIN)/python); do "$$python" scripts/smoke_test.py || exit; done

test-wine: dist ## Test the wheel on Python for Windows, under Wine; needs micromamba
	scripts/test-on-wine '$(TOOLS)/wine'

check-macos: $(STAMP) ## Check the types as on macOS, and that all dependencies have wheels for Apple silicon
	$(BIN)/mypy --platform darwin --cache-dir .mypy_cache/darwin
	$(BIN)/uv pip compile --quiet pyproject.toml --all-extras --only-binary :all: \
		--python-platform aarch64-apple-darwin --python-version 3.14 >/dev/null

lock: $(BIN)/python ## Update the lock files after changing dependencies in pyproject.toml
	$(PIP) --constraint $(LOCK) uv
	$(BIN)/uv pip compile --quiet --universal --python-version 3.14 --no-annotate --custom-compile-command 'make lock' \
		pyproject.toml --all-extras --group dev --group clients --group coverage --group docs --output-file $(LOCK)
	$(BIN)/uv pip compile --quiet --universal --python-version 3.14 --no-annotate --custom-compile-command 'make lock' \
		pyproject.toml --group build --constraint $(LOCK) --output-file requirements-action.lock

clean: ## Remove virtual environments and caches
	rm -rf $(VENV) .venv-lowest .venv-newest .tools build dist .mypy_cache .ruff_cache .pytest_cache .hypothesis .coverage htmlcov console/node_modules

console/node_modules: console/package-lock.json
	cd console && npm ci --no-audit --no-fund
	touch $@

$(BIN)/python:
	scripts/make-venv $(VENV)

$(VENV)/.served: $(BIN)/python pyproject.toml
	$(PIP) --editable .
	touch $@

$(VENV)/.coverage: $(STAMP)
	$(PIP) --constraint $(LOCK) --group coverage
	touch $@

$(VENV)/.docs: $(BIN)/python pyproject.toml $(LOCK)
	$(PIP) --upgrade 'pip>=25.1'
	$(PIP) --constraint $(LOCK) --editable . --group docs
	touch $@

$(STAMP): $(BIN)/python pyproject.toml $(LOCK)
	$(PIP) --upgrade 'pip>=25.1'
	$(PIP) --constraint $(LOCK) --editable '.[$(EXTRAS)]' --group dev --group clients
	touch $@ $(VENV)/.served
