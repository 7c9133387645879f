#!/usr/bin/env bash
# Grades one student: grade.sh FOLDER, and further options of `ringscope grade-program`.
# shellcheck disable=SC2034 # only some options name a file
here=$(cd "$(dirname "$0")" && pwd)
exec "${RINGSCOPE_PYTHON:-/opt/ringscope/bin/python}" -P -m ringscope.cli grade-program \
  --student submission OPTIONS "$@"
