{{ config(materialized='table') }}
select meaning, sum(weight) as weight from {{ ref('requests') }} join {{ ref('statuses') }} using (status) group by 1
