-- Categories with long names.
select url, requests
from (values ('/', 48210), ('/api/v2/search', 31877), ('/static/app.3f9c1b.js', 22045), ('/api/v2/cart/items', 12630), ('/login', 9114),
  ('/products/outdoor/tents/ultralight-two-person-tent?colour=green&ref=newsletter', 5302), ('/api/v2/checkout', 2871), ('/help/returns', 1240),
  ('/favicon.ico', 655), ('/robots.txt', 87)) pages (url, requests)
order by requests desc
