"""The fixture and the marker balsa."""

from collections.abc import Iterator

import pytest

from ._balsa import Balsa, begin

_BALSA = pytest.StashKey[Balsa]()


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "balsa(brokers, processes, config, reports): options of the fixture balsa")


@pytest.fixture
def balsa(request: pytest.FixtureRequest) -> Iterator[Balsa]:
    """An empty, healthy Balsa cluster that injects faults and checks what the application did."""
    options = {}
    # The test's own marker takes precedence over those of its class and module.
    for marker in reversed(list(request.node.iter_markers("balsa"))):
        if marker.args:
            raise TypeError("the marker balsa takes only keywords, as in @pytest.mark.balsa(brokers=5)")
        options.update(marker.kwargs)
    request.node.stash[_BALSA] = handle = begin(request.node.nodeid, **options)
    yield handle
    handle._close()


@pytest.hookimpl(trylast=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Runs only after a test that has passed. In a fixture's teardown, this would be an error beside a passed test."""
    __tracebackhide__ = True
    if _BALSA in item.stash:
        item.stash[_BALSA]._check_end()
