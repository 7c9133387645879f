# The manual as web pages. docs/tools/build.py copies the sources into one folder, and runs MkDocs.
site_name: !ENV MANUAL_NAME
docs_dir: !ENV MANUAL_SOURCES
# The package needs neither the theme's source maps nor its search for other languages.
exclude_docs: |
  requirements.txt
  /docs/**/*.py
  /assets/**/*.map
  /assets/javascripts/lunr/
use_directory_urls: false
theme:
  name: material
  font: false
  features: [navigation.top, toc.integrate, content.code.copy, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      primary: teal
      toggle: { icon: material/brightness-7, name: Dark }
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: teal
      toggle: { icon: material/brightness-4, name: Light }
validation: { anchors: warn }
extra_css: [docs/site.css]
markdown_extensions: [admonition, tables, toc, pymdownx.highlight, pymdownx.superfences]
plugins:
  - search:
      # A heading has the boost 1000. By default, a tag would outweigh all other words of a query.
      fields: { tags: { boost: 2500 } }
nav:
  - README.md
  - docs/README.md
  - docs/how-to/install.md
  - Tutorials:
      - docs/tutorials/first-ten-minutes.md
      - docs/tutorials/from-the-template.md
      - docs/tutorials/your-own-mp2.md
      - docs/tutorials/write-a-test.md
      - docs/tutorials/break-a-guarantee.md
      - docs/tutorials/failure-detector.md
      - docs/tutorials/store.md
      - docs/tutorials/lock.md
      - docs/tutorials/program.md
      - docs/tutorials/measure.md
      - docs/notebooks/tour.md
  - How-to guides:
      - docs/how-to/lost-points.md
      - docs/how-to/debug-cpp.md
      - docs/how-to/grade-a-class.md
      - docs/how-to/autograder.md
      - docs/how-to/teach.md
      - docs/how-to/share.md
      - docs/how-to/jupyter.md
      - docs/how-to/rest.md
      - docs/how-to/server.md
      - docs/how-to/static-site.md
      - docs/how-to/upgrade.md
  - Explanations:
      - docs/explanation/layers.md
      - docs/explanation/gossip.md
      - docs/explanation/store.md
      - docs/explanation/protocol.md
      - docs/explanation/why-and-search.md
      - docs/explanation/grades.md
      - docs/performance.md
  - Published results:
      - docs/notebooks/papers.md
      - docs/notebooks/gossip.md
      - docs/notebooks/swim.md
  - Reference:
      - docs/reference/scenarios.md
      - docs/reference/expectations.md
      - docs/reference/faults.md
      - docs/reference/properties.md
      - docs/reference/fault-tolerance.md
      - docs/reference/outages.md
      - docs/reference/search.md
      - docs/reference/dashboard.md
      - docs/reference/cli.md
      - docs/reference/nodes.md
      - docs/reference/assumptions.md
      - docs/reference/workloads.md
      - docs/reference/programs.md
      - docs/reference/cpp.md
      - docs/reference/python.md
      - docs/reference/rest.md
      - docs/reference/checks.md
      - docs/reference/submissions.md
      - docs/reference/lessons.md
      - docs/reference/exports.md
      - docs/reference/limits.md
      - docs/reference/known-risks.md
      - docs/reference/glossary.md
  - The project:
      - CHANGELOG.md
      - docs/reference/compatibility.md
      - docs/architecture.md
      - CONTRIBUTING.md
      - SECURITY.md
