<!--
  Logging of a process that has the broker in it. BALSA_LOG_FORMAT=text (default) or json, BALSA_LOG_LEVEL=debug, info
  (default), warn or error. Everything goes to standard error, so that a command's standard output stays its own.
  BrokerLogging moves a broker's log to BALSA_LOG_FILE.
-->
<configuration>
  <!-- Report errors in this file, but not Logback's status messages. -->
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <!-- Propagates log levels to java.util.logging, so that disabled statements cost nothing. -->
  <contextListener class="ch.qos.logback.classic.jul.LevelChangePropagator"/>

  <include resource="dev/balsa/broker/logging/${BALSA_LOG_FORMAT:-text}.xml"/>

  <!-- Suppresses a message for every closed connection. -->
  <logger name="io.grpc" level="WARN"/>
  <logger name="io.grpc.netty" level="ERROR"/>
  <logger name="io.grpc.netty.shaded" level="ERROR"/>
  <!-- Suppresses a stack trace for every failed DNS lookup, which the failed call reports. -->
  <logger name="io.grpc.internal.ManagedChannelImpl" level="ERROR"/>

  <logger name="org.eclipse.jetty" level="WARN"/>
  <!-- Their debug output has the session tokens of requests to S3. -->
  <logger name="software.amazon.awssdk" level="ERROR"/>
  <logger name="sun.net.www" level="WARN"/>

  <!-- Independent of BALSA_LOG_LEVEL. -->
  <logger name="balsa.audit" level="INFO"/>

  <!-- At debug, a line for each change of a replica's role, which the chaos harness reads. -->
  <logger name="dev.balsa.raft.runtime.HostedGroup" level="${BALSA_REPLICA_LOG_LEVEL:-INHERITED}"/>
  <!-- The clients of the kafka and queues workloads would log every fault, so `balsa chaos` turns them off. -->
  <logger name="org.apache.kafka" level="${BALSA_KAFKA_CLIENT_LOG_LEVEL:-ERROR}"/>
  <logger name="dev.balsa.client.queue" level="${BALSA_QUEUE_WORKER_LOG_LEVEL:-INHERITED}"/>

  <root level="${BALSA_LOG_LEVEL:-info}">
    <appender-ref ref="lines"/>
  </root>
</configuration>
