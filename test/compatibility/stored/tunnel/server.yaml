version: 1
end: server
# Every connection through the tunnel ends here.
target: 127.0.0.1:8000
keyFile: server.key
ticketKeyFile: ticket.key
certificateFile: certificate.pem
certificateKeyFile: certificate.key
profile: "1.2"
routes:
  - { name: websocket, address: websocket://127.0.0.1:8443/feed, shaping: none }
  - { name: h2, address: h2://127.0.0.1:8444/feed, shaping: none }
# Only these keys get a session. "orrery tunnel add-client" adds one.
clients:
  - { name: client, key: 0681121c3cf4680ec15710eabb9aa8349cc9d6291535d2561258d7bd41764e00 }
