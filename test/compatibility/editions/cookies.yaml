name: cookies
about: A caller sends back the cookie that it got.
draws: 5
roles:
  api: { program: ./programs/visits.mjs, http: { port: 3000, operations: { visit: GET /visit } } }
nodes: { api: 1 }
operate:
  - { at: 1s, name: visit, expect: answered }
  - { name: visit, expect: answered }
