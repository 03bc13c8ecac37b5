select status, hour, day from {{ source('raw', 'requests') }}
