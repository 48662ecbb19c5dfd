# A node with a public address, which relays for those without one: orrery node --config public-server.yaml
id: bootstrap-00
scenario: ../statistics-of-sites.yaml
# `orrery deploy` writes the roster and the keys.
roster: /etc/orrery/roster.json
listen: [/ip4/0.0.0.0/tcp/4001]
# The address under which others reach it, where that differs from the machine's own.
announce: [/dns4/bootstrap.example.org/tcp/4001]
relay: serve
# A stranger cannot make it dial a private address of another network.
dialStrangers: near
networkKey: /etc/orrery/network.key
# Changes through the HTTP API need the token in this file.
control: 127.0.0.1:7070
tokenFile: /etc/orrery/api-token
httpLimits: standard
