/** Scenarios whose faults are hard to show. */
import { resolve } from 'node:path';

const shortFaults = Array.from({ length: 50 }, (_, index) => {
  const ends = `from: { ids: [store-0${index % 3}] }, to: { ids: [store-0${(index + 1 + (index % 2)) % 3}] }`;
  const link = `{ ${ends}, messages: [Append, Appended], ${index % 4 === 0 ? 'loss: 100%' : 'delay: 40ms'} }`;
  return `  - { id: link-${index}, at: ${1_000 + index * 130}ms, link: ${link}, for: ${1 + (index % 5) * 60}ms, drawn: true }`;
});

/** A role with handlers: a partition by label, a partial one that overlaps it, and fifty short faults of links. */
export const crowded = `
name: crowded
roles: { store: ${resolve('examples/kv-store/store.ts')} }
nodes: { store: 3 }
workload: { clients: 2, every: 500ms, from: 2s, until: 7s, timeout: 1s, mix: { put: 1 } }
faults:
  - { id: lonely, at: 3s, partition: [{ store: leader }, rest], for: 2s }
  - { id: partial, at: 4s, partition: [{ ids: [store-00] }, { ids: [store-02] }], for: 2s }
${shortFaults.join('\n')}
expect:
  - sometimes: elected
`;

/** A role with a chart, whose leader is paused and cut off at the same moment. */
export const byState = `
name: by-state
roles:
  ticket-office: ${resolve('examples/tickets/ticket-office.ts')}
  ticket-buyer: ${resolve('examples/tickets/ticket-buyer.ts')}
nodes: { ticket-office: 3, ticket-buyer: 3 }
tickets: { each: 4 }
faults:
  - { id: cut, at: { observe: ticket-bought }, partition: [{ ticket-office: leader }, rest], for: 2s }
  - { id: nap, at: { observe: ticket-bought }, pause: { ticket-office: leader }, for: 200ms }
expect:
  - sometimes: ticket-bought
`;
