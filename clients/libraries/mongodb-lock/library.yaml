# The adapter turns on removeExpired, and gives the driver timeouts of 5 s.
summary: mongodb-lock, whose locks expire by the clients' clocks
manual: https://github.com/chilts/mongodb-lock
ecosystem: npm
package: mongodb-lock
version: 1.0.1
with: [mongodb@3.7.4]
adapter: [../../node/mongodb-lock.js]
server: mongodb
lease: 30s
