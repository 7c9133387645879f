/** A step of `make site`: runs `ringscope.server.static_site.browser.pack` on the folder that is named. */
import { loadPyodide } from "pyodide";

const python = await loadPyodide({ env: { PYTHONHASHSEED: "0" } });
python.mountNodeFS("/engine", process.argv[2]);
python.registerJsModule("bridge", { findKernel() {} });
try {
  python.runPython(`
import sys
sys.path.insert(0, "/engine/packages")
sys.dont_write_bytecode = False
from ringscope.server.static_site.browser.pack import pack
pack("/engine")`);
} catch (error) {
  console.error(error.message);
  process.exit(1);
}
