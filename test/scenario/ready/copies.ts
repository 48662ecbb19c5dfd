/** Copies of a growing set, which repair each other unless they have a `flaw`. */
import { protocol, role, Schema, withDefault } from 'orrery';

const Tags = Schema.Array(Schema.String);
const Flaw = Schema.Literals(['none', 'noRepair', 'idle', 'erring', 'silentAfterRestart', 'erringAfterRestart']);

export const copy = role('copy', {
  protocol: protocol('tagging', { messages: { Merge: { tags: Tags } }, observations: { added: {}, merged: {} } }),
  options: { flaw: withDefault(Flaw, 'none') },
  knows: ['copy'],
  state: { tags: new Set<string>() },
  operations: {
    add: { input: { tag: Schema.String }, result: Schema.Null },
    list: {
      result: { tags: Schema.ReadonlySet(Schema.String), size: Schema.Int, status: Schema.String },
      changes: false,
    },
  },
  start(node) {
    if (node.options.flaw !== 'noRepair') node.every('200ms', 'repair');
  },
  timers: { repair: (node) => node.send(node.known.copy, 'Merge', { tags: [...node.state.tags] }) },
  on: {
    Merge({ tags }, node) {
      node.set({ tags: new Set([...node.state.tags, ...tags]) });
      if (node.from !== node.self) node.observe('merged', {});
    },
  },
  serve: {
    add({ tag }, node) {
      if (node.options.flaw === 'erring') return node.decline(node.call, 'broken');
      node.answer(node.call, null);
      if (node.options.flaw === 'idle') return;
      node.draft.tags.add(tag);
      node.send(node.known.copy, 'Merge', { tags: [tag] });
      node.observe('added', {});
    },
    list(_, node) {
      const flaw = node.incarnation > 0 ? node.options.flaw.replace('AfterRestart', '') : node.options.flaw;
      const { tags } = node.state;
      if (flaw === 'erring') node.decline(node.call, 'broken');
      else if (flaw !== 'silent') node.answer(node.call, { tags, size: tags.size, status: 'ok' });
    },
  },
});

/** A scenario in which two copies get a tag at the same time, so that their Sets have different orders. */
export const tagged = {
  name: 'copies',
  roles: { copy: import.meta.filename },
  nodes: { copy: 3 },
  network: { latency: '5ms' },
  operate: [
    { at: '100ms', node: 'copy-01', name: 'add', input: { tag: 'red' } },
    { at: '101ms', node: 'copy-02', name: 'add', input: { tag: 'blue' } },
  ],
};
