@import dev.balsa.chaos.check.CheckResult
@import dev.balsa.chaos.check.Verdict
@import dev.balsa.chaos.report.Durations
@import dev.balsa.chaos.report.ReportPage
@import java.util.Map
@param CheckResult result
@param Map<Long, String> evidence
<h2>Properties</h2>
@for(var found : result.found())
  <div class="property violated">
    @template.property(found.anomaly(), "✗", Durations.count(found.count()) + " found, " + Durations.count(found.checked()) + " checked")
    @for(var finding : found.examples())
      <div class="finding">
        <p>${finding.description()}</p>
        <pre>${ReportPage.excerpt(finding, evidence)}</pre>
      </div>
    @endfor
    @if(found.count() > found.examples().size())
      <p class="soft">and ${Durations.count(found.count() - found.examples().size())} more</p>
    @endif
  </div>
@endfor
@for(var verdict : result.verdicts())
  @if(verdict instanceof Verdict.Absent absent)
    <div class="property held">
      @template.property(verdict.anomaly(), "✓", Durations.count(absent.checked()) + " checked")
    </div>
  @elseif(verdict instanceof Verdict.NotChecked skipped)
    <div class="property unchecked">
      @template.property(verdict.anomaly(), "–", "not checked: " + skipped.reason())
    </div>
  @endif
@endfor
