name: notes
about: Tests an unchanged HTTP service with accounts, whose operations have names and statuses of their own.
roles:
  notes:
    program: ./notes.mjs
    args: [3000]
    files: [users.json]
    # The program reports each save to a fixed host name, for which the role `audit` answers.
    hostAliases: { audit.internal: audit }
    # A supervisor restarts it, with a wait that doubles. Failing for 20 s without a fault is a crash loop.
    restart: { policy: always, backOff: 100ms..2s, crashLoopAfter: 20s }
    http:
      port: 3000
      # Each caller makes an account, and logs in again whenever it gets 401. The service uses no cookies.
      signUp: { request: POST /users, body: { name: '{caller}', password: a-test-password } }
      logIn: { request: POST /login, body: { name: '{caller}', password: a-test-password }, keep: { token: token } }
      headers: { authorization: '{token}' }
      cookies: false
      # This service reports some failures with the status 200.
      failure: { ok: false }
      operations:
        open: { request: 'GET /notes/{key}', integers: [key], result: text }
        save: { request: 'PUT /notes/{key}', integers: [key], uuids: [value], body: { text: '{value}' } }
        replace:
          request: 'PATCH /notes/{key}'
          integers: [key]
          body: { from: '{from}', text: '{to}' }
          results: { 204: true, 412: false }
          # Only these statuses promise that nothing has changed.
          declined: [400, 401]
  # `properties` names expectations of what a program prints.
  audit: { program: ./audit.mjs, properties: ./checks.ts }
nodes: { notes: 1, audit: 1 }
workload: { clients: 2, keys: 2, calls: 30, every: 200ms }
# Which operation plays which part in the model, and what a note holds before it is saved.
linearizable: { model: key-value, read: open, write: save, cas: replace, initial: '' }
faults:
  # The power fails in the middle of a save, at the third point of its file calls.
  - { id: torn-save, at: 1500ms, for: 2s, powerOff: { notes: 1 }, inWrite: 3, restart: 100ms }
  # The name server fails for a while. Saves go on, although they are not audited.
  - { id: no-names, at: 1s, for: 1s, dns: { nodes: { notes: all }, error: EAI_AGAIN } }
chaos:
  until: 4s
  atOnce: { notes: 1 }
  kinds: [kill, powerOff, disk]
  lasting: 100ms..500ms
  # A hunt first tries each kind of fault alone.
  singles: true
  strength: { slowDisk: 5 }
# When all faults are over, a note can be saved and read again.
finally:
  heal: 5s
  settle: 3s
  verify:
    - { name: save, input: { key: 1, value: 00000000-0000-4000-8000-000000000000 }, expect: answered }
    - { name: open, input: { key: 1 }, expect: { result: 00000000-0000-4000-8000-000000000000 } }
expect:
  - always: linearizable
  - always: only notes with a number are audited
  - sometimes: audited
