/** Recorded runs of a small database, and their histories for Jepsen. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { engine } from '../../../src/cli/built-in-engine.ts';
import { orrery } from '../../cli/console.ts';
import { runInWorld } from '../../support/simulations/run-in-world.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const database = `
import { protocol, role, Schema } from 'orrery';
const entry = { key: Schema.String, value: Schema.String };
const Step = Schema.Struct({ op: Schema.Literals(['read', 'append']), ...entry });
function transact(steps, node, answerOf) {
  const results = steps.map(({ op, key, value }) => {
    const list = [...(node.draft.data.get(key) ?? [])];
    if (op === 'append') node.draft.data.set(key, [...list, value]);
    return op === 'read' ? list : null;
  });
  node.save('data', node.draft.data).thenAnswer(node.call, answerOf(results));
}
export const db = role('db', {
  protocol: protocol('storing', { messages: {} }),
  state: { data: new Map() },
  disk: { data: new Map() },
  start: (node, { data }) => node.set({ data: new Map(data) }),
  operations: {
    put: { input: entry, result: Schema.Null },
    get: { input: { key: Schema.String }, result: Schema.Unknown, changes: false },
    txn: { input: { steps: Schema.Array(Step) }, result: Schema.Unknown },
  },
  serve: {
    put: (input, node) => transact([{ op: 'append', ...input }], node, () => null),
    get: ({ key }, node) => transact([{ op: 'read', key }], node, ([list]) => ({ value: list.at(-1) ?? null, term: 1 })),
    txn: ({ steps }, node) => transact(steps, node, (results) => ({ results })),
  },
});`;

/** Runs the database with these keys of a scenario, and gives the run's folder. */
export async function recordDatabase(words: object, world: 'sim' | 'memory' = 'sim'): Promise<string> {
  const place = temporaryFolder();
  const file = join(place, 'db.yaml');
  writeFileSync(join(place, 'db.ts'), database);
  writeFileSync(file, JSON.stringify({ name: 'db', roles: { db: './db.ts' }, nodes: { db: 1 }, ...words }));
  await runInWorld(file, { world, pack: 1, place });
  return join(place, 'run');
}

export const exportHistory = (folder: string, ...flags: string[]) =>
  orrery(['export', folder, '--format', 'jepsen', ...flags], engine);
