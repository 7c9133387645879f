"""The entry point for `python -m ringscope`."""

from ringscope.cli import main

if __name__ == "__main__":
    main()
