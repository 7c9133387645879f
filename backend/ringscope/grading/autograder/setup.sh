#!/usr/bin/env bash
# Installs a compiler and Ringscope. Run it as root on Debian 12, Ubuntu 22.04, or newer.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
[ -f "$here/ringscope.zip" ] || here=/autograder/source # Gradescope runs a copy of this file
export DEBIAN_FRONTEND=noninteractive

apt-get update
apt-get install -y --no-install-recommends bubblewrap g++ make python3-venv
# The Python of these systems is too old. uv downloads a newer one unless it finds one.
/usr/bin/python3 -m venv /opt/ringscope-uv
/opt/ringscope-uv/bin/python -m pip install --no-cache-dir uv==0.14.1
UV_PYTHON_INSTALL_DIR=/opt/ringscope-python \
  /opt/ringscope-uv/bin/uv venv --no-cache --no-project --clear --seed --python 3.15 /opt/ringscope
python=/opt/ringscope/bin/python
"$python" -m pip install --no-cache-dir -r "$here/requirements.txt"
packages=$("$python" -c 'import sysconfig; print(sysconfig.get_path("purelib"))')
"$python" -m zipfile -e "$here/ringscope.zip" "$packages"
"$python" -m compileall -q "$packages/ringscope"
"$python" -I -c 'import ringscope.grading'
