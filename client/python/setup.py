"""Generates the package balsa.v1 from the repository's .proto files during the build."""

import shutil
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

from setuptools import setup
from setuptools.command.build_py import build_py

PROTOS = Path(__file__).resolve().parents[2] / "proto/src/main/protobuf"
OUTPUT = "target"


def protoc():
    # An installed protoc comes first: generated code needs a protobuf runtime at least as new as its compiler.
    if shutil.which("protoc"):
        return ["protoc"]
    if find_spec("grpc_tools"):
        return [sys.executable, "-m", "grpc_tools.protoc"]
    sys.exit("error: protoc was not found; install grpcio-tools or Debian's protobuf-compiler")


class BuildWithMessages(build_py):
    def run(self):
        files = sorted(PROTOS.glob("balsa/v1/*.proto"))
        if not files:
            sys.exit(f"error: no .proto files in {PROTOS}; install from a complete checkout of Balsa")
        package = Path(self.build_lib, "balsa")
        shutil.rmtree(package, ignore_errors=True)
        super().run()
        outputs = [f"--python_out={self.build_lib}", f"--pyi_out={self.build_lib}"]
        subprocess.run([*protoc(), f"-I{PROTOS}", *outputs, *files], check=True)
        (package / "v1/__init__.py").touch()


Path(OUTPUT).mkdir(exist_ok=True)
setup(
    cmdclass={"build_py": BuildWithMessages},
    options={"build": {"build_base": OUTPUT}, "egg_info": {"egg_base": OUTPUT}},
)
