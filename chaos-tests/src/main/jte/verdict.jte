@import dev.balsa.chaos.kit.verdict.TimelinePage
@param TimelinePage page
@param String css
<!DOCTYPE html>
<html lang="en">
!{var verdict = page.verdict();}
!{int height = TimelinePage.LANE_HEIGHT * page.lanes().size();}
<head>
  <meta charset="utf-8"/>
  <meta name="viewport" content="width=device-width, initial-scale=1"/>
  <%-- Client ids and records are untrusted input: they must not make the browser load or run anything. --%>
  <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'"/>
  <title>${verdict.passed() ? "PASSED" : "FAILED"}: Balsa test timeline</title>
  <style>
    $unsafe{css}
    .FAULT { fill: var(--fault); --mark: var(--fault); }
    .RECOVERY { fill: var(--soft); --mark: var(--soft); }
    .ACKNOWLEDGED { fill: var(--acked); --mark: var(--acked); }
    .FAILED { fill: var(--unknown); --mark: var(--unknown); }
    .FETCHED { fill: var(--read); --mark: var(--read); }
    .COORDINATED { fill: var(--rejected); --mark: var(--rejected); }
    .legend i { background: var(--mark); }
    circle.cited { stroke: var(--bad); stroke-width: 2.5; }
    th, td { text-align: left; }
    td:first-child { border-left: 4px solid var(--mark); }
    td:last-child { white-space: normal; width: 100%; min-width: 20em; overflow-wrap: anywhere; }
    tr.cited { background: var(--badbg); }
    tr:target { outline: 2px solid var(--bad); }
    .finding { overflow-wrap: anywhere; }
    a { color: inherit; }
  </style>
</head>
<body>
<main>
  <div class="verdict ${verdict.passed() ? "passed" : "failed"}">
    <b>${verdict.passed() ? "PASSED" : "FAILED"}</b>
    <h1>Findings: ${verdict.findings().size()}. Records checked: ${verdict.recordsChecked()}.</h1>
  </div>
  @for(var finding : verdict.findings())
    <div class="finding">
      <p><strong>${finding.kind()}:</strong> ${finding.message()}@if(finding.count() > 1) (and ${finding.count() - 1} more)@endif</p>
      @if(!finding.client().isEmpty())<p><span class="soft">Client:</span> ${finding.client()}</p>@endif
      @if(!finding.fault().isEmpty())<p><span class="soft">Fault:</span> ${finding.fault()}</p>@endif
      <p><span class="soft">Fix:</span> ${finding.remedy()}</p>
      @if(!finding.events().isEmpty())
        <p><span class="soft">Evidence:</span> @for(int id : finding.events())<a href="#e${id}">event ${id}</a> @endfor</p>
      @endif
    </div>
  @endfor

  <h2>Timeline</h2>
  <div class="scroll">
    <svg viewBox="0 0 ${TimelinePage.WIDTH} ${height + 20}" role="img" aria-label="Requests of each client over time">
      @for(long tick : page.ticks())
        <line class="grid" x1="${page.x(tick)}" x2="${page.x(tick)}" y1="0" y2="${height}"/>
        <text class="tick" x="${page.x(tick)}" y="${height + 14}">${TimelinePage.seconds(tick)}</text>
      @endfor
      @for(var lane : page.lanes())
        <text class="label" x="${TimelinePage.LABEL_WIDTH - 4}" y="${page.y(lane) + 4}">${TimelinePage.label(lane)}</text>
        <line class="base" x1="${TimelinePage.LABEL_WIDTH}" x2="${TimelinePage.WIDTH}" y1="${page.y(lane)}" y2="${page.y(lane)}"/>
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
    <span class="FAILED"><i></i>write failed or unanswered</span>
    <span class="FETCHED"><i></i>records fetched</span>
    <span class="COORDINATED"><i></i>join, commit or end of a transaction</span>
  </div>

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
