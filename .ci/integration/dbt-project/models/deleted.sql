{{ config(materialized='incremental', incremental_strategy='delete+insert', unique_key=['day', 'hour'],
          properties={'format': "'PARQUET'", 'partitioned_by': "array['day', 'hour']"}) }}
select count(*) as hits, day, hour from {{ ref('requests') }}
{% if is_incremental() %} where day >= (select max(day) from {{ this }}) {% endif %}
group by day, hour
