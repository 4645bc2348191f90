# One MongoDB server, for --server mongodb. It listens only on loopback and contacts no other host.
server:
  command:
    - mongod
    - --bind_ip={host}
    - --port={port}
    - --dbpath={dir}
    - --nounixsocket
    - --wiredTigerCacheSizeGB=0.25
    - --setParameter=diagnosticDataCollectionEnabled=false
  url: mongodb://{address}/lockcheck?directConnection=true
