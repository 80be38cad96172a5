"""Follows a page of the documentation as its reader would: in one shell, in an empty directory, with `balsa` on the PATH.

- The `sh` blocks run in order. Each command must succeed, unless it ends with one of these comments:
  `# exits with N`, or `# fails with TEXT` for any failure that prints TEXT. `# prints TEXT` expects success and TEXT.
- A `text` block that is the next block after an `sh` block, under the same heading, is its whole standard output.
  In it, `...` stands for any text within a line, or alone on a line for any lines. Blank lines and the width of
  spaces do not count.
- A block after a paragraph that says "Save ... as `NAME`" is written to that file.
- A block directly after the line `<!-- not run -->` is left out.

`balsa up` gets other ports, and the default ports in the page change with them. A second cluster takes `--port 9095`
and a `--dir` in the working directory. `python3` is Debian's, and finds the Python client and the pytest plugin.
`examples` is that of the checkout. Set BALSA_HOME to test another distribution than the checkout's.
"""
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
DEFAULT_PORT = 19392
TIMEOUT = 900
BLOCK = re.compile(r"(?ms)(.*?)^```(\w*)\n(.*?)^```$")
EXPECTATION = re.compile(r"(?m)^(.*?) +# (prints|fails with|exits with) (.*)$")
PRELUDE = r"""
set -euo pipefail
expect() {
  local status=0 outcome=prints output
  output=$(eval "$3" 2>&1) || { status=$?; outcome="fails with"; }
  printf '%s\n' "$output"
  [[ $1 == "exits with" && $2 == "$status" || $1 == "$outcome" && $output == *"$2"* ]] ||
    { echo "error: expected that \`$3\` $1 $2; its exit code is $status" >&2; exit 1; }
}
"""


@dataclass
class Step:
    commands: str
    promised: str | None = None


def steps(text):
    found, may_promise = [], False
    for prose, language, content in BLOCK.findall(text):
        paragraph = prose.strip().split("\n\n")[-1]
        saved = re.search(r"(?s)\b[Ss]ave\b.*?\bas\s+`([^`]+)`", paragraph)
        runs = language == "sh" and not saved
        if paragraph.endswith("<!-- not run -->"):
            runs = False
        elif saved:
            found.append(Step(f"printf %s {shlex.quote(content)} >{shlex.quote(saved[1])}\n"))
        elif runs:
            found.append(Step(EXPECTATION.sub(expectation, content.replace("\\\n", ""))))
        elif language == "text" and may_promise and not re.search(r"(?m)^#", prose):
            found[-1].promised = content
        may_promise = runs
    return found


def expectation(comment):
    return shlex.join(["expect", comment[2], comment[3], comment[1]])


def matches(promised, printed):
    def lines(text):
        return [" ".join(line.split()) for line in text.splitlines() if line.strip()]

    pattern = "".join(r"(?:.*\n)*?" if line == "..." else ".*".join(map(re.escape, line.split("..."))) + r"\n"
                      for line in lines(promised))
    return re.fullmatch(pattern, "".join(line + "\n" for line in lines(printed))) is not None


def write_programs(directory, port, up_options):
    balsa = Path(os.environ["BALSA_HOME"], "bin/balsa") if "BALSA_HOME" in os.environ else ROOT / "balsa"
    programs = {
        "balsa": f'case "$* " in "up "*--port*) ;; "up "*) set -- "$@" --port {port} {up_options} ;; esac\n'
                 f'exec {shlex.quote(str(balsa))} "$@"',
        "python3": 'exec "${PYTHON:-/usr/bin/python3}" "$@"',
    }
    directory.mkdir()
    for name, script in programs.items():
        (directory / name).write_text(f"#!/bin/sh\n{script}\n")
        (directory / name).chmod(0o755)


@contextmanager
def followed(page, port, up_options="", afterwards=""):
    """Exits if the page is wrong. Otherwise yields the options with which `subprocess` runs a command in its place.

    The commands in `afterwards` run in the page's shell. Its clusters are stopped when the context ends.
    """
    text = re.sub(r"(:|--port )(9[0-3]9[2-9])\b", lambda match: f"{match[1]}{int(match[2]) - 9092 + port}", page.read_text())
    found = steps(text)
    if not found:
        sys.exit(f"error: {page} has no commands")
    with tempfile.TemporaryDirectory(prefix="balsa-page-") as temporary:
        base, work = Path(temporary), Path(temporary, "work")
        work.mkdir()
        (work / "examples").symlink_to(ROOT / "examples")
        write_programs(base / "bin", port, up_options)
        inherited = {name: value for name, value in os.environ.items() if name not in ("BALSA_PROFILE", "BALSA_BOOTSTRAP")}
        options = {"cwd": work, "stdin": subprocess.DEVNULL, "env": inherited | {
            "PATH": f"{base}/bin:{os.environ['PATH']}", "BALSA_STATE": f"{base}/state",
            "PYTHONPATH": f"{ROOT}/client/python:{ROOT}/test-kit/python", "PYTEST_PLUGINS": "pytest_balsa.plugin",
            "PYTHONDONTWRITEBYTECODE": "1",
            "no_proxy": f"127.0.0.1,localhost,{os.environ.get('no_proxy', '')}"}}
        outputs = [base / f"{number}.out" for number in range(len(found))]
        script = "".join(f"printf '$ %s' {shlex.quote(step.commands)}\n{{\n{step.commands}}} >{output}\ntail -n 50 {output}\n"
                         for step, output in zip(found, outputs))
        # In a group of its own, so that the commands which the page leaves in the background end with it.
        shell = subprocess.Popen(["bash", "-c", PRELUDE + script + afterwards], start_new_session=True, **options)
        try:
            with suppress(subprocess.TimeoutExpired):
                shell.wait(TIMEOUT)
            compare(page, [(step, output.read_text()) for step, output in zip(found, outputs) if output.exists()], shell)
            yield options
        finally:
            for cluster in [[], *(["--dir", broker.parent] for broker in work.glob("*/broker-1"))]:
                subprocess.run([base / "bin/balsa", "down", *cluster], capture_output=True, **options)
            with suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)


def compare(page, results, shell):
    problems = []
    for step, printed in results:
        if step.promised is not None and not matches(step.promised, printed):
            problems.append(f"these commands:\n{step.commands}must print:\n{step.promised}but printed:\n{printed[-4000:]}")
    if shell.returncode != 0:
        ending = "timed out" if shell.returncode is None else f"failed with exit code {shell.returncode}"
        problems.append(f"the last commands above {ending}, after this output:\n{results[-1][1][-4000:] if results else ''}")
    if problems:
        sys.exit("\n".join(f"error: {page.name}: {problem}" for problem in problems))
    print(f"{page.name}: {len(results)} blocks ran as the page says.", flush=True)
