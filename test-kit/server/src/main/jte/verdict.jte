@import dev.balsa.testkit.verdict.TimelinePage
@param TimelinePage page
<!DOCTYPE html>
<html lang="en">
!{var verdict = page.verdict();}
!{int height = TimelinePage.ROW_HEIGHT * page.rows().size();}
@template.head(page.result() + ": Balsa test timeline")
<body>
<main>
  !{var run = page.run();}
  <div class="verdict ${page.isFailed() ? "failed" : run == null || run.result().equals("survived") ? "passed" : "unknown"}">
    <b>${page.result()}</b>
    @if(run == null)
      <h1>Findings: ${verdict.findings().size()}. Records checked: ${verdict.recordsChecked()}.</h1>
    @else
      <h1>${run.name()}@if(!run.detail().isEmpty()): ${run.detail()}@endif</h1>
      <p>Findings: ${verdict.findings().size()}. Records checked: ${verdict.recordsChecked()}. <a href="index.html">All runs</a></p>
    @endif
  </div>
  @for(var finding : verdict.findings())
    @template.finding(finding = finding, isAllowed = false, links = true)
  @endfor
  @for(var finding : verdict.allowed())
    @template.finding(finding = finding, isAllowed = true, links = true)
  @endfor

  <h2>Timeline</h2>
  <div class="scroll">
    <svg viewBox="0 0 ${TimelinePage.WIDTH} ${height + 20}" role="img" aria-label="Requests of each client over time">
      @for(long tick : page.ticks())
        <line class="grid" x1="${page.x(tick)}" x2="${page.x(tick)}" y1="0" y2="${height}"/>
        <text class="tick" x="${page.x(tick)}" y="${height + 14}">${TimelinePage.seconds(tick)}</text>
      @endfor
      @for(var row : page.rows())
        <text class="label" x="${TimelinePage.LABEL_WIDTH - 4}" y="${page.y(row) + 4}">${TimelinePage.label(row)}</text>
        <line class="base" x1="${TimelinePage.LABEL_WIDTH}" x2="${TimelinePage.WIDTH}" y1="${page.y(row)}" y2="${page.y(row)}"/>
      @endfor
      @for(var event : page.events())
        <a href="#e${event.id()}">
          <circle class="${event.kind().name()} ${page.isCited(event) ? "cited" : ""}" cx="${page.x(event.atMs())}" cy="${page.y(event.actor())}" r="${page.isCited(event) ? 6 : 4}"><title>${event.text()}</title></circle>
        </a>
      @endfor
    </svg>
  </div>
  <div class="legend">
    <span class="FAULT"><i></i>fault</span>
    <span class="RECOVERY"><i></i>recovery</span>
    <span class="ACKNOWLEDGED"><i></i>write acknowledged</span>
    <span class="FAILED"><i></i>error or no response</span>
    <span class="FETCHED"><i></i>records fetched</span>
    <span class="COORDINATED"><i></i>join, commit or end of a transaction</span>
    @if(run != null)<span class="PROCESS"><i></i>start or exit of the program</span>@endif
  </div>

  @if(run != null)
    <h2>End of the program's output</h2>
    <div class="scroll"><pre>${run.output().isEmpty() ? "(none)" : run.output()}</pre></div>
    <h2>Repeat this run</h2>
    <div class="scroll"><pre>${run.command()}</pre></div>
  @endif

  <h2>Events</h2>
  @if(page.omitted() > 0)<p class="soft">${page.omitted()} events that no finding cites are omitted.</p>@endif
  <div class="scroll">
    <table>
      <tr><th>Event</th><th>Time</th><th>Client</th><th>What happened</th></tr>
      @for(var event : page.events())
        <tr id="e${event.id()}" class="${event.kind().name()} ${page.isCited(event) ? "cited" : ""}">
          <td>${event.id()}</td><td>${TimelinePage.seconds(event.atMs())}</td><td>${TimelinePage.label(event.actor())}</td><td>${event.text()}</td>
        </tr>
      @endfor
    </table>
  </div>
</main>
</body>
</html>
