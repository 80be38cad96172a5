"""The credentials of a secure cluster's clients, as driver options. OpenSSL makes the certificates and signs the tokens."""

import base64
import json
import subprocess
import time
import uuid

ISSUER = "https://issuer.example"
AUDIENCE = "balsa"


def openssl(*arguments, data=b""):
    return subprocess.run(["openssl", *map(str, arguments)], input=data, capture_output=True, check=True).stdout


def b64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Identities:
    def __init__(self, authority, directory):
        """authority is the directory that `balsa up --secure` will create."""
        self._authority = authority
        self._directory = directory
        self.anonymous = {"ca_file": str(authority / "ca.pem")}
        self.administrator = self._with_certificate(authority / "admin.pem", authority / "admin.key")

    def prepare_broker_options(self):
        """Creates the token issuer's key, and returns the options that make brokers trust it."""
        self._directory.mkdir()
        openssl("genrsa", "-out", self._directory / "issuer.key", 2048)
        modulus = openssl("rsa", "-in", self._directory / "issuer.key", "-noout", "-modulus").decode().split("=")[1]
        key = {"kty": "RSA", "alg": "RS256", "kid": "1", "n": b64url(bytes.fromhex(modulus)), "e": "AQAB"}
        jwks = self._directory / "jwks.json"
        jwks.write_text(json.dumps({"keys": [key]}))
        return [
            "authentication.methods=certificate,password,jwt",
            f"jwt.jwks.url={jwks.as_uri()}",
            f"jwt.issuer={ISSUER}",
            f"jwt.audience={AUDIENCE}",
        ]

    def password(self, user, password):
        return self.anonymous | {"user": user, "password": password}

    def token(self, user, seconds=3600, audience=AUDIENCE):
        header = {"alg": "RS256", "typ": "JWT", "kid": "1"}
        claims = {"iss": ISSUER, "aud": audience, "sub": user, "exp": int(time.time()) + seconds}
        signed = ".".join(b64url(json.dumps(part).encode()) for part in (header, claims))
        signature = openssl("dgst", "-sha256", "-sign", self._directory / "issuer.key", data=signed.encode())
        file = self._new_file()
        file.write_text(f"{signed}.{b64url(signature)}\n")
        return self.anonymous | {"token_file": str(file)}

    def certificate(self, user, days=1):
        """With days=0, the certificate expires within a second."""
        certificate, key = self._new_file(), self._new_file()
        request = openssl("req", "-new", *self._new_key(key, user))
        authority = ["-CA", self._authority / "ca.pem", "-CAkey", self._authority / "ca.key"]
        openssl("x509", "-req", *authority, "-set_serial", uuid.uuid4().int, "-days", days, "-out", certificate, data=request)
        return self._with_certificate(certificate, key)

    def other_authority(self):
        """Returns the administrator's options with a ca_file that did not issue the brokers' certificate."""
        certificate = self._new_file()
        openssl("req", "-x509", *self._new_key(self._new_file(), "other"), "-out", certificate)
        return self.administrator | {"ca_file": str(certificate)}

    def _with_certificate(self, certificate, key):
        return self.anonymous | {"certificate_file": str(certificate), "key_file": str(key)}

    def _new_file(self):
        return self._directory / uuid.uuid4().hex

    @staticmethod
    def _new_key(file, name):
        return ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", file, "-subj", f"/CN={name}"]
