<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %level %logger: %msg%n</pattern>
    </encoder>
  </appender>
  <root level="${LOG_LEVEL:-WARN}">
    <appender-ref ref="console"/>
  </root>
</configuration>
