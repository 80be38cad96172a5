@param String title
<head>
  <meta charset="utf-8"/>
  <meta name="viewport" content="width=device-width, initial-scale=1"/>
  <%-- Client ids and records are untrusted input: they must not make the browser load or run anything. --%>
  <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'"/>
  <title>${title}</title>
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
    .verdict.unknown { background: var(--card); --mark: var(--unknown); }
    .verdict b { color: var(--mark); font-size: 1.05rem; letter-spacing: .04em; }
    .finding { border-left: 3px solid var(--bad); padding: 2px 0 2px 12px; margin: 10px 0; overflow-wrap: anywhere; }
    .finding.allowed { border-color: var(--unknown); }
    pre { margin: 0; font: 13px/1.45 ui-monospace, Menlo, Consolas, monospace; white-space: pre-wrap; overflow-wrap: anywhere; }
    summary { cursor: pointer; margin: 10px 0; }
    tr.passed { --mark: var(--ok); }
    tr.failed { --mark: var(--bad); background: var(--badbg); }
    tr.unknown { --mark: var(--unknown); }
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
    .PROCESS { --mark: var(--fg); }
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
