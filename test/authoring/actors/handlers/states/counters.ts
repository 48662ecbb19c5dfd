/** A primary that counts, and backups that copy its count. A `hasty` primary sends a count before it is saved. */
import { Count, protocol, role, Schema, withDefault } from 'orrery';

export const counting = protocol('counting', {
  messages: { Copy: { count: Count } },
  observations: { copied: { count: Count } },
  options: { hasty: withDefault(Schema.Boolean, false), last: withDefault(Count, 8) },
});

export const primary = role('primary', {
  protocol: counting,
  knows: ['backup'],
  state: { count: 0 },
  disk: { count: 0 },
  start(node, { count }) {
    node.set({ count });
    node.every('100ms', 'tick');
  },
  timers: {
    tick(node) {
      if (node.state.count >= node.options.last) return;
      const count = node.state.count + 1;
      node.set({ count });
      const saving = node.save('count', count);
      if (node.options.hasty) node.send(node.known.backup, 'Copy', { count });
      else saving.thenSend(node.known.backup, 'Copy', { count });
    },
  },
});

export const backup = role('backup', {
  protocol: counting,
  state: { count: 0, seen: new Set<number>(), log: [0], bytes: Uint8Array.of(1) },
  on: {
    Copy({ count }, node) {
      node.draft.count = count;
      node.draft.seen.add(count);
      node.draft.log.push(count);
      node.observe('copied', { count });
    },
  },
});
