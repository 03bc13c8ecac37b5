name: logs
profile: logs
version: "1.0.0"
flags:
  send_anonymous_usage_stats: false
models:
  logs:
    +persist_docs: {relation: true, columns: true}
seeds:
  logs:
    statuses:
      +column_types: {status: smallint, weight: "decimal(4,2)", since: date}
