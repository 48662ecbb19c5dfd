/**
 * A node that lost its power stays dead to the end of its run: its process is stopped, and must not wake up to leave.
 * Nobody closes its connections, so its peers hear nothing of its end. The others share a process here, which such a
 * node cannot do.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { NodeId } from '../../../src/kernel/ids.ts';
import { entriesOf } from '../../../src/live/node/storage/merged-journals.ts';
import { command } from '../../support/live/live-run.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const scenario = `name: dark
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { model: bowl, dimensions: 8, rounds: 3, quorum: 50%, roundTimeout: 500ms }
membership: { retryAfter: 100ms }
faults:
  - { id: dark, at: round 1, powerOff: { id: worker-01 } }
expect:
  - sometimes: a round closed without full attendance
`;

test('a node without power is silent to the end of its run', async () => {
  const folder = temporaryFolder();
  const [file, run] = [join(folder, 'dark.yaml'), join(folder, 'run')];
  writeFileSync(file, scenario);
  const { exitCode, words } = await command('run', file, '--world', 'tcp', '--pack', '5', '--out', run, '--no-report');
  expect(exitCode, words).toBe(0);
  const journalOf = (node: NodeId) => [...entriesOf(join(run, 'nodes', node), node, 0)].map(({ entry }) => entry);
  const entries = journalOf('worker-01').map(({ entry }) => entry);
  expect(entries).toContain('input');
  expect(entries).not.toContain('end');
  const heard = journalOf('aggregator-00').flatMap((entry) => (entry.entry === 'input' ? [entry.input.event] : []));
  expect(heard).toContainEqual(expect.objectContaining({ type: 'linkUp', peer: 'worker-01' }));
  // It may have given the worker up because of its silence, where the run lasted that long.
  const ends = heard
    .filter(({ type, peer }) => type === 'linkDown' && peer === 'worker-01')
    .map(({ reason }) => reason);
  expect(ends.filter((reason) => reason !== 'keepAlive')).toEqual([]);
});
