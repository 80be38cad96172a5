<configuration>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0}: %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.kafka" level="${kafka.log:-ERROR}"/>
  <root level="${balsa.log:-WARN}">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
