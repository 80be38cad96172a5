import re

# A password may hold any character, so this reaches to the last @ unless the URL starts with a valid host.
_USER_INFO = re.compile(
    r"""://(?!\[[\w:.%]+\]|[\w.-]*(?:[/?#,]|:\d+[/?#,](?!(?:(?!://)[^\s@])*@)|(?::\d+)?[:;)]?(?:[\s'"]|$))).*@"""
)
_QUERY = re.compile(r"""(://[^\s?#]*[?#])(?!as-of=[\w:.+-]*(?![\w:.+&#-]))\S*[^\s'",;:)]""")


def redact(text: str) -> str:
    """Hides the user information and the query of every URL in a text."""
    return _QUERY.sub(r"\1***", _USER_INFO.sub("://***@", text))


def check_addresses(addresses: list[str]) -> None:
    """Raises ValueError for a URL, whose credentials or scheme the client would not apply."""
    if any(re.search("[@?#]", address) for address in addresses):
        raise ValueError("bootstrap must not hold credentials; use host:port, and set them with the option security")
    if any("/" in address for address in addresses):
        raise ValueError("bootstrap takes host:port; remove the scheme, and turn on TLS with the option security")
