"""Builds the drivers, starts a cluster and runs the tests. Start it through ./run."""

import argparse
import contextlib
import re
import signal
import subprocess
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import asyncio_client
import failover
import proxies
import python_client
import queues
import security
import suite
import transactions
from harness import HERE, LANGUAGES, Cluster, Driver


def tests_of(module, pattern):
    return [test for name, test in vars(module).items() if name.startswith("test_") and re.search(pattern, name)]


def attempt(label, test, action):
    """Runs and reports one test. Returns the report if the test failed, and otherwise None."""
    start = time.monotonic()
    try:
        action()
        verdict, details = "ok", ""
    except Exception:
        verdict, details = "FAILED", traceback.format_exc()
    report = f"{verdict:6} {label:10} {test.__name__} ({time.monotonic() - start:.1f} s)\n{details}"
    print(report, end="", flush=True)
    return report if details else None


def run_language(language, cluster, start_driver, pattern, stopping):
    drivers = [start_driver(language, language), start_driver("python", f"{language}-other")]

    def run(test):
        with suite.Context(cluster, *drivers) as context:
            test(context)

    results = []
    modules = [suite, transactions, queues] + ([security] if cluster.security else [])
    modules += {"python": [python_client], "asyncio": [asyncio_client]}.get(language, [])
    for test in (test for module in modules for test in tests_of(module, pattern)):
        if language in getattr(test, "languages", LANGUAGES) and not stopping.is_set():
            results.append(attempt(language, test, lambda: run(test)))
            if drivers[0].process.poll() is not None and not stopping.is_set():
                drivers[0] = start_driver(language, language)
    for driver in drivers:
        driver.kill()
    return results


def run_all(languages, cluster, work, pattern, behind_proxies):
    def build(language):
        (work / language).mkdir()
        subprocess.run([HERE / "drivers" / language / "build", work / language], check=True)

    with ThreadPoolExecutor() as pool, contextlib.ExitStack() as cleanup:

        def start_driver(language, name):
            driver = Driver(language, work, name)
            cleanup.callback(driver.kill)
            return driver

        builds = pool.map(build, set(languages) - {"python"})
        cleanup.callback(cluster.stop)
        cluster.start()
        list(builds)
        if behind_proxies:
            drivers = [start_driver(language, language) for language in languages]
            return [attempt("mixed", test, lambda: test(cluster, drivers)) for test in tests_of(proxies, pattern)]
        stopping = threading.Event()
        runs = pool.map(lambda language: run_language(language, cluster, start_driver, pattern, stopping), languages)
        try:
            results = [result for run in runs for result in run]
        finally:
            stopping.set()
        for test in tests_of(failover, pattern):
            writers = [start_driver(language, f"{language}-writer") for language in languages]
            readers = [start_driver(language, f"{language}-reader") for language in languages]
            results.append(attempt("mixed", test, lambda: test(cluster, writers, readers)))
    return results


def main():
    parser = argparse.ArgumentParser(prog="run", description="Runs the client conformance suite.")
    parser.add_argument("languages", nargs="*", default=LANGUAGES, help=f"default: {' '.join(LANGUAGES)}")
    parser.add_argument("-k", default="", metavar="REGEX", help="run only the tests whose name matches")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--proxies", action="store_true", help="run the tests of proxies.py instead of the others")
    mode.add_argument("--secure", action="store_true", help="use TLS and ACLs, and add the tests of security.py")
    parser.add_argument("--port", type=int, default=19592, help="the first broker's port (default: 19592)")
    parser.add_argument("--work", type=Path, required=True, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if unknown := set(arguments.languages) - set(LANGUAGES):
        parser.error(f"unknown languages {sorted(unknown)}; choose from {LANGUAGES}")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    cluster = Cluster(arguments.work / "state", arguments.port, arguments.secure)
    results = run_all(arguments.languages, cluster, arguments.work, arguments.k, arguments.proxies)
    failures = [report for report in results if report]
    if failures:
        # Segments also end in .log, so the search must not descend into the data directories.
        for log in sorted([*arguments.work.glob("*.log"), *arguments.work.rglob("server.log")]):
            lines = log.read_text(errors="replace").splitlines()[-25:]
            print(f"--- {log.relative_to(arguments.work)}", *lines, sep="\n")
    print(*failures, f"{len(results) - len(failures)} of {len(results)} tests passed", sep="\n")
    sys.exit(0 if results and not failures else 1)


if __name__ == "__main__":
    main()
