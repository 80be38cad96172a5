"""Runs the three consumers as processes, so that a test can crash them."""

import os
import subprocess
import sys
import time
from pathlib import Path

import pytest


class Service:
    def __init__(self, name, balsa, directory):
        self.name = name
        self.balsa = balsa
        self.script = Path(__file__).with_name(f"{name}.py")
        self.results = directory / name
        self.results.touch()
        self.environment = {**os.environ, "KAFKA_BOOTSTRAP_SERVERS": balsa.kafka, "BALSA_PROCESSED": str(self.results)}
        self.process = None

    def start(self):
        self.process = subprocess.Popen([sys.executable, self.script], env=self.environment)

    def kill(self):
        """Sends SIGKILL."""
        self.process.kill()
        self.process.wait()

    def crash_at(self, rule):
        """Kills the process while the rule holds its request, and starts it again."""
        rule.wait()
        self.kill()
        rule.drop()
        # Otherwise the new member would wait 45 s for the session of the old one to end.
        self.balsa.expire_session(self.name)
        self.start()

    def processed(self):
        return self.results.read_text().splitlines()

    def wait_for(self, value):
        deadline = time.monotonic() + 60
        while value not in self.processed():
            assert self.process.poll() is None, f"{self.name} has exited"
            assert time.monotonic() < deadline, f"{self.name} has not processed {value}"
            time.sleep(0.02)


def service_fixture(name):
    @pytest.fixture(name=name)
    def fixture(balsa, tmp_path):
        service = Service(name, balsa, tmp_path)
        yield service
        if service.process:
            service.kill()

    return fixture


billing = service_fixture("billing")
shipping = service_fixture("shipping")
invoicing = service_fixture("invoicing")
