CREATE TABLE t (id INT, j JSON, v VARIANT, a ARRAY<STRING>, m MAP<STRING, DOUBLE>, s STRUCT<name:STRING, born:DATE, at:DATETIME(3)>,
  deep ARRAY<MAP<INT, ARRAY<DECIMAL(5,2)>>>, flags ARRAY<BOOLEAN>, msg STRING,
  INDEX words (msg) USING INVERTED PROPERTIES ("parser" = "unicode"))
DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 1;
INSERT INTO t VALUES
  (1, '{"b": 1.0, "a": [null, "é\\n"]}', '{"took": {"ms": 12}, "b": "世界", "a": [1, 2.50]}', ['a', NULL, 'q"\\'], {'k': 0.1, 'n': NULL},
   struct('Ann', '1990-05-17', '2024-01-01 00:00:00.5'), [{1: [1.5, NULL]}], [true, false], 'Connection to 10.0.0.7 was refused'),
  (2, '"text"', '12', [], {}, struct(NULL, NULL, NULL), [], [], ''),
  (3, 'null', '[]', NULL, NULL, NULL, NULL, NULL, NULL),
  (4, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
-- read 4
-- Frequent paths of a VARIANT become further columns of the file, and words follow its row groups.
INSERT INTO t (id, v, msg) SELECT number, concat('{"method":"GET","took":{"ms":', number, '}}'), concat('request ', number, ' was served')
FROM numbers("number" = "20000");
-- read 20004
-- Other programs cannot read split documents, and get a copy.
ALTER TABLE t SET ("split_variants" = "true");
INSERT INTO t (id, v) SELECT number, concat('{"method":"PUT","took":{"ms":', number, '}}') FROM numbers("number" = "2000");
-- read 22004
