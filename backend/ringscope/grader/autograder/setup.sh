#!/usr/bin/env bash
# Installs a compiler and Ringscope. Run it as root on Debian 12, Ubuntu 22.04, or newer.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
[ -f "$here/ringscope.zip" ] || here=/autograder/source # Gradescope runs a copy of this file
export DEBIAN_FRONTEND=noninteractive

apt-get update
apt-get install -y --no-install-recommends bubblewrap g++ make python3-venv
python=/usr/bin/python3
if ! "$python" -c 'import tomllib' 2>/dev/null; then
  apt-get install -y --no-install-recommends python3.11-venv
  python=/usr/bin/python3.11
fi
"$python" -m venv /opt/ringscope
python=/opt/ringscope/bin/python
"$python" -m pip install --no-cache-dir -r "$here/requirements.txt"
packages=$("$python" -c 'import sysconfig; print(sysconfig.get_path("purelib"))')
"$python" -m zipfile -e "$here/ringscope.zip" "$packages"
"$python" -m compileall -q "$packages/ringscope"
"$python" -I -c 'import ringscope.grader'
