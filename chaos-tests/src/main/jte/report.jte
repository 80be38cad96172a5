@import dev.balsa.chaos.check.CheckResult
@import dev.balsa.chaos.report.Banner
@import dev.balsa.chaos.report.ReportPage
@import dev.balsa.chaos.report.TimelineLayout
@import java.util.Map
@param CheckResult result
@param Map<Long, String> evidence
@param String css
<!DOCTYPE html>
<html lang="en">
!{var banner = Banner.of(result);}
!{var header = result.header();}
<head>
  <meta charset="utf-8"/>
  <meta name="viewport" content="width=device-width, initial-scale=1"/>
  <%-- A history is untrusted input: it must not make the browser load or run anything. --%>
  <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'"/>
  <title>${result.outcome()}: ${header.name()}</title>
  <style>$unsafe{css}</style>
</head>
<body>
<main>
  <div class="verdict ${banner.style()}">
    <b>${result.outcome()}</b>
    <h1>${header.name().isEmpty() ? "chaos run" : header.name()}</h1>
    @for(var section : banner.sections())
      <p><strong>${section.headline()}</strong></p>
      @if(!section.details().isEmpty())
        <ul>
          @for(var detail : section.details())
            <li>${detail}</li>
          @endfor
        </ul>
      @endif
    @endfor
    <p class="soft">seed ${header.seed()}, ${header.brokers()} brokers${header.started().isEmpty() ? "" : ", " + header.started()}</p>
  </div>
  @if(!header.replay().isEmpty())
    <p class="soft">To reproduce this run:</p>
    <pre>${header.replay()}</pre>
  @endif
  <div class="stats">
    @for(var stat : ReportPage.statistics(result).entrySet())
      <div class="stat"><span>${stat.getKey()}</span><strong>${stat.getValue()}</strong></div>
    @endfor
  </div>
  <p class="soft">Faults: ${ReportPage.faultCounts(result)}</p>
  @template.timeline(TimelineLayout.of(result))
  @template.properties(result, evidence)
  @template.unavailability(result)
  @if(!header.plan().isEmpty())
    <h2>Plan</h2>
    <details>
      <summary>Input for balsa chaos run --plan</summary>
      <pre>${String.join("\n", header.plan())}</pre>
    </details>
  @endif
</main>
</body>
</html>
