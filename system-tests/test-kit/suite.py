"""Runs the tutorial and the wrapper's tests with one runner: suite.py pytest|node|spring RUNS"""

import json
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections import defaultdict
from contextlib import suppress
from http.client import HTTPConnection
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
TUTORIAL = ROOT / "examples/testing"
# By test, the kind of its only finding and the client that it must name.
BUGS = {
    "retry is safe": ("duplicated", "shop"),
    "payment survives failover": ("lost", "payments"),
    "crash skips no order": ("committed_unprocessed", "billing"),
    "rebalance repeats no order": ("processed_twice", "shipping"),
    "rejected refund is reported": ("send_error_ignored", "refunds"),
    "crash repeats no invoice": ("output_repeated", "invoicing"),
}
KINDS = [kind for kind, _ in BUGS.values()] + ["aborted_record_processed", "rule_never_hit", "evidence_incomplete"]
KINDS += ["stalled", "reordered", "commit_behind"]
WRAPPER_FAILURES = {"never hit": "rule_never_hit: rule", "own failure": "own failure", "service died": "with code 5"}
WRAPPER_PASSES = ["reported rule", "data", "rules", "faults", "attach", "start failure"]
WRAPPER_PASSES += ["service", "service end", "expectations"]


class Outcome(NamedTuple):
    failure: str
    seconds: float


class Suite:
    def __init__(self, runner, runs, work):
        self.runner, self.runs, self.work = runner, runs, work
        self.problems = []
        self.environment = {
            **{name: value for name, value in os.environ.items() if name not in ("FIXED", "BALSA_CONTROL")},
            "RUNS": str(runs),
            "PYTHONPATH": str(HERE),
            "PYTHONDONTWRITEBYTECODE": "1",
            "BALSA_REPORTS": str(work / "reports"),
        }

    def expect(self, name, problem):
        print(f"{self.runner}: {name}: {'FAILED' if problem else 'passed'}")
        if problem:
            self.problems.append(f"{name}: {problem}")

    def outcomes(self, command, **variables):
        """Runs tests, and returns their outcomes by name."""
        report = self.work / "report.xml"
        report.unlink(missing_ok=True)
        if self.runner == "pytest":
            options = [f"--junitxml={report}", "--tb=short"]
        else:
            options = ["--test-reporter=junit", f"--test-reporter-destination={report}"]
        ended = self.run([*command[:-1], *options, command[-1]], 300 + 60 * self.runs, **variables)
        if not report.exists():
            sys.exit(f"{ended.stdout}{ended.stderr}error: {command[0]} has run no tests")
        outcomes = defaultdict(list)
        for case in ElementTree.parse(report).iter("testcase"):
            name = re.sub(r"^test_|\[.*", "", case.get("name")).replace("_", " ")
            failures = [each.text or each.get("message") for each in case if each.tag in ("failure", "error")]
            outcomes[name].append(Outcome("\n".join(failures), float(case.get("time"))))
        return outcomes

    def run(self, command, timeout=300, **variables):
        environment = {**self.environment, **variables}
        return subprocess.run(command, env=environment, cwd=self.work, timeout=timeout, capture_output=True, text=True)

    def tutorial(self):
        if self.runner == "pytest":
            command = [TUTORIAL / "python/run", "-p", "repeat", "test_services.py"]
        else:
            command = [TUTORIAL / "node/run", HERE / "repeat.mjs"]
        buggy, fixed = self.outcomes(command), self.outcomes(command, FIXED="1")
        for name, (kind, client) in BUGS.items():
            exposed = [each for each in buggy[name] if is_exposed(each.failure, kind, client)]
            passed = [each for each in fixed[name] if not each.failure]
            seconds = [each.seconds for each in buggy[name] + fixed[name]] or [0]
            print(
                f"{self.runner}: {kind:21} exposed {len(exposed)}/{self.runs}, fix passed {len(passed)}/{self.runs},"
                f" median {statistics.median(seconds):.1f} s, longest {max(seconds):.1f} s"
            )
            if len(exposed) != self.runs or len(passed) != self.runs:
                misses = [each.failure or "the bug has passed" for each in buggy[name] if each not in exposed]
                misses += [f"with the fix: {each.failure}" for each in fixed[name] if each.failure]
                self.problems.append(f"{name}: " + "\n".join(misses or [f"not run; see {buggy}"]))

    def wrapper_command(self):
        if self.runner == "node":
            return ["node", "--test", HERE / "wrapper.mjs"]
        self.environment["PYTHONPATH"] = str(ROOT / "test-kit/python")
        plugins = ["-p", "pytest_balsa.plugin", "-p", "no:cacheprovider"]
        return [sys.executable, "-m", "pytest", *plugins, HERE / "wrapper.py"]

    def wrapper(self):
        # The wrapper must bypass a proxy, so this one refuses connections.
        proxy = {"http_proxy": "http://127.0.0.1:1", "no_proxy": "", "no_grpc_proxy": "127.0.0.1"}
        outcomes = self.outcomes(self.wrapper_command(), **proxy)
        for name in [*WRAPPER_FAILURES, *WRAPPER_PASSES]:
            failure = outcomes[name][0].failure if outcomes[name] else "not run"
            if name in WRAPPER_FAILURES:
                is_right = WRAPPER_FAILURES[name] in failure and ("never_hit:" in failure) == (name == "never hit")
                failure = "" if is_right else failure or "it must fail"
            self.expect(f"wrapper, {name}", failure)

    def types(self):
        if self.runner == "pytest":
            plugin = ROOT / "test-kit/python"
            command = ["/usr/bin/python3", "-m", "mypy", "--config-file", plugin / "pyproject.toml", plugin]
        else:
            modules = ROOT / "client/typescript/node_modules"
            command = [modules / ".bin/tsc", "--noEmit", "--strict", "--module", "nodenext", "--target", "esnext"]
            command += ["--types", "node", "--typeRoots", modules / "@types", HERE / "types.mts"]
        ended = self.run(command)
        self.expect("types", ended.returncode and ended.stdout + ended.stderr)

    def leftovers(self, has_processes):
        ready = self.work / f"ready-{has_processes}"
        command = self.wrapper_command() + (["-k", "test_killed"] if self.runner == "pytest" else [])
        environment = {**self.environment, "READY": str(ready), "PROCESSES": str(int(has_processes))}
        with subprocess.Popen(command, env=environment, cwd=self.work, stdout=subprocess.DEVNULL) as runner:
            try:
                holds_within(120, lambda: runner.poll() is not None or ready.exists() and "\n" in ready.read_text())
                connection = HTTPConnection(ready.read_text().strip().removeprefix("http://"))
                connection.request("GET", "/cluster")
                cluster = json.load(connection.getresponse())
                family = descendants(runner.pid)
            finally:
                runner.kill()
        (directory,) = [each for each in Path(cluster["log"]).parents if each.name.startswith("balsa-test-")]
        assert not has_processes or {broker["pid"] for broker in cluster["brokers"]} <= family, (cluster, family)

        def left():
            return [*(family & parents().keys()), *([directory] if directory.exists() else [])]

        holds_within(30, lambda: not left())
        self.expect(f"nothing is left after kill -9, with {'processes' if has_processes else 'one JVM'}", left())

    def campaign(self):
        faults = {"lose-produce-request": "survived", "lose-produce-response": "failed", "produce-timeout": "failed"}
        command = [Path(os.environ["BALSA_HOME"], "bin/balsa"), "test", "-o", "json", "--faults", ",".join(faults)]
        command += ["--", sys.executable, TUTORIAL / "python/shop.py"]
        for is_fixed in False, True:
            ended = self.run(command, FIXED=str(int(is_fixed)))
            runs = json.loads(ended.stdout or "{}").get("runs", [])[1:]
            expected = dict.fromkeys(faults, "survived") if is_fixed else faults
            is_right = (
                ended.returncode == (0 if is_fixed else 1)
                and {run["fault"]: run["result"].lower() for run in runs} == expected
                and {(each["kind"], each["client"]) for run in runs for each in run["findings"]}
                == (set() if is_fixed else {("duplicated", "shop")})
            )
            name = "balsa test passes the fix" if is_fixed else "balsa test fails the bug"
            self.expect(name, "" if is_right else f"exit code {ended.returncode}\n{ended.stdout}{ended.stderr}")

    def spring(self):
        """Only a crash between the credit and the commit exposes the wallet's bug."""
        faults = ["kill-coordinator", "crash-before-commit", "crash-after-commit"]
        command = [TUTORIAL / "spring/run", "-o", "json", "--seed", "1", "--faults", ",".join(faults)]
        for is_fixed in False, True:
            ended = self.run([*command, "--report", self.work / "reports"], 900, FIXED=str(int(is_fixed)))
            runs = json.loads(ended.stdout or "{}").get("runs", [])
            found = {run["fault"]: (run["result"].lower(), [each["kind"] for each in run["findings"]]) for run in runs}
            expected = dict.fromkeys(["none", *faults], ("survived", []))
            if not is_fixed:
                expected["crash-before-commit"] = ("failed", ["processed_twice"])
            is_right = ended.returncode == (0 if is_fixed else 1) and found == expected
            name = "the fix survives" if is_fixed else "a crash exposes the bug"
            self.expect(name, "" if is_right else f"exit code {ended.returncode}\n{ended.stdout}{ended.stderr}")


def is_exposed(failure, kind, client):
    kinds = set(re.findall(rf"\b({'|'.join(KINDS)}): ", failure))
    timeline = re.search(r"timeline: (\S+\.html)", failure)
    is_named = set(re.findall(r"client: (\w+)", failure)) == {client}
    return kinds == {kind} and is_named and timeline is not None and Path(timeline[1]).exists()


def holds_within(seconds, condition):
    deadline = time.monotonic() + seconds
    while not condition() and time.monotonic() < deadline:
        time.sleep(0.1)


def parents():
    """Returns the parent of each process that is not a zombie."""
    found = {}
    for stat in Path("/proc").glob("[0-9]*/stat"):
        # A process may end while it is being read.
        with suppress(FileNotFoundError, ProcessLookupError):
            state, parent = stat.read_text().rpartition(")")[2].split()[:2]
            if state != "Z":
                found[int(stat.parent.name)] = int(parent)
    return found


def descendants(pid):
    family, table = {pid}, parents()
    while children := {child for child, parent in table.items() if parent in family} - family:
        family |= children
    return family


def main(runner, runs):
    with tempfile.TemporaryDirectory() as work:
        suite = Suite(runner, int(runs), Path(work))
        if runner == "spring":
            suite.spring()
        else:
            suite.tutorial()
            suite.wrapper()
            suite.types()
            suite.leftovers(has_processes=False)
            suite.leftovers(has_processes=True)
        if runner == "pytest":
            suite.campaign()
    if suite.problems:
        sys.exit("\n\n".join(suite.problems))


if __name__ == "__main__":
    main(*sys.argv[1:])
