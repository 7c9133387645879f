"""The static site, which runs Ringscope in the browser without a server.

The server's Python code runs in a web worker under Pyodide, which is Python compiled to
WebAssembly. Start with `build`, which writes the site's folder. The modules in `browser` run in the
worker, beginning with `browser.start`.
"""
