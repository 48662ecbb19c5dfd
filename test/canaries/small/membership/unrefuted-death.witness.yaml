# A search found these faults. With `--set membership.bug=none` the run passes.
name: membership-unrefuted-death-witness
about: Faults that show the bug of unrefuted-death.yaml.
seed: 2915600885
roles: { member: ./membership.ts }
nodes: { member: 3 }
membership: { bug: unrefuted-death }
faults:
  - { id: chaos-kill-03, at: 6598763us, drawn: true, kill: { id: member-02 }, restart: 734573us }
  - { id: chaos-kill-04, at: 1925804us, drawn: true, kill: { id: member-02 }, restart: 608753us }
  - { id: chaos-kill-06, at: 5193626us, drawn: true, kill: { id: member-02 }, restart: 682062us }
  - { id: chaos-disk-25, at: 6018764us, for: 311017us, drawn: true, disk: { nodes: { id: member-02 }, full: true } }
expect:
  - eventually: all members know each other alive after 10 s
limits: { virtualTime: 13s }
