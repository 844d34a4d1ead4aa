{% snapshot history %}
{{ config(strategy='timestamp', unique_key='item', updated_at='at') }}
select * from {{ ref('totals') }}
{% endsnapshot %}
