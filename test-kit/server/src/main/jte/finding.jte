@import dev.balsa.testkit.verdict.Finding
@param Finding finding
@param boolean isAllowed
@param boolean links
<div class="finding ${isAllowed ? "allowed" : ""}">
  <p><strong>${finding.kind()}@if(isAllowed) (allowed)@endif:</strong> ${finding.message()}@if(finding.count() > 1) (and ${finding.count() - 1} more)@endif</p>
  @if(!finding.client().isEmpty())<p><span class="soft">Client:</span> ${finding.client()}</p>@endif
  @if(!finding.fault().isEmpty())<p><span class="soft">Fault:</span> ${finding.fault()}</p>@endif
  @if(!finding.remedy().isEmpty())<p><span class="soft">Fix:</span> ${finding.remedy()}</p>@endif
  @if(links && !finding.events().isEmpty())
    <p><span class="soft">Evidence:</span> @for(int id : finding.events())<a href="#e${id}">event ${id}</a> @endfor</p>
  @endif
</div>
