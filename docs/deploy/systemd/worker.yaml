# The configuration of a worker. Install it as /etc/winnow/winnow.yaml on db2 and db3.
role: worker
listen: 0.0.0.0
join: [db1, db2, db3]
cluster-key-file: /etc/winnow/cluster.key

# /tmp is in memory on many systems.
spill-dir: /var/tmp
drain-timeout: 30s
