# One Consul server, for --server consul. It listens only on loopback and checks for no updates.
server:
  command:
    - consul
    - agent
    - -server
    - -bootstrap-expect=1
    - -node=consul
    - -bind={host}
    # Only HTTP gets an address, so no other service for clients binds its default port.
    # Consul 1.14 added one, grpc_tls, whose name older versions refuse.
    - -hcl=client_addr = ""
    - -hcl=addresses { http = "{host}" }
    - -data-dir={dir}
    - -hcl=ports { http = {port}, server = {port1}, serf_lan = {port2}, serf_wan = -1 }
    - -hcl=disable_update_check = true
    - -hcl=session_ttl_min = "100ms" # the default is 10s
    - -hcl=performance { raft_multiplier = 1 }
  env:
    CHECKPOINT_DISABLE: "1"
  # Sessions need a leader that has registered the node with its health check.
  ready: consul watch -http-addr={address} -type=checks -state=passing | grep -q serfHealth
  url: http://{address}
