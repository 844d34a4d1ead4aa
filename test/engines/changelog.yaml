# The changes of LiquibaseMigrations.java.
databaseChangeLog:
  - changeSet:
      id: tables
      author: test
      changes:
        - createTable:
            tableName: device
            remarks: what measures
            columns:
              - column: {name: id, type: bigint, autoIncrement: true, constraints: {primaryKey: true, nullable: false}}
              - column: {name: name, type: varchar(40), constraints: {nullable: false}}
              - column: {name: active, type: boolean, defaultValueBoolean: true}
              - column: {name: added, type: timestamp, defaultValueComputed: CURRENT_TIMESTAMP}
        - createTable:
            tableName: reading
            columns:
              - column: {name: at, type: datetime}
              - column: {name: device, type: bigint}
              - column: {name: celsius, type: "decimal(5,2)"}
              - column: {name: note, type: clob}
  - changeSet:
      id: rows
      author: test
      changes:
        - insert: {tableName: device, columns: [column: {name: name, value: attic}]}
        - insert: {tableName: device, columns: [column: {name: name, value: cellar}]}
      rollback:
        - delete: {tableName: device}
  - changeSet:
      id: columns
      author: test
      preConditions:
        - tableExists: {tableName: device}
        - not: [columnExists: {tableName: device, columnName: place}]
      changes:
        - addColumn: {tableName: device, columns: [column: {name: place, type: varchar(20), value: home}]}
        - update: {tableName: device, columns: [column: {name: place, value: shed}], where: name = 'cellar'}
        - modifyDataType: {tableName: device, columnName: place, newDataType: varchar(60)}
        - renameColumn: {tableName: device, oldColumnName: name, newColumnName: title, columnDataType: varchar(40)}
      rollback:
        - renameColumn: {tableName: device, oldColumnName: title, newColumnName: name, columnDataType: varchar(40)}
        - dropColumn: {tableName: device, columnName: place}
  - changeSet:
      id: constraints
      author: test
      changes:
        - addNotNullConstraint: {tableName: device, columnName: place, columnDataType: varchar(60)}
        - addDefaultValue: {tableName: device, columnName: place, defaultValue: home}
        - createIndex: {tableName: device, indexName: by_place, columns: [column: {name: place}]}
        - addUniqueConstraint: {tableName: device, columnNames: title, constraintName: one_title}
        - addForeignKeyConstraint:
            {baseTableName: reading, baseColumnNames: device, constraintName: of_device, referencedTableName: device, referencedColumnNames: id}
        - renameTable: {oldTableName: reading, newTableName: measurement}
  - changeSet:
      id: view
      author: test
      runAlways: true
      changes:
        - createView: {viewName: labels, replaceIfExists: true, selectQuery: "SELECT concat(title, '@', place) AS label FROM device"}
  - changeSet:
      id: numbers
      author: test
      contextFilter: "@failing"
      changes:
        - insert: {tableName: measurement, columns: [column: {name: note, value: one}]}
        - modifyDataType: {tableName: measurement, columnName: note, newDataType: int}
