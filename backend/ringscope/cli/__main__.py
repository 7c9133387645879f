"""The entry point for `python -m ringscope.cli`."""

from ringscope.cli import main

main()
