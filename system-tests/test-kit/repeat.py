"""A pytest plugin that runs each test RUNS times."""

import os


def pytest_generate_tests(metafunc):
    metafunc.fixturenames.append("run")
    metafunc.parametrize("run", range(int(os.environ["RUNS"])))
