"""Tests an application under broker faults. Only the module plugin needs pytest."""

from ._balsa import Balsa, CheckFailed, Finding, Record, Verdict, cluster
from ._control import ControlError
from ._rule import Rule
from ._service import Service, ServiceFailed

__all__ = [
    "Balsa",
    "CheckFailed",
    "ControlError",
    "Finding",
    "Record",
    "Rule",
    "Service",
    "ServiceFailed",
    "Verdict",
    "cluster",
]
