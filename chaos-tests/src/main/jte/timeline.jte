@import dev.balsa.chaos.report.TimelineLayout
@param TimelineLayout layout
<h2>Timeline</h2>
@if(layout.omittedPartitions() > 0)
  <p class="soft">The ${layout.omittedPartitions()} partitions with the least unavailability are not shown.</p>
@endif
<div class="scroll">
  <svg viewBox="0 0 ${layout.width()} ${layout.height()}" style="min-width: ${layout.width() * 3 / 4}px" role="img" aria-label="Faults and traffic over time">
    @for(var group : layout.groups())
      <g class="${group.style()}">
        @if(!group.tooltip().isEmpty())
          <title>${group.tooltip()}</title>
        @endif
        @for(var shape : group.shapes())
          @if(shape instanceof TimelineLayout.Box box)
            <rect class="${box.style()}" x="${box.x()}" y="${box.y()}" width="${box.width()}" height="${box.height()}"/>
          @elseif(shape instanceof TimelineLayout.Line line)
            <line class="${line.style()}" x1="${line.x1()}" y1="${line.y1()}" x2="${line.x2()}" y2="${line.y2()}"/>
          @elseif(shape instanceof TimelineLayout.Label label)
            <text class="${label.style()}" x="${label.x()}" y="${label.y()}">${label.text()}</text>
          @elseif(shape instanceof TimelineLayout.Triangle triangle)
            <path d="M${triangle.x()} ${triangle.y()}l4 8h-8z"/>
          @endif
        @endfor
      </g>
    @endfor
  </svg>
</div>
<div class="legend">
  <span><i style="background: var(--acked)"></i>records acknowledged</span>
  <span><i style="background: var(--unknown)"></i>outcome unknown</span>
  <span><i style="background: var(--rejected)"></i>rejected</span>
  <span><i style="background: var(--read)"></i>records read</span>
  <span><i style="background: var(--gap)"></i>unavailable</span>
  <span><i style="background: var(--fault)"></i>fault [brokers]</span>
  <span>▲ leader elected</span>
</div>
