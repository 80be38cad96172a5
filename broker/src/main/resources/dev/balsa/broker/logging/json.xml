<included>
  <appender name="lines" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder class="dev.balsa.broker.server.RedactingEncoder">
      <format class="ch.qos.logback.classic.encoder.JsonEncoder">
        <withFormattedMessage>true</withFormattedMessage>
        <withMessage>false</withMessage>
        <withArguments>false</withArguments>
        <withSequenceNumber>false</withSequenceNumber>
        <withNanoseconds>false</withNanoseconds>
        <withContext>false</withContext>
        <withMDC>false</withMDC>
      </format>
    </encoder>
  </appender>
</included>
