logs:
  target: test
  outputs:
    test:
      type: trino
      method: none
      user: ann
      host: 127.0.0.1
      port: "{{ env_var('WINNOW_PORT') | as_number }}"
      database: winnow
      schema: marts
      threads: 2
