# A worker behind a hospital's firewall, with its own data: orrery node --config hospital.yaml
id: worker-00
scenario: ../statistics-of-sites.yaml
# `orrery deploy` writes the roster and the keys.
roster: /etc/orrery/roster.json
site: ../data/hospitals/north
# It accepts no connection. It dials out through a proxy, whose address and password stand in a file.
proxyFile: /etc/orrery/proxy.txt
networkKey: /etc/orrery/network.key
# Each step is on the disk before the next, and old journals are deleted above this size.
journal: fsync
journalMax: 1 GiB
# With webgpu, it trains on a graphics device, and its results are no longer the same on every machine.
accelerator: off
log: json
logLevel: warn
