"""The fixture kafka_cluster. pytest loads this module when the package is installed."""

from collections.abc import Generator, Iterator

import pytest

from .cluster import Cluster


def pytest_configure(config: pytest.Config) -> None:
    marker = 'brokersim(*flags, token=None, start_timeout=60): flags of "brokersim up" for the fixture kafka_cluster'
    config.addinivalue_line("markers", marker)


@pytest.fixture
def kafka_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A new cluster for one test. Its invariants are checked when the test ends."""
    markers = list(request.node.iter_markers("brokersim"))[::-1]  # the test's flags follow its module's, and win
    keywords = {name: value for marker in markers for name, value in marker.kwargs.items()}
    if unknown := sorted(keywords.keys() - {"token", "start_timeout"}):
        raise TypeError(
            f"the marker brokersim has no keyword {', '.join(unknown)}; "
            'pass the flags of "brokersim up", as in brokersim("--brokers=1", "-t", "orders:1:1")'
        )
    with Cluster(*(flag for marker in markers for flag in marker.args), **keywords) as cluster:
        yield cluster
        try:
            cluster.check()
        except Exception:
            print(cluster.report())
            raise


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Adds to the report of a failed test the events of each cluster that it got from a fixture."""
    report = yield
    if report.failed and report.when != "teardown":
        for name, value in getattr(item, "funcargs", {}).items():
            if isinstance(value, Cluster):
                report.sections.append((f"brokersim events of {name}", value.report()))
    return report
