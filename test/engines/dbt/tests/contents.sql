{# Each row is a model with wrong contents. Without it, dbt's own tests would pass on empty tables. #}
{% set first = var('day', 1) == 1 %}
select * from (
  select 'appended' as model, sum(n) as got, {{ 3 if first else 8 }} as want from {{ ref('appended') }}
  union all select 'merged', sum(n), {{ 3 if first else 8 }} from {{ ref('merged') }}
  union all select 'history', count(*), {{ 2 if first else 3 }} from {{ ref('history') }}
) sums where not got <=> want
