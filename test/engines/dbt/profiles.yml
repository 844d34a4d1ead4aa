shop:
  target: test
  outputs:
    test:
      type: doris
      host: 127.0.0.1
      port: "{{ env_var('MYSQL_PORT') | as_number }}"
      username: root
      schema: "{{ env_var('DATABASE', 'db') }}"
