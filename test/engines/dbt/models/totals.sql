{{ config(materialized='table') }}
select item, sum(n) as n, max(at) as at from {{ ref('so_far') }} group by item
