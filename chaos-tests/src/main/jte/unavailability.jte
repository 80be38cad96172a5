@import dev.balsa.chaos.check.CheckResult
@import dev.balsa.chaos.report.Durations
@import dev.balsa.chaos.report.PartitionUnavailability
@import dev.balsa.chaos.report.ReportPage
@param CheckResult result
<h2>Unavailability</h2>
<p class="soft">Periods of at least ${result.header().limits().gapMs()} ms in which a producer was sending and no record was acknowledged.</p>
<div class="scroll">
  <table>
    <tr><th>partition</th><th>periods</th><th>longest</th><th>median</th><th>total</th></tr>
    @for(var row : PartitionUnavailability.of(result.unavailability(), result.statistics().acknowledgedSends().keySet()))
      <tr>
        <td>${row.partition()}</td>
        <td>${row.windows()}</td>
        <td>${Durations.text(row.longestNs())}</td>
        <td>${Durations.text(row.medianNs())}</td>
        <td>${Durations.text(row.totalNs())}</td>
      </tr>
    @endfor
  </table>
</div>
!{var longest = ReportPage.longestOutages(result);}
@if(!longest.isEmpty())
  <details>
    <summary>The ${longest.size()} longest periods</summary>
    <div class="scroll">
      <table>
        <tr><th>partition</th><th>start</th><th>length</th><th>recovered</th><th>faults</th></tr>
        @for(var window : longest)
          <tr>
            <td>${window.partition()}</td>
            <td>${Durations.text(window.fromNs())}</td>
            <td>${Durations.text(window.lengthNs())}</td>
            <td>${window.isOpen() ? "no" : "yes"}</td>
            <td>${window.faults().isEmpty() ? "none" : window.faults().toString()}</td>
          </tr>
        @endfor
      </table>
    </div>
  </details>
@endif
