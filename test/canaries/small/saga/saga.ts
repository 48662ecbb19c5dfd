/** A saga reserves an item at each depot. If one is late, it cancels at all until all have answered. */
import { always, Count, irrelevant, protocol, role, Schema, violated, withDefault, type NodeId } from 'orrery';

const saga = protocol('saga', {
  transport: 'datagram',
  messages: { Reserve: { id: Count }, Reserved: { id: Count }, Cancel: { id: Count }, Cancelled: { id: Count } },
  observations: { compensated: { id: Count }, audited: { reserved: Schema.Array(Count) } },
  options: { bug: withDefault(Schema.Literals(['none', 'revived-order']), 'none') },
});

const auditMicros = 10_000_000;

const compensation = always('no cancelled order holds stock after 10 s', {
  protocol: saga,
  memory: { compensated: new Set<number>() },
  on: {
    compensated({ id }, { memory }) {
      memory.compensated.add(id);
      return irrelevant;
    },
    audited({ reserved }, { memory, fact, at }) {
      if (at < auditMicros) return irrelevant;
      const leaked = reserved.find((id) => memory.compensated.has(id));
      return leaked === undefined || violated('a reservation has leaked', fact(`holds stock for order ${leaked}`));
    },
  },
});

const attemptsMax = 2;

/** The shop handles one order at a time. It must not crash. */
export const shop = role('shop', {
  protocol: saga,
  knows: ['depot'],
  properties: [compensation],
  state: { id: 0, attempts: 0, awaited: new Set<NodeId>() },
  start: (node) => node.every('240ms', 'advance'),
  timers: {
    advance(node) {
      if (node.state.awaited.size === 0) node.set({ id: node.state.id + 1, attempts: 0 });
      const { id, attempts } = node.state;
      if (attempts === 0 || attempts === attemptsMax) node.set({ awaited: new Set(node.known.depot) });

      node.set({ attempts: attempts + 1 });
      if (attempts < attemptsMax) node.send([...node.state.awaited], 'Reserve', { id });
      else node.send([...node.state.awaited], 'Cancel', { id });
    },
  },
  on: {
    Reserved({ id }, node) {
      if (id === node.state.id && node.state.attempts <= attemptsMax) node.draft.awaited.delete(node.from);
    },
    Cancelled({ id }, node) {
      if (id !== node.state.id || !node.draft.awaited.delete(node.from)) return;
      if (node.draft.awaited.size === 0) node.observe('compensated', { id });
    },
  },
});

export const depot = role('depot', {
  protocol: saga,
  // A cancelled order stays in the map, with `false`.
  state: { isReserved: new Map<number, boolean>() },
  disk: { isReserved: new Map<number, boolean>() },
  start(node, { isReserved }) {
    node.set({ isReserved: new Map(isReserved) });
    node.every('1s', 'audit');
  },
  timers: {
    audit(node) {
      const { isReserved } = node.state;
      node.observe('audited', { reserved: [...isReserved.keys()].filter((id) => isReserved.get(id) === true) });
    },
  },
  on: {
    Reserve({ id }, node) {
      const { isReserved } = node.draft;
      if (isReserved.get(id) === false) return;
      isReserved.set(id, true);
      node.save({ isReserved }).thenSend(node.from, 'Reserved', { id });
    },
    Cancel({ id }, node) {
      const { isReserved } = node.draft;
      // The bug records only the cancellation of an unknown order, so that a late retry reserves a known one again.
      if (node.options.bug === 'revived-order' && isReserved.has(id)) isReserved.delete(id);
      else isReserved.set(id, false);
      node.save({ isReserved }).thenSend(node.from, 'Cancelled', { id });
    },
  },
});
