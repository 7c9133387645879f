"""From the files or the class of a user to one version of a node's code, ready to run."""
