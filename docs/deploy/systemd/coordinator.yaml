# The configuration of the coordinator. Install it as /etc/winnow/winnow.yaml on db1.
role: coordinator
listen: 0.0.0.0
join: [db1, db2, db3]
cluster-key-file: /etc/winnow/cluster.key

tls-cert: /etc/winnow/db1.crt
tls-key: /etc/winnow/db1.key
users-file: /etc/winnow/users
# The host names under which browsers open the web UI.
http-name: [db1]

# Workers read and write the files of managed tables, so every machine must mount /srv/winnow.
warehouse: /srv/winnow/warehouse
# /tmp is in memory on many systems.
spill-dir: /var/tmp
drain-timeout: 30s
