#!/bin/bash
# Stands in for the suite's images. The first argument is the image's own entrypoint: agnhost, or `env` for busybox.
entrypoint=$1
shift

case $CRDKIT_COMMAND in
  "" | agnhost | /agnhost) ;;
  # The specs' scripts use features of busybox's shell that dash lacks.
  sh | /bin/sh) exec bash "$@" ;;
  *) exec "$CRDKIT_COMMAND" "$@" ;;
esac

if [ "$entrypoint" = env ]; then
  exec "${@:-sh}"
fi
if [ "${1-}" = test-webserver ]; then
  # It serves the image's files, and probes ask for this one. Only the container sees what it writes there.
  touch /localhost.crt
fi
exec "$entrypoint" "${@:-pause}"
