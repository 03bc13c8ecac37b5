{{ config(materialized='table', on_table_exists='replace') }}
select count(*) as hits from {{ ref('requests') }}
