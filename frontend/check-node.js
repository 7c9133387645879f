// Fails if this Node is too old. We use 26, but accept 24: it is the newest that PyPI offers to
// users who have no Node.
process.exit(Number.parseInt(process.versions.node) >= 24 ? 0 : 1);
