{{ config(materialized='incremental', on_schema_change='sync_all_columns') }}
select {% if is_incremental() %} max(day) as last_day {% else %} min(day) as first_day {% endif %}, count(*) as hits from {{ ref('requests') }}
