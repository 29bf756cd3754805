"""Fixtures that pytest finds when this package is installed."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from typing import Any

import pytest

from . import Broker


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "brolga(**options): the options of the brolga fixture, as for brolga.Broker")


@pytest.fixture(scope="session")
def brolga_options() -> dict[str, Any]:
    """The options of both broker fixtures. Override this fixture to set them for a whole project."""
    return {}


@pytest.fixture
def brolga(request: pytest.FixtureRequest, brolga_options: dict[str, Any]) -> Iterator[Broker]:
    """A new broker for each test. Set its options with @pytest.mark.brolga(topics=["orders"])."""
    options = dict(brolga_options)
    for marker in reversed(list(request.node.iter_markers("brolga"))):  # the closest marker wins
        if marker.args:
            raise TypeError("pytest.mark.brolga takes only keyword arguments")
        options.update(marker.kwargs)
    options.update(getattr(request, "param", {}))
    yield from _run(options)


@pytest.fixture(scope="session")
def brolga_session(brolga_options: dict[str, Any]) -> Iterator[Broker]:
    """One broker for all tests, which keeps its data and its faults between them. Markers do not apply to it."""
    yield from _run(brolga_options)


def _run(options: dict[str, Any]) -> Iterator[Broker]:
    with Broker(**options) as broker:
        yield broker
    if broker.log:
        print(broker.log, file=sys.stderr)  # pytest shows this if the test has failed
