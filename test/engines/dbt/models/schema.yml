seeds:
  - name: orders
    columns:
      - name: id
        data_tests: [unique, not_null]
      - name: item
        data_tests:
          - accepted_values:
              arguments: {values: [tea, "milk, whole"]}
          - relationships:
              arguments: {to: ref('merged'), field: item}
models:
  - name: totals
    description: What was sold
