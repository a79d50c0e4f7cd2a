server.servlet.session:
  timeout: 2h
  cookie.same-site: strict
spring:
  datasource:
    url: jdbc:postgresql://localhost/shop
    username: shop
  sql.init.mode: always
  murmur:
    seeds: localhost:7101
    caches:
      products:
        time-to-live: 10m
        stale-while-revalidate: 1m
