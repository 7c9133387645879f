"""What runs in the browser.  `bridge` is the module of `frontend/src/site/worker.ts`."""
