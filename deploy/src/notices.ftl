Third-party software in Balsa

The directory lib holds the following libraries. Each is used under the licence that is
named here, or under one of them if there are several. A library's own LICENSE and NOTICE files are inside its jar.

Some jars embed other software: grpc-netty-shaded has Netty and BoringSSL; rocksdbjni has RocksDB and its compression
libraries; zstd-jni, lz4-java and snappy-java have Zstandard, LZ4 and Snappy.
<#list dependencyMap as entry>
<#assign library = entry.getKey()/>

${library.groupId}:${library.artifactId}:${library.version}
  Licence: ${entry.getValue()?join("; ")}
<#if library.url??>
  Source:  ${library.url}
</#if>
</#list>
