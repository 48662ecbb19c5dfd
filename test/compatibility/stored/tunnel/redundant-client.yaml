version: 1
end: client
# Connections to this port arrive at the server's target.
listen: 127.0.0.1:7080
keyFile: client.key
server:
  key: "ce2cea192b30d335f4d83b86a18d8a61e6857d52b1baf74b186dbfa8b0781921"
  # This key makes the tickets that open the routes. Keep it from anyone who might probe the server.
  ticketKey: "49c82f9cfd98c2a6bc8421886fa8e70d59c8234b2505082ef9e444ea1be15a52"
  certificateFile: certificate.pem
profile: "1.2"
policy: adaptive
routes:
  - { name: websocket, address: websocket://127.0.0.1:8443/feed, shaping: none }
  - { name: h2, address: h2://127.0.0.1:8444/feed, shaping: none }
# Frequent probes find a silent route soon. Longer times save traffic and battery.
probeEvery: 15ms
probeSpareEvery: 100ms
silenceFloor: 35ms
redundant: true
