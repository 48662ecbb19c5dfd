# A hunt of seeds found these faults. With `--set quorum.bug=none` the run passes.
name: quorum-shared-request-witness
about: Faults that show the bug of shared-request.yaml.
seed: 36
roles: { replica: ./quorum.ts, caller: ./quorum.ts }
nodes: { replica: 3, caller: 2 }
quorum: { bug: shared-request }
faults:
  - { id: chaos-powerOff-03, at: 6097515us, drawn: true, powerOff: { id: replica-00 }, restart: 533494us }
  - { id: chaos-link-04, at: 7540061us, for: 459939us, drawn: true, link: { from: { caller: all }, to: { replica: all }, loss: 17.9%, delay: 37793us, duplicate: 2.3%, reorder: 0.6% } }
  - { id: chaos-powerOff-06, at: 3824646us, drawn: true, powerOff: { id: replica-00 }, restart: 662418us }
  - { id: chaos-powerOff-07, at: 4146898us, drawn: true, powerOff: { id: replica-01 }, restart: 362100us }
  - { id: chaos-powerOff-08, at: 3364468us, drawn: true, powerOff: { id: replica-01 }, restart: 169794us }
  - { id: chaos-link-21, at: 2858323us, for: 245784us, drawn: true, link: { from: { replica: all }, to: { caller: all }, loss: 23.9%, delay: 262732us, duplicate: 15.4%, reorder: 2.4% } }
  - { id: chaos-link-38, at: 3909679us, for: 2081493us, drawn: true, link: { from: { caller: all }, to: { replica: all }, loss: 26.2%, delay: 32387us, duplicate: 23.2%, reorder: 19.2% } }
expect:
  - always: no operation returns a stale version
  - sometimes: returned
limits: { virtualTime: 12s }
