{# For write.py, whose table exists. #}
{{ config(materialized='incremental', enabled=var('rows', []) != []) }}
{% for id, name in var('rows', []) %}
select {{ id }} as id, '{{ name }}' as name {{ 'union all' if not loop.last }}
{% endfor %}
