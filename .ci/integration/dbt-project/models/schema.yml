version: 2
sources:
  - name: raw
    schema: default
    tables: [{name: requests}]
models:
  - name: requests
    description: What the server's log has
    columns:
      - {name: status, description: HTTP's status, data_tests: [not_null]}
  - name: meanings
    description: Each status's weight
    config: {contract: {enforced: true}}
    columns:
      - {name: meaning, data_type: varchar, data_tests: [unique]}
      - {name: weight, data_type: "decimal(38,2)"}
