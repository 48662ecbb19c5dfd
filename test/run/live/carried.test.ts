/** A training over a carrier, live: its model, its faults, its journals, and what is judged of its links. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { engine } from '../../../src/cli/built-in-engine.ts';
import { mergedJournals } from '../../../src/live/node/storage/merged-journals.ts';
import { orrery } from '../../cli/console.ts';
import { command } from '../../support/live/live-run.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const courier = fileURLToPath(new URL('../../support/carriage/courier.ts', import.meta.url));

/** A run fails unless both faults hit: the first the couriers' frames, and the second the workers'. */
const scenario = `name: carried
roles: { courier: ${JSON.stringify(courier)} }
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 2, courier: 3 }
training: { model: bowl, dimensions: 600, rounds: 2, quorum: 100%, roundTimeout: off, joinTimeout: off }
machines: [{ worker: 0..1, courier: 0..1 }, { bootstrap: 0, aggregator: 0, client: 0, courier: 2 }]
carry: [{ nodes: worker, over: couriers }]
faults:
  - { id: doubled, at: 0s, link: { from: all, to: all, duplicate: 100% } }
  - { id: slow, at: 0s, link: { from: { worker: all }, to: all, messages: [UpdateSubmitted], delay: 5ms } }
expect:
  - always: nothing goes around the carrier
  - eventually: training finished
`;

test('it learns the model of the simulator, uses links only between carriers, replays, and is not re-created', async () => {
  const folder = temporaryFolder();
  const [file, run] = [join(folder, 'carried.yaml'), join(folder, 'run')];
  writeFileSync(file, scenario);
  const live = await command('run', file, '--world', 'memory', '--out', run, '--no-report');
  expect(live, live.words).toMatchObject({ exitCode: 0 });
  const simulated = await command('run', file, '--out', join(folder, 'simulated'), '--no-report');
  expect(live.verdict.modelHash).toMatch(/^[\da-f]{64}$/u);
  expect(live.verdict.modelHash).toBe(simulated.verdict.modelHash);
  expect(live.verdict.rejected['pieceRepeated']).toBeGreaterThan(0);

  const links = [...mergedJournals(join(run, 'nodes'))].flatMap(({ node, entry }) =>
    entry.entry === 'observed' && entry.kind === 'world-link-used' ? [`${node} ${String(entry.data['to'])}`] : [],
  );
  expect(links.toSorted()).toEqual([
    'courier-00 courier-02',
    'courier-01 courier-02',
    'courier-02 courier-00',
    'courier-02 courier-01',
  ]);

  expect(await command('replay', run)).toMatchObject({ exitCode: 0 });
  const again = await orrery(['run', file, '--from-journal', run, '--out', join(folder, 'again')], engine);
  expect(again.words.join(' ')).toContain('cannot be re-created, because no journal holds the tokens');
});
