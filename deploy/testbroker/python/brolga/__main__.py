"""The `brolga` command."""

import os
import sys

from . import BINARY


def main() -> None:
    """Replaces this process with the binary, which therefore gets its signals and its parent."""
    os.execv(BINARY, [BINARY, *sys.argv[1:]])


if __name__ == "__main__":
    main()
