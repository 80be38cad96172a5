"""Runs checks in private mount, network and process namespaces, with a Podman of their own. Needs Debian and root."""
import contextlib
import glob
import json
import os
import re
import resource
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

STARTED = time.monotonic()
# Podman keeps a cache here, wherever its storage is.
PODMAN_STATE = Path("/var/lib/containers")


def run(command, stdin="", succeeds=True, env=None):
    """Returns the standard output of a command, or all of its output if it is expected to fail."""
    words = shlex.split(command) if isinstance(command, str) else list(map(str, command))
    result = subprocess.run(words, input=stdin, capture_output=True, text=True, timeout=600, env=os.environ | (env or {}))
    if (result.returncode == 0) != succeeds:
        raise AssertionError(f"{shlex.join(words)} exited with {result.returncode}\n{result.stdout}{result.stderr}")
    return result.stdout if succeeds else result.stdout + result.stderr


def equal(actual, expected):
    if actual != expected:
        raise AssertionError(f"expected {expected!r}, but got {actual!r}")


def contains(text, expected):
    if expected not in text:
        raise AssertionError(f"expected {expected!r} in:\n{text}")


def passed(what):
    print(f"ok: {what} ({time.monotonic() - STARTED:.0f} s)", flush=True)


def create_image(image, wanted, jdk=None):
    """Stands in for a base image from a registry: this machine's essential Debian packages, the wanted ones, and a JDK."""
    installed = {}
    for line in run(["dpkg-query", "-Wf", "${db:Status-Status}|${Package}|${binary:Package}|${Essential}|${Pre-Depends},${Depends}\n"]).splitlines():
        status, name, *fields = line.split("|", 4)
        if status == "installed":
            installed[name] = fields
    names = ["libstdc++6", *wanted, *(name for name, fields in installed.items() if fields[1] == "yes")]
    for name in names:
        for dependency in installed[name][2].split(","):
            choices = [choice for choice in re.findall(r"(?:^|\|) *([\w.+-]+)", dependency) if choice in installed]
            names += [choice for choice in choices[:1] if choice not in names]
    packages = [installed[name][0] for name in names]
    listed = [Path(line) for line in run(["dpkg-query", "-L", *packages]).splitlines() if re.match(r"/(?!\.|usr/share/(doc|locale|man))", line)]
    files = {str(file.parent.resolve() / file.name) for file in listed if os.path.lexists(file)}
    files |= {"/usr/local", "/usr/local/bin"}

    # What the packages' installation scripts and dpkg itself would have written.
    generated = {"etc/passwd": "root:x:0:0::/root:/bin/sh\n", "etc/group": "root:x:0:\nnogroup:x:65534:\n", "etc/machine-id": "",
                 "var/lib/dpkg/status": run(["dpkg-query", "-s", *packages]), "var/lib/dpkg/info/format": "1\n",
                 **{f"var/lib/dpkg/info/{package}.list": "" for package in packages}}
    for name, text in generated.items():
        Path("generated", name).parent.mkdir(parents=True, exist_ok=True)
        Path("generated", name).write_text(text)
    run("tar -cf base.tar --no-recursion -T -", stdin="\n".join(sorted(files)))
    run(["tar", "-rf", "base.tar", "-C", "generated", *generated])
    if jdk:
        run(["tar", "-rf", "base.tar", "-C", jdk, "--dereference", "--exclude=src.zip", "--exclude=jmods", r"--transform=s,^\.,usr/lib/jvm/jdk,", "."])
    run(["podman", "import", "--change", "ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "base.tar", image])
    passed("the base image is ready")


def set_up_podman():
    Path("storage.conf").write_text(f'[storage]\ndriver = "overlay"\ngraphroot = "{Path.cwd()}/storage"\nrunroot = "/run/containers"\n')
    # crun does not support hybrid cgroups, and podman's default limits may exceed what this process can grant.
    limits = [f"{name}={(hard := resource.getrlimit(kind)[1])}:{hard}"
              for name, kind in [("nofile", resource.RLIMIT_NOFILE), ("nproc", resource.RLIMIT_NPROC)]]
    Path("containers.conf").write_text(f"""
        [containers]
        default_ulimits = {json.dumps(limits)}
        http_proxy = false
        log_driver = "k8s-file"
        [engine]
        runtime = "runc"
        cgroup_manager = "cgroupfs"
        events_logger = "file"
        [network]
        network_backend = "netavark"
        network_config_dir = "{Path.cwd()}/networks"
        """)
    os.environ.update(CONTAINERS_STORAGE_CONF=str(Path("storage.conf").absolute()), CONTAINERS_CONF=str(Path("containers.conf").absolute()))


@contextlib.contextmanager
def removing_podman_directories():
    """Removes the empty directories and control groups that podman creates outside the namespaces."""
    def find():
        groups = [Path(group) for root in glob.glob("/sys/fs/cgroup/*/libpod_parent") + ["/sys/fs/cgroup/libpod_parent"]
                  for group, _, _ in os.walk(root)]
        return {directory for directory in [PODMAN_STATE, *groups] if directory.exists()}

    before = find()
    try:
        yield
    finally:
        for directory in sorted(find() - before, reverse=True):
            # A group that is in use belongs to another podman.
            with contextlib.suppress(OSError):
                directory.rmdir()


def isolate(check):
    """Starts this script again in the namespaces, and calls the check there, in an empty directory."""
    if "BALSA_ISOLATED" not in os.environ:
        with tempfile.TemporaryDirectory(prefix="balsa-packages-") as work, removing_podman_directories():
            os.chmod(work, 0o755)
            PODMAN_STATE.mkdir(exist_ok=True)
            sys.exit(subprocess.call(["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc",
                                      sys.executable, *sys.argv], env=os.environ | {"BALSA_ISOLATED": work}))
    os.environ["HOME"] = os.environ["BALSA_ISOLATED"]
    os.chdir(os.environ["HOME"])
    run("ip link set lo up")
    for directory in ["/run", "/dev/shm", PODMAN_STATE]:
        run(f"mount -t tmpfs none {directory}")
    set_up_podman()
    has_podman = shutil.which("podman")
    try:
        check()
    except Exception:
        for name in run("podman ps --all --format {{.Names}}").split() if has_podman else []:
            subprocess.run(["podman", "logs", "--names", "--tail", "60", name])
        raise
    finally:
        if has_podman:
            run("podman rm --all --force --time 0")
