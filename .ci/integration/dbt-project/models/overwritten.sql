{{ config(materialized='incremental', properties={'partitioned_by': "array['day']"},
          pre_hook="set session winnow.insert_existing_partitions_behavior = 'OVERWRITE'") }}
select count(*) as hits, day from {{ ref('requests') }}
{% if is_incremental() %} where day >= (select max(day) from {{ this }}) {% endif %}
group by day
