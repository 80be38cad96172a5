import base64
import difflib
import logging
import os
import re
import socket
import ssl
import time
from collections.abc import Callable
from dataclasses import dataclass, field, fields
from pathlib import Path
from typing import Any

import grpc

from ._errors import AttemptError
from ._urls import redact

log = logging.getLogger("balsa")

_RELOAD_INTERVAL = 5.0
_PROBE_TIMEOUT = 2.0
_PROBE_MAX_AGE = 1.0
_HANDSHAKE_ERROR = re.compile(r"ssl|tls|handshake|certificate|hostname", re.IGNORECASE)
# RFC 6750, section 2.1
_TOKEN = re.compile(r"[A-Za-z0-9._~+/-]+=*")


@dataclass(frozen=True, kw_only=True)
class Security:
    """Turns on TLS, and identifies the client by a certificate, a password or a token.

    The client verifies each broker's certificate and host name. It notices changed files within five seconds.

    Attributes:
        ca_file: the PEM certificates that issue the brokers' certificates; by default, gRPC's public authorities.
        certificate_file: the client's PEM certificate chain. A password or token takes precedence over it.
        key_file: the unencrypted PEM key of that certificate.
        user: the name that belongs to the password.
        password: the password of that user.
        token: a JWT, or a function that returns one. The function runs before every request, on any thread, so it
            must return a cached token without blocking.
        token_file: a file that holds a JWT, as an alternative to token.
        tls: False for a SASL_PLAINTEXT listener. Others on the network can then read the password or token.
    """

    ca_file: str | os.PathLike[str] | None = None
    certificate_file: str | os.PathLike[str] | None = None
    key_file: str | os.PathLike[str] | None = None
    user: str | None = None
    password: str | None = field(default=None, repr=False)
    token: str | Callable[[], str] | None = field(default=None, repr=False)
    token_file: str | os.PathLike[str] | None = None
    tls: bool = True

    def __new__(cls, **options: Any) -> "Security":
        known = [option.name for option in fields(cls)]
        for name in options:
            if name not in known:
                similar = "".join(f" did you mean {each}?" for each in difflib.get_close_matches(name, known, 1))
                raise TypeError(f"{name} is not a security option;{similar} use {', '.join(known)}")
        return super().__new__(cls)

    def __post_init__(self) -> None:
        # None or an empty string, as from a missing environment variable, must not turn TLS off.
        if not isinstance(self.tls, bool):
            raise TypeError(f"tls must be True or False, not of type {type(self.tls).__name__}")
        for name, value in ("user", self.user), ("password", self.password), ("token", self.token):
            if not (value is None or isinstance(value, str) or (name == "token" and callable(value))):
                raise TypeError(f"{name} must be a string, not of type {type(value).__name__}")
            if value == "":
                raise ValueError(f"{name} is empty; set it, or leave it out")
        if not self.tls and self.user is None and self.token is None and self.token_file is None:
            raise ValueError("tls=False needs a user or a token; for plaintext without a login, leave out security")
        if not self.tls and (self.ca_file is not None or self.certificate_file is not None):
            raise ValueError("ca_file and certificate_file need TLS; remove them, or tls=False")
        if (self.certificate_file is None) != (self.key_file is None):
            raise ValueError("certificate_file and key_file belong together; set both or neither")
        if (self.user is None) != (self.password is None):
            raise ValueError("user and password belong together; set both or neither")
        if self.user is not None and ":" in self.user:
            raise ValueError("user must not contain a colon; give the name without 'User:'")
        if sum(option is not None for option in (self.password, self.token, self.token_file)) > 1:
            raise ValueError("set only one of password, token and token_file")


class Credentials:
    """The current content of the files that a Security names. Used under the transport's lock, except explain."""

    def __init__(self, security: Security) -> None:
        if not isinstance(security, Security):
            raise TypeError(f"security must be a balsa.Security or None, not of type {type(security).__name__}")
        self._security = security
        self._pem = self._read_pem()
        self._context = self._validate_pem()
        self._file_token = _read(security.token_file)
        self._reload_at = time.monotonic() + _RELOAD_INTERVAL
        self._probes: dict[str, tuple[float, str]] = {}

    def for_channel(self) -> Any:
        """Returns None without TLS."""
        return grpc.ssl_channel_credentials(*self._pem) if self._security.tls else None

    def reload(self) -> bool:
        """Reads the files again if that is due. Returns whether connections need the new certificates."""
        if time.monotonic() < self._reload_at:
            return False
        self._reload_at = time.monotonic() + _RELOAD_INTERVAL
        try:
            self._file_token = _read(self._security.token_file) or self._file_token
            if (pem := self._read_pem()) == self._pem:
                return False
            self._context, self._pem = self._validate_pem(), pem
            return True
        except ValueError as error:
            log.warning("Keeping the previous credentials: %s", error)
            return False

    def metadata(self) -> tuple[tuple[str, str], ...]:
        """Returns the headers of one request. Raises AttemptError."""
        security = self._security
        if security.user is not None:
            encoded = base64.b64encode(f"{security.user}:{security.password}".encode()).decode()
            return (("authorization", f"Basic {encoded}"),)
        token = security.token if self._file_token is None else self._file_token.decode(errors="replace")
        if token is None:
            return ()
        try:
            text = (token() if callable(token) else token).strip()
        except Exception as error:
            # The error may quote the URL of a token endpoint, and a traceback would show it again.
            shown = redact(repr(error))
            cause = error if shown == repr(error) else None
            raise AttemptError("CREDENTIALS_MISSING", f"the token function failed with {shown}") from cause
        if not _TOKEN.fullmatch(text):
            raise AttemptError("CREDENTIALS_INVALID", "the token is empty or malformed; give a JWT without 'Bearer'")
        return (("authorization", f"Bearer {text}"),)

    def explain(self, error: AttemptError, endpoint: str) -> AttemptError:
        """Tells a handshake that cannot succeed from a broken connection, which gRPC reports in the same way."""
        if not self._security.tls:
            return error
        if error.reason != "UNAVAILABLE" or not _HANDSHAKE_ERROR.search(error.message.replace(endpoint, "")):
            return error
        expiry, cause = self._probes.get(endpoint, (0.0, ""))
        if time.monotonic() >= expiry:
            cause = self._probe(endpoint)
            self._probes[endpoint] = (time.monotonic() + _PROBE_MAX_AGE, cause)
        if not cause:
            return error
        unsent = "failed to connect to all addresses" in error.message
        return AttemptError("TLS_HANDSHAKE_FAILED", f"the TLS handshake with {endpoint} failed: {cause}", unsent)

    def _probe(self, endpoint: str) -> str:
        host, _, port = endpoint.rpartition(":")
        host = host.strip("[]")
        try:
            with socket.create_connection((host, int(port)), _PROBE_TIMEOUT) as connection:
                self._context.wrap_socket(connection, server_hostname=host).close()
        except ssl.SSLCertVerificationError as error:
            return f"{error.verify_message.rstrip('.')}; check ca_file, the address and the broker's certificate"
        except OSError as error:
            if getattr(error, "reason", None) in ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE"):
                return "the port does not use TLS; remove the security option, or set tls=False for SASL_PLAINTEXT"
        return ""

    def _read_pem(self) -> tuple[bytes | None, ...]:
        return tuple(map(_read, (self._security.ca_file, self._security.key_file, self._security.certificate_file)))

    def _validate_pem(self) -> ssl.SSLContext:
        """gRPC would accept invalid files, and then fail every connection without naming them."""
        security = self._security
        try:
            context = ssl.create_default_context(cafile=security.ca_file)
        except OSError as error:
            raise ValueError(f"ca_file {security.ca_file} holds no PEM certificate: {error}") from None
        # Python 3.13 would reject certificates that gRPC accepts.
        context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        context.set_alpn_protocols(["h2"])
        if security.certificate_file is not None:
            try:
                context.load_cert_chain(security.certificate_file, security.key_file, password="")
            except OSError as error:
                raise ValueError(
                    f"{security.certificate_file} and {security.key_file} are not a PEM certificate and its"
                    f" unencrypted key: {error}"
                ) from None
        return context


def _read(file: str | os.PathLike[str] | None) -> bytes | None:
    try:
        return None if file is None else Path(file).read_bytes()
    except OSError as error:
        raise ValueError(f"cannot read {file}: {error.strerror}") from None
