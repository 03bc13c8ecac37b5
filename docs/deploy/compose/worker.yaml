role: worker
listen: 0.0.0.0
join: [coordinator]
cluster-key-file: /secrets/cluster/cluster.key

# One slot for each CPU in the limits of compose.yaml.
slots: 2
drain-timeout: 30s
