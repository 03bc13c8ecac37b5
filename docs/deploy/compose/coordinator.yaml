role: coordinator
listen: 0.0.0.0
cluster-key-file: /secrets/cluster/cluster.key

tls-cert: /secrets/coordinator/localhost.crt
tls-key: /secrets/coordinator/localhost.key
users-file: /secrets/coordinator/users

warehouse: /data/warehouse
drain-timeout: 30s
