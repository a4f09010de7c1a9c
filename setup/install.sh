#!/usr/bin/env bash
# Installs this revision of crdkit for both GitHub actions. PYTHON names the interpreter.
# The step gets three outputs: the "wheel", the "python" that has it installed, and a "bin" with only the command crdkit.
set -euo pipefail

root=$(cd "$(dirname "$0")/.." && pwd)
# A job can use the actions several times, and at different revisions, so each use has its own directory.
target=$(mktemp -d "$RUNNER_TEMP/crdkit.XXXXXX")

# Python must import nothing from the checkout, hence the other directory and -I.
cd "$target"
unset PYTHONPATH
"${PYTHON:?}" -I -m venv "$target/venv"
python=$target/venv/bin/python
pip=("$python" -I -m pip --quiet --disable-pip-version-check)

# Only the wheels in the lock file are downloaded. They include the build backend.
"${pip[@]}" install --no-deps --only-binary :all: --requirement "$root/requirements-action.lock"
"${pip[@]}" wheel --no-deps --no-index --no-build-isolation --wheel-dir "$target" "$root"
wheel=$(echo "$target"/crdkit-*.whl)
"${pip[@]}" install --no-deps --no-index "$wheel"

# The environment's own bin has a python and a pip, which must not replace those of the job.
# With -I, the command ignores the job's PYTHONPATH, and still passes it on to the programs that it runs.
mkdir bin
printf '#!/usr/bin/env bash\nexec %q -I %q "$@"\n' "$python" "$target/venv/bin/crdkit" > bin/crdkit
chmod +x bin/crdkit
printf '%s\n' "wheel=$wheel" "python=$python" "bin=$target/bin" >> "$GITHUB_OUTPUT"
