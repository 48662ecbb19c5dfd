/** A stored scenario must keep the values that Orrery 0.5.0 gave it. If a change of a default fails here, mend migration.ts. */
import { readFileSync } from 'node:fs';
import * as Schema from 'effect/Schema';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import type { SectionDefinition } from '../../../src/authoring/protocols/define.ts';
import { valueAtPath } from '../../../src/authoring/protocols/sections/idle-keys.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { asynchronousSection } from '../../../src/protocols/asynchronous/options.ts';
import { makeTrainingSection } from '../../../src/protocols/learning/own-roles/section.ts';
import { trainingSection } from '../../../src/protocols/learning/training/options.ts';
import { gossipAveragingSection } from '../../../src/protocols/swarm/gossip-averaging/options.ts';
import { swarmSection } from '../../../src/protocols/swarm/options.ts';

interface Case {
  readonly written: ValueMap;
  readonly bitsPerSecond?: number;
  readonly nodes?: number;
  readonly editions: Readonly<Record<string, ValueMap>>;
}

type Recorded = Record<string, { readonly plain: ValueMap; readonly cases: Record<string, Case> }>;
const recorded = parse(readFileSync(new URL('stored-sections.yaml', import.meta.url), 'utf8')) as Recorded;

const ownSection = makeTrainingSection({
  roles: { learners: 'learner' },
  jobs: { names: [], asksTrainer: false, uses: [] },
});

const ways = [
  { way: 'rounds', definition: trainingSection, role: 'worker' },
  { way: 'own', definition: ownSection, role: 'learner' },
  { way: 'swarm', definition: swarmSection, role: 'swarm-peer' },
  { way: 'gossip', definition: gossipAveragingSection, role: 'gossip-learner' },
  { way: 'fedbuff', definition: asynchronousSection, role: 'async-worker' },
];

function migrate({ migration, schema }: SectionDefinition, role: string, stored: Case, edition: number): ValueMap {
  const { bitsPerSecond = 100_000_000, nodes = 5 } = stored;
  const written = migration!.rewrite!(stored.written, () => {});
  const input = {
    isWritten: (path: readonly string[]) => valueAtPath(written, path.slice(1).join('.')) !== undefined,
    beside: {},
    nodes: new Map([[role, [...Array(nodes).keys()]]]),
    bandwidthBitsPerSecond: bitsPerSecond,
  };
  const decoded = Schema.decodeUnknownSync(schema)(written, { onExcessProperty: 'error' }) as ValueMap;
  return migration!.withDefaults!(decoded, input, edition);
}

/** The recorded values without the deleted keys, and with the two keys that now say what those and the edition did. */
function respell(recordedValues: ValueMap, edition: number): ValueMap {
  const { result, trackLowestLoss: _, ...values } = recordedValues;
  return {
    ...Object.fromEntries(Object.entries(values).filter(([, value]) => value !== '(absent)')),
    ...(result === 'brief' && { siteMetrics: 'local' }),
    ...(values['model'] === 'net.ts' && edition < 7 && { drawnInBase: true }),
    ...('trainer' in values && { tiedTwice: true }),
  };
}

describe.each(ways)('a stored section of $way', ({ way, definition, role }) => {
  const { plain, cases } = recorded[way]!;
  test.each(Object.entries(cases))('keeps the values of its edition for %s', (_, stored) => {
    const values = { ...plain };
    for (const [mark, changes] of Object.entries(stored.editions)) {
      const edition = Number(mark);
      Object.assign(values, changes);
      expect(migrate(definition, role, stored, edition), `edition ${edition}`).toEqual(respell(values, edition));
    }
  });
});

test.each([
  [{ result: 'full', trackLowestLoss: true }, []],
  [{ result: 'brief' }, [expect.stringContaining('result: brief is gone')]],
  [{ trackLowestLoss: false }, [expect.stringContaining('trackLowestLoss: false is gone')]],
])('the migration drops %j, and tells only of a behaviour that is gone', (written, expected) => {
  const sentences: string[] = [];
  expect(trainingSection.migration!.rewrite!(written, (sentence) => sentences.push(sentence))).toEqual({});
  expect(sentences).toEqual(expected);
});
