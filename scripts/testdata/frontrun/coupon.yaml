backend: redis
data: postgres
program: python coupon.py serve
setup: python coupon.py setup
tests: python coupon.py test
env: {PORT: "{port1}", DATABASE_URL: "{data.url}", REDIS_URL: "{url}"}
faults: overtake
linger: 100ms
