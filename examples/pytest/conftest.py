"""Fixtures that run a disposable brolga broker. They need only pytest and the brolga executable."""

import contextlib
import json
import os
import subprocess

import pytest


@contextlib.contextmanager
def run_brolga(config=None):
    """Runs a broker with the given configuration keys and yields its addresses."""
    command = [os.environ.get("BROLGA", "brolga"), "server", "--ephemeral"]
    for key, value in (config or {}).items():
        command += ["--override", f"{key}={value}"]
    # The broker also stops, and deletes its data, if pytest is killed.
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as process:
        try:
            line = process.stdout.readline()
            if not line:
                raise RuntimeError(f"brolga exited with code {process.wait()}; see its standard error")
            yield json.loads(line)
        finally:
            process.terminate()


@pytest.fixture
def brolga(request):
    """An empty broker for each test, as a dict with keys such as "bootstrapServers" and "schemaRegistryUrl".

    To configure it, use @pytest.mark.parametrize("brolga", [{"num.partitions": 3}], indirect=True).
    """
    with run_brolga(getattr(request, "param", None)) as addresses:
        yield addresses
