@import dev.balsa.chaos.check.Anomaly
@param Anomaly anomaly
@param String sign
@param String status
<div class="head">
  <span class="sign">${sign}</span>
  <span class="what">${anomaly.property()}</span>
  <span class="name">${anomaly.text()}, ${status}</span>
</div>
