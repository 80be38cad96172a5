"""A temporary PostgreSQL server for suite.py."""

import contextlib
import glob
import os
import pwd
import secrets
import shutil
import signal
import tempfile
from pathlib import Path

from harness import TIMEOUT_SECONDS, Program, check


class Database:
    def __init__(self, port):
        self.port = port
        self.password = secrets.token_hex()

    def sql(self, statement):
        return Program("psql", "env", f"PGPASSWORD={self.password}", "psql", "-XqAt", "-h", "127.0.0.1", "-p", self.port,
                       "-U", "postgres", "-c", statement).finish()


@contextlib.contextmanager
def running(port):
    """Yields a Database on the loopback interface, with logical decoding."""
    initdb = shutil.which("initdb") or max(glob.glob("/usr/lib/postgresql/*/bin/initdb"), default=None)
    check(initdb, "initdb was not found; install PostgreSQL, or run .ci/run kafka-applications")
    database = Database(port)
    with tempfile.TemporaryDirectory() as directory:
        password = Path(directory, "password")
        password.write_text(database.password)
        launcher = ["env", "-C", directory, "LC_ALL=C"]
        # PostgreSQL does not run as root.
        if os.geteuid() == 0:
            user = pwd.getpwnam("nobody")
            for path in (directory, password):
                os.chown(path, user.pw_uid, user.pw_gid)
            launcher += ["setpriv", f"--reuid={user.pw_uid}", f"--regid={user.pw_gid}", "--clear-groups"]
        Program("initdb", *launcher, initdb, "-D", "data", "-U", "postgres", "-A", "scram-sha-256", "--pwfile", password,
                "-E", "UTF8", "--no-sync").finish()
        server = Program("PostgreSQL", *launcher, Path(initdb).resolve().with_name("postgres"), "-D", "data", "-h", "127.0.0.1",
                         "-p", port, "--unix_socket_directories=", "--wal_level=logical", "--fsync=off", "--jit=off")
        try:
            server.until("it was ready", lambda: any("ready to accept connections" in line for line in server.errors))
            yield database
        finally:
            # Unlike SIGKILL, this also ends its child processes and frees its shared memory.
            server.process.send_signal(signal.SIGQUIT)
            server.process.wait(TIMEOUT_SECONDS)
