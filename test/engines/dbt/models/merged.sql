{{ config(materialized='incremental', unique_key=['item'], distributed_by=['item'], buckets=2) }}
select cast(item as varchar(20)) as item, n from {{ ref('totals') }}
