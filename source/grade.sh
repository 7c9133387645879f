#!/usr/bin/env bash
# Grades one student: grade.sh FOLDER, and further options of `ringscope grade-program`.
# shellcheck disable=SC2034 # only some options name a file
here=$(cd "$(dirname "$0")" && pwd)
exec "${RINGSCOPE_PYTHON:-/opt/ringscope/bin/python}" -P -m ringscope.cli grade-program \
  --student submission --count=median --edition=2023 --kind=auto --memory=1024 --output=64 --processes=32 --runs=1 --time=30.0 --skeleton "$here/skeleton" --tests "$here/tests.toml" "$@"
