<?xml version="1.0" encoding="UTF-8"?>
<component xmlns="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0"
           xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
           xsi:schemaLocation="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0 http://maven.apache.org/xsd/assembly-component-2.2.0.xsd">
  <fileSets>
    <fileSet>
      <directory>src/dist/bin</directory>
      <outputDirectory>bin</outputDirectory>
      <fileMode>0755</fileMode>
    </fileSet>
    <fileSet>
      <directory>src/dist/conf</directory>
      <outputDirectory>conf</outputDirectory>
      <fileMode>0644</fileMode>
    </fileSet>
  </fileSets>
  <dependencySets>
    <dependencySet>
      <outputDirectory>lib</outputDirectory>
      <scope>runtime</scope>
      <useProjectArtifact>false</useProjectArtifact>
      <fileMode>0644</fileMode>
      <excludes>
        <exclude>dev.balsa:balsa-chaos-tests</exclude>
        <exclude>dev.balsa:balsa-simulation</exclude>
        <exclude>dev.balsa:*:jar:test-kit:*</exclude>
        <exclude>com.carrotsearch:hppc</exclude>
        <exclude>gg.jte:*</exclude>
      </excludes>
    </dependencySet>
    <!-- The simulators and the fault harness: exactly the jars excluded above. -->
    <dependencySet>
      <outputDirectory>lib/tools</outputDirectory>
      <scope>runtime</scope>
      <useProjectArtifact>false</useProjectArtifact>
      <fileMode>0644</fileMode>
      <useStrictFiltering>true</useStrictFiltering>
      <includes>
        <include>dev.balsa:balsa-chaos-tests</include>
        <include>dev.balsa:balsa-simulation</include>
        <include>dev.balsa:*:jar:test-kit:*</include>
        <include>com.carrotsearch:hppc</include>
        <include>gg.jte:*</include>
      </includes>
    </dependencySet>
  </dependencySets>
</component>
