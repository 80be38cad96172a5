@import dev.balsa.testkit.verdict.TimelinePage
@param TimelinePage page
<!DOCTYPE html>
<html lang="en">
!{var verdict = page.verdict();}
!{int height = TimelinePage.ROW_HEIGHT * page.rows().size();}
<head>
  <meta charset="utf-8"/>
  <meta name="viewport" content="width=device-width, initial-scale=1"/>
  <%-- Client ids and records are untrusted input: they must not make the browser load or run anything. --%>
  <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'"/>
  <title>${verdict.passed() ? "PASSED" : "FAILED"}: Balsa test timeline</title>
  <style>
    :root {
      color-scheme: light dark;
      --bg: #fbfbf9; --fg: #1d2329; --soft: #5c6670; --line: #dcdfdc; --card: #fff;
      --ok: #1f7a4d; --okbg: #e3f3ea; --bad: #b3261e; --badbg: #fbe6e4;
      --acked: #4f9b78; --unknown: #d9a23b; --rejected: #8d99a6; --read: #7aa7d9; --fault: #7b5ea7;
    }
    @media (prefers-color-scheme: dark) {
      :root {
        --bg: #14181c; --fg: #e3e7ea; --soft: #98a3ad; --line: #2c333a; --card: #1b2126;
        --ok: #6fd0a0; --okbg: #173527; --bad: #ff8a80; --badbg: #3f1c1a;
        --acked: #4c9a76; --unknown: #c9952f; --rejected: #6f7a85; --read: #4f7fb5; --fault: #a48ad0;
      }
    }
    * { box-sizing: border-box; }
    body { margin: 0; background: var(--bg); color: var(--fg); font: 15px/1.5 system-ui, -apple-system, "Segoe UI", sans-serif; }
    main { max-width: 1120px; margin: 0 auto; padding: 20px 16px 60px; }
    h1 { font-size: 1.35rem; margin: 0; overflow-wrap: anywhere; }
    h2 { font-size: 1.05rem; margin: 34px 0 10px; }
    p { margin: 6px 0; }
    a { color: inherit; }
    .soft { color: var(--soft); }
    .verdict { border-radius: 10px; padding: 16px 18px; margin-bottom: 16px; border: 1px solid var(--mark); }
    .verdict.passed { background: var(--okbg); --mark: var(--ok); }
    .verdict.failed { background: var(--badbg); --mark: var(--bad); }
    .verdict b { color: var(--mark); font-size: 1.05rem; letter-spacing: .04em; }
    .finding { border-left: 3px solid var(--bad); padding: 2px 0 2px 12px; margin: 10px 0; overflow-wrap: anywhere; }
    .scroll { overflow-x: auto; background: var(--card); border: 1px solid var(--line); border-radius: 8px; padding: 8px; }
    svg { display: block; width: 100%; min-width: 760px; height: auto; }
    svg text { font: 10px system-ui, sans-serif; fill: var(--soft); }
    svg .label { text-anchor: end; fill: var(--fg); font-size: 11px; }
    svg .tick { text-anchor: middle; }
    .grid, .base { stroke: var(--line); }
    .FAULT { --mark: var(--fault); }
    .RECOVERY { --mark: var(--soft); }
    .ACKNOWLEDGED { --mark: var(--acked); }
    .FAILED { --mark: var(--unknown); }
    .FETCHED { --mark: var(--read); }
    .COORDINATED { --mark: var(--rejected); }
    circle { fill: var(--mark); }
    circle.cited { stroke: var(--bad); stroke-width: 2.5; }
    .legend { display: flex; flex-wrap: wrap; gap: 4px 16px; color: var(--soft); font-size: .82rem; margin: 8px 2px; }
    .legend i { display: inline-block; width: 11px; height: 11px; border-radius: 2px; margin-right: 5px; vertical-align: -1px; background: var(--mark); }
    table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums; }
    th, td { padding: 5px 10px; text-align: left; border-bottom: 1px solid var(--line); white-space: nowrap; }
    th { color: var(--soft); font-weight: 500; font-size: .82rem; }
    td:first-child { border-left: 4px solid var(--mark); }
    td:last-child { white-space: normal; width: 100%; min-width: 20em; overflow-wrap: anywhere; }
    tr.cited { background: var(--badbg); }
    tr:target { outline: 2px solid var(--bad); }
    @media (max-width: 560px) {
      th, td { padding: 4px 6px; }
    }
    @media print {
      .scroll { overflow: visible; }
      svg { min-width: 0; }
    }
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
    <span class="FAILED"><i></i>write failed or without a response</span>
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
