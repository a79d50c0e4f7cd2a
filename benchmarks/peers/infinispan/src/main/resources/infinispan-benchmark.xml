<infinispan xmlns="urn:infinispan:config:16.1">
  <jgroups>
    <!-- Infinispan's default TCP stack, with a static member list instead of multicast discovery. -->
    <stack name="known" extends="tcp">
      <TCPPING xmlns="urn:org:jgroups" initial_hosts="${benchmark.members}" port_range="0" stack.combine="REPLACE" stack.position="MPING"/>
    </stack>
  </jgroups>
  <cache-container name="benchmark">
    <transport cluster="benchmark" stack="known" initial-cluster-timeout="60000"/>
    <global-state>
      <persistent-location path="${benchmark.data}"/>
      <temporary-location path="${benchmark.data}"/>
    </global-state>
  </cache-container>
</infinispan>
