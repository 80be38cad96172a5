@import dev.balsa.testkit.report.Summary
@import dev.balsa.testkit.run.Trial
@param Summary summary
<!DOCTYPE html>
<html lang="en">
@template.head((summary.passed() ? "PASSED" : "FAILED") + ": Balsa test report")
<body>
<main>
  <div class="verdict ${summary.passed() ? "passed" : "failed"}">
    <b>${summary.passed() ? "PASSED" : "FAILED"}</b>
    <h1>${summary.conclusion()}</h1>
  </div>
  <div class="scroll">
    <table>
      <tr><th>Fault</th><th>At</th><th>Client</th><th>Result</th><th>Time</th><th>Repeats</th><th>Detail</th></tr>
      @for(var trial : summary.shown())
        <tr class="${trial.isFailed() ? "failed" : trial.result() == Trial.Result.SURVIVED ? "passed" : "unknown"}">
          <td><a href="${trial.name()}.html">${trial.fault()}</a></td><td>${trial.at()}</td><td>${trial.client()}</td>
          <td>${trial.result().label()}</td><td>${Summary.time(trial)}</td><td>${Summary.repeats(trial)}</td><td>${trial.detail()}</td>
        </tr>
      @endfor
    </table>
  </div>
  @if(!summary.skipped().isEmpty())
    <details>
      <summary>Skipped faults</summary>
      @for(var reason : summary.skipped().entrySet())
        <p>${String.join(", ", reason.getValue())}: <span class="soft">${reason.getKey()}</span></p>
      @endfor
    </details>
  @endif

  @for(var problem : summary.problems())
    !{var first = problem.trials().getFirst();}
    <h2>Under @for(var trial : problem.trials())@if(trial != first), @endif<a href="${trial.name()}.html">${trial.name()}</a>@endfor</h2>
    @if(problem.findings().isEmpty())<div class="finding"><p>${first.detail()}</p></div>@endif
    @for(var finding : problem.findings())
      @template.finding(finding = finding, isAllowed = problem.isAllowed(), links = false)
    @endfor
    @if(!first.output().isEmpty())
      <details><summary>End of the program's output</summary><div class="scroll"><pre>${first.output()}</pre></div></details>
    @endif
    <p class="soft">This command repeats the run:</p>
    <div class="scroll"><pre>${first.command()}</pre></div>
  @endfor
</main>
</body>
</html>
