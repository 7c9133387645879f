#!/usr/bin/env bash
# Grades one student. Usage: grade.sh FOLDER [more options for `ringscope grade-program`]
# shellcheck disable=SC2034 # $here is used only by options that take a file
here=$(cd "$(dirname "$0")" && pwd)
exec "${RINGSCOPE_PYTHON:-/opt/ringscope/bin/python}" -P -m ringscope.cli grade-program \
  --student submission OPTIONS "$@"
