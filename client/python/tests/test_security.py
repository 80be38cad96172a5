"""Runs client/conformance/security-cases.txt."""

import copy
import tempfile
import traceback
import unittest
from pathlib import Path

from balsa import Admin, Security
from balsa._errors import AttemptError
from balsa._security import Credentials
from balsa._urls import redact

LINES = (Path(__file__).parents[2] / "conformance/security-cases.txt").read_text().splitlines()


def cases(kind):
    rows = [[field.strip() for field in line.split(" | ")[1:]] for line in LINES if line.startswith(kind)]
    assert rows
    return rows


class SecurityTest(unittest.TestCase):
    def outcome(self, given):
        token = Path(self.enterContext(tempfile.TemporaryDirectory()), "token")
        token.write_text("t0ken\n")
        values = {"true": True, "false": False, "0": 0, "TOKEN": token}
        options = {name: values.get(value, value) for name, value in (each.split("=", 1) for each in given.split())}
        bootstrap = options.pop("bootstrap", "127.0.0.1:1")
        security = Security(**options)
        with Admin(bootstrap, security=copy.deepcopy(security)) as admin:
            self.assertNotIn("s3cret", repr([security, admin, vars(admin)]))
        credentials = Credentials(security)
        header = dict(credentials.metadata()).get("authorization", "none")
        return f"{'tls' if credentials.for_channel() else 'plaintext'} {header}"

    def test_options(self):
        for given, expected in cases("options"):
            with self.subTest(given):
                if expected.startswith("error "):
                    with self.assertRaisesRegex((TypeError, ValueError), "(?i)" + expected[6:]) as caught:
                        self.outcome(given)
                    self.assertNotIn("s3cret", str(caught.exception))
                else:
                    self.assertEqual(expected, self.outcome(given))

    def test_redaction(self):
        for text, expected in cases("redact"):
            self.assertEqual(expected, redact(text))

    def test_values_of_other_types_are_rejected(self):
        for options in {"tls": None}, {"user": "a", "password": b"s3cret"}, {"token": 1}:
            self.assertRaises(TypeError, Security, **options)
        for security in {}, True, False:
            self.assertRaisesRegex(TypeError, "balsa.Security", Admin, "127.0.0.1:1", security=security)

    def test_the_error_of_a_token_function_shows_no_credentials(self):
        url = "https://a:s3cret@issuer/token"

        def token():
            raise OSError(f"{url} is down")

        with self.assertRaisesRegex(AttemptError, "issuer/token is down"):
            try:
                Credentials(Security(token=token)).metadata()
            except AttemptError:
                self.assertNotIn("s3cret", traceback.format_exc())
                raise
