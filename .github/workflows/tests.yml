# The three test lanes of CONTRIBUTING.md. GitHub sets CI=true, so an unexpected skip fails a job.
name: Tests

on:
  pull_request:
  push:
    branches: [main]
    tags: ["v*"]
  schedule:
    # The release lane installs the newest dependencies, so it can break without a commit.
    - cron: "17 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  linux:
    name: Linux, .ci/${{ matrix.script }}
    strategy:
      fail-fast: false
      matrix:
        script:
          - run quick
          - run 1/4
          - run 2/4
          - run 3/4
          - run 4/4
          - release
        # The release lane runs only for a tag, weekly, and on request.
        exclude:
          - script: >-
              ${{ (github.event_name == 'pull_request'
              || github.event_name == 'push' && github.ref_type == 'branch') && 'release' || '' }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.script == 'release' && 180 || 90 }}
    # Ringscope is developed on Debian 12, and the tests of the grader's sandbox need root.
    container:
      image: python:3.15-bookworm
      # Bubblewrap needs namespaces, and --init collects the processes that tests have killed.
      options: --privileged --init
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          fetch-depth: 0 # The upgrade test reads earlier releases from the history.
          persist-credentials: false
      - name: Let root use the repository, which the runner's user owns
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - if: matrix.script == 'release'
        uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - run: bash .ci/${{ matrix.script }}
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: failures-linux-${{ strategy.job-index }}
          path: build/test-failures

  other-systems:
    name: ${{ matrix.os }}, make test
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: macos-15, command: make test }
          - { os: windows-2025, command: python make.py test }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: actions/setup-python@a309ff8b426b58ec0e2a45f0f869d46889d02405 # v6.2.0
        with:
          python-version-file: .python-version
      - run: ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: failures-${{ matrix.os }}
          path: build/test-failures

  wheels:
    name: Wheel, ${{ matrix.os }}, Python ${{ matrix.python }}
    if: github.ref_type == 'tag' || github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        # These wheels have machine code. The last one has none, and fits every platform and Python.
        os: [ubuntu-24.04, macos-15]
        python: ["3.14", "3.15"]
        include:
          - { os: windows-2025, python: "3.15", pure: "1" }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - uses: actions/setup-python@a309ff8b426b58ec0e2a45f0f869d46889d02405 # v6.2.0
        with:
          python-version: ${{ matrix.python }}
      - run: python -m pip wheel --no-deps --wheel-dir dist .
        env:
          RINGSCOPE_PURE: ${{ matrix.pure }}
      - name: Install the wheel, and grade the course's scenarios with it
        run: python -m pip install ./*.whl && python -m ringscope grade
        working-directory: dist
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: wheel-${{ matrix.os }}-${{ matrix.python }}
          path: dist/*.whl
          if-no-files-found: error

  docker:
    name: Docker image
    if: github.ref_type == 'tag' || github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd # v6.0.2
        with:
          persist-credentials: false
      - run: bash .ci/docker
