# shellcheck shell=bash
# Shared by .ci/run and .ci/release, which source it.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

# With this variable, a test that is skipped for a missing tool fails; see tests/skips.py.
export CI=true

# Install the Debian packages that are missing. Without root or apt, only name them.
install_packages() {
    local package missing=()
    for package in "$@"; do
        dpkg-query --show --showformat='${Status}' "$package" 2> /dev/null | grep -q 'ok installed' ||
            missing+=("$package")
    done
    if [ ${#missing[@]} -eq 0 ]; then
        return
    elif [ "$(id -u)" -eq 0 ] && command -v apt-get > /dev/null; then
        apt-get update -qq
        DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends "${missing[@]}"
    else
        echo "Some tests will fail unless you have these tools: ${missing[*]}" >&2
    fi
}

install_packages bubblewrap curl g++ gdb git make sqlite3 valgrind
