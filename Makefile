# Ringscope.  `make run` plays a scenario at http://127.0.0.1:5000; `make test` runs the tests.
# Both begin with `make setup`, which does nothing when nothing has changed.

PYTHON ?= python3
HOST ?= 127.0.0.1
PORT ?=
PLAY ?= read

BIN := .venv/bin
# Few of the installed modules are ever imported, and compiling all takes longer than installing them.
INSTALL := -m pip --disable-pip-version-check --quiet install --no-compile
PAGE := backend/ringscope/server/static/index.html
PAGE_SOURCES := $(shell find frontend -path '*/node_modules' -prune -o -type f -print)
# For Node only. Write $(BIN)/tool for all else: the make of macOS seeks a command on its own PATH.
export PATH := $(CURDIR)/$(BIN):$(PATH)
# Many containers set this. Each of the hundreds of processes of the tests would compile all modules.
unexport PYTHONDONTWRITEBYTECODE
# In each of them, numpy would start threads that spin for a tenth of a second and get no work.
quick test test-all release coverage: export OPENBLAS_NUM_THREADS := 1

.PHONY: run setup quick test test-all release test-types test-page coverage types manual pictures \
	notebooks docs site site-page lock clean

run: setup
	@$(BIN)/ringscope serve --host $(HOST) $(if $(PORT),--port $(PORT)) --demo $(PLAY)

setup: .venv/installed
	@$(MAKE) --no-print-directory --silent --jobs 2 .venv/compiled $(PAGE)

# The environment: pinned packages, Node unless a new enough one is on the PATH, and `ringscope` itself.
.venv/installed: requirements.txt frontend/node-requirements.txt pyproject.toml
	@$(PYTHON) -c 'import sys; sys.exit("Ringscope needs Python 3.11 or newer; this is " + sys.version.split()[0] + ".  Try: make PYTHON=python3.12") if sys.version_info < (3, 11) else None'
	@$(PYTHON) -c 'import platform, sys; sys.exit("On an Intel Mac, numba exists up to Python 3.13; this is " + sys.version.split()[0] + ".  Try: make PYTHON=python3.13") if (sys.platform, platform.machine()) == ("darwin", "x86_64") and sys.version_info >= (3, 14) else None'
	@echo "Creating the environment in .venv ..."
	@$(PYTHON) -m venv .venv
	@$(BIN)/python $(INSTALL) --require-hashes -r requirements.txt
	@(cd frontend && npm run --silent check-node) 2> /dev/null \
		|| (echo "Installing Node ..." && $(BIN)/python $(INSTALL) --require-hashes -r frontend/node-requirements.txt)
	@RINGSCOPE_PURE=1 $(BIN)/python $(INSTALL) --no-deps --editable .
	@touch $@

# Compile the kernels once, here, and not in every process that needs them first.  The command
# returns at once unless a kernel has changed, or a constant that one reads.
.venv/compiled: .venv/installed $(shell find backend/ringscope -name '*.py')
	@$(BIN)/ringscope compile
	@touch $@

# The page.  `npm run build` is the whole recipe, here and in hatch_build.py.
$(PAGE): $(PAGE_SOURCES) | .venv/installed
	@echo "Building the page ..."
	@cd frontend && npm run --silent build
	@touch $@

.venv/test-installed: .venv/installed tests/requirements.txt
	@echo "Installing what the tests need ..."
	@$(BIN)/python $(INSTALL) --require-hashes -r tests/requirements.txt
	@touch $@

# Three workers on two cores, since some wait for a browser or a server. Whoever is done takes tests of
# the others: those in a browser stand together, and one worker alone would have them all.
IN_PARALLEL = RINGSCOPE_CHROMIUM="$$($(BIN)/python tests/browser/chromium.py)" && export RINGSCOPE_CHROMIUM \
	&& $(BIN)/pytest -n 3 --dist worksteal

# Linters, types, all tests that are not slow, and the main job in a browser.
test quick:
	@$(MAKE) --no-print-directory --jobs 2 .venv/compiled test-types test-page
	@$(IN_PARALLEL) -m "not slow and not release" $(PYTEST)

# The same, and then the slow tests: browsers, compilers, servers and other processes.
test-all: test
	@$(IN_PARALLEL) -m "slow and not release" $(PYTEST)

# What takes long and seldom breaks: installations, notebooks, Dask, benchmarks, more seeds, fuzzing.
release: setup .venv/test-installed
	@$(IN_PARALLEL) -m release $(PYTEST)

test-types: .venv/test-installed
	@$(BIN)/ruff check . && $(BIN)/ruff format --check . && $(BIN)/mypy

# These read nothing outside frontend, so they run again only when a file there has changed.
test-page: .venv/page-tested
.venv/page-tested: $(PAGE) $(shell find frontend/src frontend/tests -type d)
	@cd frontend && npm run --silent check && npm test --silent
	@touch $@

# What the tests of `test-all` reach; compiled kernels count as not reached.
coverage: setup .venv/test-installed
	@$(IN_PARALLEL) -m "not release" --cov=ringscope --cov-report=term:skip-covered

# The TypeScript form of the types that travel between server and page.
types: .venv/installed
	@$(BIN)/python -m ringscope.server.web.typescript > frontend/src/wire.ts

# The manual's generated tables and the outputs of its examples, in all pages or in PAGES.
manual: .venv/compiled .venv/test-installed
	@$(BIN)/python docs/tools/generate.py $(PAGES)

# The same, and also the screenshots and the animation.  Commit those only if they show something new.
pictures: setup manual
	@RINGSCOPE_CHROMIUM="$$($(BIN)/python tests/browser/chromium.py)" $(BIN)/python docs/tools/pictures.py

build/docs-env/installed: docs/requirements.txt pyproject.toml
	@echo "Installing what the documentation needs ..."
	@$(PYTHON) -m venv build/docs-env
	@build/docs-env/bin/python $(INSTALL) --require-hashes -r docs/requirements.txt
	@RINGSCOPE_PURE=1 build/docs-env/bin/python $(INSTALL) --no-deps --editable .
	@touch $@

# The outputs that are saved in docs/notebooks, where a test has found them stale.
notebooks: setup build/docs-env/installed
	@build/docs-env/bin/python docs/notebooks.py renew

# The documentation as web pages in build/manual, in an environment of its own.
docs: $(PAGE) .venv/compiled build/docs-env/installed
	@rm -rf build/docs && mkdir build/docs
	@cp -r README.md CONTRIBUTING.md CHANGELOG.md LICENSE docs testcases build/docs
	@build/docs-env/bin/python docs/notebooks.py pages build/docs
	@NO_MKDOCS_2_WARNING=1 build/docs-env/bin/mkdocs build --strict --quiet

# The dashboard without a server, and the documentation, in build/site: see docs/how-to/static-site.md.
site: setup
	@echo "Building the site ..."
	@$(MAKE) --no-print-directory --jobs 2 docs site-page
	@cp -r build/manual build/site/manual
	@echo "Try it: python3 -m http.server -d build/site"

site-page:
	@rm -rf build/site
	@$(BIN)/python -m ringscope.site.build build/site

# Pin the newest versions anew; the files carry hashes and no address of a registry.
# Extras stay in them: pip would seek a pinned `coverage` for `coverage[toml]` among newer ones, too.
LOCK := $(BIN)/uv pip compile --quiet --upgrade --generate-hashes --universal --python-version 3.11 \
	--no-header --no-annotate --no-strip-extras
lock: .venv/test-installed
	@$(LOCK) pyproject.toml --output-file requirements.txt
	@$(LOCK) pyproject.toml --extra test --output-file tests/requirements.txt
	@$(LOCK) pyproject.toml --extra docs --output-file docs/requirements.txt

clean:
	@rm -rf .venv build frontend/node_modules backend/ringscope/server/static backend/ringscope/kernel/_built_*
