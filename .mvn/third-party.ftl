<#-- META-INF/THIRD-PARTY.txt of a shaded jar. No POM says what a dependency bundles; NoticesTest looks into the jar. -->
<#assign mingw = "the MinGW-w64 runtime (on Windows)">
<#assign bundled = {
  "jackson-core": ["FastDoubleParser (MIT)", "Schubfach (MIT)"],
  "kafka-clients": ["protobuf (BSD-3-Clause)", "opentelemetry-proto (Apache-2.0)", "Apache Commons Net (Apache-2.0)"],
  "lz4-java": ["LZ4 (BSD-2-Clause)", "xxHash (BSD-2-Clause)", mingw],
  "snappy-java": ["Snappy (BSD-3-Clause)", "bitshuffle (MIT)", mingw],
  "zstd-jni": ["Zstandard (BSD-3-Clause)", "libdivsufsort (MIT)", mingw]
}>
This jar contains these libraries:

<#list dependencyMap as entry>
<#assign library = entry.getKey()>
(${entry.getValue()?join(", ")}) ${library.groupId}:${library.artifactId}:${library.version} ${library.url!}
<#list bundled[library.artifactId]![] as part>
    with ${part}
</#list>
</#list>
