/** What a coordinator sends to its workers of a table about persons. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import type { WorkState } from '../../../../src/actors/peers/work/state.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { startBackend } from '../../../../src/ml/backend.ts';
import { decodeDataset, type NumberDataset } from '../../../../src/ml/data/dataset.ts';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { idsAndNames, objections, usableRows, writeVisits } from '../../../support/learning/visits.ts';
import { WorkNetwork } from '../../../support/networks/work-network.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

beforeAll(() => startBackend());

/** What Bob has stored after the distribution, and what Ann keeps to test and to describe the model. */
function distribute(table: string, options: ValueMap = {}) {
  const network = new WorkNetwork('ann', ['bob']);
  const { read, write } = network.blobs;
  const csv = write(new TextEncoder().encode(table));
  const input = { csv, peers: ['bob'], label: 'outcome', consentDate: '2030-01-31', ...options };
  network.ask('ann', 'dataset.distribute', input);

  const stateOf = (name: string): WorkState => network.nodes.get(name)!.state as WorkState;
  const { shards, test: heldOut, description } = stateOf('ann').dataset!;
  return {
    received: Object.values(stateOf('bob').bundles).map(({ archive }) => read(archive)),
    description: read(description),
    trained: shards.flatMap(({ data }) => [...(decodeDataset(read(data), 'shard') as NumberDataset).values]),
    tested: [...(decodeDataset(read(heldOut), 'test') as NumberDataset).values],
  };
}

function expectScreened({ received, description, trained, tested }: ReturnType<typeof distribute>): void {
  expect(received).toHaveLength(1);
  expect(Buffer.concat([...received, description]).toString('latin1')).not.toMatch(idsAndNames);
  // The height is the only feature, so there is one value for each row.
  expect(trained.length + tested.length).toBe(usableRows);
  expect(new Set(trained).isDisjointFrom(new Set(tested))).toBe(true);
}

test.each(objections)('no byte depends on a person with $way, and nobody is on both sides', (objection) => {
  const distributed = distribute(writeVisits(objection));
  expectScreened(distributed);
  expect(distribute(writeVisits(objection, 500))).toEqual(distributed);
});

test('refusals name the fields that say who a person is and what the answers mean', () => {
  const table = writeVisits({ column: 'consent', yes: 'A', no: 'B' }, 0, 'ref');
  expect(() => distribute(table, { person: 'nobody' })).toThrow('"nobody", which `person` (--person) names');
  expect(() => distribute(table, { person: 'ref' })).toThrow('consentColumns');
  expectScreened(distribute(table, { person: 'ref', consentColumns: { consent: { yes: ['A'], no: ['B'] } } }));
});

test.each(objections)("a scenario's model does not depend on a person with $way", async (objection) => {
  const train = async (secret: number): Promise<unknown> => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'visits.csv'), writeVisits(objection, secret));
    const scenario = {
      name: 'visits',
      nodes: { peer: 2 },
      peerWork: { csv: 'visits.csv', label: 'outcome', rounds: 1 },
      limits: { virtualTime: '5s' },
      expect: [{ eventually: 'the peers finish their training' }],
    };
    writeFileSync(join(folder, 'visits.yaml'), JSON.stringify(scenario));
    const { observations } = await runScenario(join(folder, 'visits.yaml'), { records: ['peer-round-closed'] });
    return observations[0]!.data['weights'];
  };
  expect(await train(500)).toBe(await train(0));
});
