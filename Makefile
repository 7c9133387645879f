# Ringscope.  `make run` plays a scenario at http://127.0.0.1:5000; `make test` runs the tests.
# `make notebook` opens the tour in JupyterLab.
# All begin with `make setup`, which does nothing when nothing has changed.
# What has to work without make, on Windows, is in make.py.

BIN := .venv/bin
# Once the environment is there, python3 may be too old without harm.
PYTHON ?= $(if $(and $(wildcard .venv/installed),$(realpath $(BIN)/python)),$(BIN)/python,python3)
# For Node only. Write $(BIN)/tool for all else: the make of macOS seeks a command on its own PATH.
export PATH := $(CURDIR)/$(BIN):$(PATH)
unexport PYTHONDONTWRITEBYTECODE

# Only settings on the command line are passed on. In the environment, these names are meant for
# other programs: conda's compilers set HOST, and hosting services set PORT.
GIVEN := $(foreach name,PLAY PORT HOST PYTEST,$(if $(findstring command,$(origin $(name))),$(name)))
SETTINGS := $(foreach name,$(GIVEN),'$(name)=$(subst ','\'',$($(name)))')

IN_MAKE_PY := run notebook setup test test-slow test-all release coverage test-types test-page
STEPS := .venv/installed .venv/compiled .venv/test-installed
.PHONY: $(IN_MAKE_PY) $(STEPS) quick types manual pictures notebooks docs site site-page lock clean

$(IN_MAKE_PY) $(STEPS):
	@$(PYTHON) make.py $(@F) $(SETTINGS)

quick: test

# The TypeScript form of the types that travel between server and page.
types: .venv/installed
	@$(PYTHON) make.py npm-tools-installed
	@$(BIN)/python -m ringscope.server.web.typescript > .venv/wire.ts
	@mv .venv/wire.ts frontend/src/wire.ts

# The manual's generated tables and the outputs of its examples, in all pages or in PAGES.
manual:
	@$(PYTHON) make.py compiled test-installed
	@$(BIN)/python docs/tools/generate.py $(PAGES)

# The same, and also the screenshots and the animation.  Commit those only if they show something new.
pictures: setup manual
	@$(PYTHON) make.py notebook-installed
	@RINGSCOPE_CHROMIUM="$$($(BIN)/python tests/browser/chromium.py)" $(BIN)/python docs/tools/pictures.py

# The outputs that are saved in docs/notebooks, where a test has found them stale.
notebooks: setup
	@$(PYTHON) make.py docs-installed
	@build/docs-env/bin/python docs/notebooks.py renew

# The manual in build/manual, for any web host. `make setup` builds a smaller one for the server.
docs: setup
	@$(PYTHON) make.py docs-installed
	@build/docs-env/bin/python docs/tools/build.py --standalone

# The dashboard without a server, and the documentation, in build/site: see docs/how-to/static-site.md.
site: setup
	@echo "Building the site ..."
	@$(MAKE) --no-print-directory --jobs 2 docs site-page
	@cp -r build/manual build/site/manual
	@echo "Try it: python3 -m http.server -d build/site"

site-page:
	@rm -rf build/site
	@$(BIN)/python -m ringscope.server.static_site.build build/site

# Pin the newest versions anew; the files carry hashes and no address of a registry.
# Extras stay in them: pip would seek a pinned `coverage` for `coverage[toml]` among newer ones, too.
LOCK := $(BIN)/uv pip compile --quiet --upgrade --generate-hashes --universal --python-version 3.14 \
	--no-header --no-annotate --no-strip-extras
lock: .venv/test-installed
	@grep '^#' requirements.txt > .venv/pins && $(LOCK) pyproject.toml >> .venv/pins
	@mv .venv/pins requirements.txt
	@$(LOCK) pyproject.toml --extra test --output-file tests/requirements.txt
	@$(LOCK) pyproject.toml --extra docs --output-file docs/requirements.txt
	@echo mkdocs-material | $(LOCK) - --constraint docs/requirements.txt \
		--output-file docs/tools/requirements.txt
	@echo jupyter-server-proxy | $(LOCK) pyproject.toml - --extra notebook \
		--constraint requirements.txt --output-file docs/notebooks/requirements.txt

clean:
	@rm -rf .venv build frontend/node_modules backend/ringscope/server/static backend/ringscope/support/kernel/_built_*
