/** A deployed, submitted or stored scenario keeps its values when a later version has other defaults. */
import * as Effect from 'effect/Effect';
import * as Schema from 'effect/Schema';
import { describe, expect, test } from 'vitest';
import { loadScenario } from '../../../src/scenario/load.ts';
import { toYaml } from '../../../src/scenario/write.ts';
import { registry } from '../roles.ts';

const withDefault = (schema, value) => schema.pipe(Schema.withDecodingDefaultKey(Effect.succeed(value)));

/** A role whose section has a fixed, a nested and a derived default. The later version changes all, and adds one. */
function makeRole({ isLater }) {
  const schema = Schema.Struct({
    rounds: withDefault(Schema.Int, 20),
    batch: withDefault(Schema.Int, isLater ? 64 : 32),
    model: withDefault(Schema.String, 'linear'),
    noise: Schema.optionalKey(Schema.Struct({ epsilon: Schema.Int, clip: withDefault(Schema.Int, isLater ? 4 : 1) })),
    steps: Schema.optionalKey(Schema.Int),
    masks: Schema.optionalKey(Schema.Boolean),
    command: Schema.optionalKey(Schema.String),
  });
  const withDefaults = (section, { nodes }) => ({
    steps: nodes.get('site').length * (isLater ? 100 : 10),
    ...(isLater && { masks: true }),
    ...section,
  });
  const section = { key: 'study', about: 'A study.', schema, withDefaults };
  return { ...registry.roles.get('gossiper')!, name: 'site', protocols: [], records: { done: 'Done.' }, section };
}

const [earlier, later] = [makeRole({ isLater: false }), makeRole({ isLater: true })];
const written = {
  name: 'study',
  nodes: { site: 2 },
  study: { noise: { epsilon: 3 } },
  expect: [{ sometimes: 'done' }],
};
const begun = { rounds: 20, batch: 32, model: 'linear', noise: { epsilon: 3, clip: 1 }, steps: 20 };
const todays = { ...begun, batch: 64, noise: { epsilon: 3, clip: 4 }, steps: 200, masks: true };

async function load(role, words, request = {}) {
  const text = typeof words === 'string' ? words : JSON.stringify(words);
  const loaded = await loadScenario({
    file: 'a.yaml',
    text,
    overrides: [],
    systems: [],
    givenRoles: [role],
    ...request,
  });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  return loaded;
}

const sectionOf = async (words, request = {}) => (await load(later, words, request)).scenario.sections['study'];
const live = { isDeployed: true, underWay: {} };
const recordOfEarlier = async () => (await load(earlier, written, { isDeployed: true })).recordDefaults();

test('the two versions differ for a new scenario', async () => {
  expect((await load(earlier, written)).scenario.sections['study']).toEqual(begun);
  expect(await sectionOf(written, live)).toEqual(todays);
});

describe.each([
  ['the key resolved', async () => [{ ...written, resolved: await recordOfEarlier() }, live]],
  ["a node's last start", async () => [written, { ...live, underWay: { lastStart: await recordOfEarlier() } }]],
])('%s', (_, prepare) => {
  test('keeps every value, and adds no new default', async () => {
    const [words, request] = await prepare();
    expect(await sectionOf(words, request)).toEqual(begun);
  });

  test('keeps them through further starts', async () => {
    const lastStart = (await load(later, ...(await prepare()))).recordDefaults();
    expect(await sectionOf(written, { ...live, underWay: { lastStart } })).toEqual(begun);
  });

  test.each([
    ['study.rounds=50', { rounds: 50 }],
    ['nodes.site=3', { steps: 300 }],
    ['study.noise.epsilon=8', { noise: { epsilon: 8, clip: 4 } }],
  ])("gives way to today's defaults after %s", async (override, changed) => {
    const [words, request] = await prepare();
    expect(await sectionOf(words, { ...request, overrides: [override] })).toEqual({ ...todays, ...changed });
  });

  test("is no part of the words that a network's id hashes", async () => {
    const [words, request] = await prepare();
    expect((await load(later, words, request)).words).toEqual(written);
  });
});

test('the file of a run gets no new default, unless a flag changes its section', async () => {
  const { scenario, registry: vocabulary } = await load(earlier, written);
  const text = toYaml(scenario, vocabulary);
  expect(await sectionOf(text)).toEqual(begun);
  expect(await sectionOf(text, { overrides: ['seed=2'] })).toEqual(begun);
  expect(await sectionOf(text, { overrides: ['study.batch=8'] })).toEqual({ ...begun, batch: 8, masks: true });
});

describe('kept values', () => {
  const withValues = async (study) => ({ ...written, resolved: { ...(await recordOfEarlier()), values: { study } } });

  test('never replace a written key', async () => {
    const section = await sectionOf(await withValues({ noise: { epsilon: 1_000, clip: 2 } }), live);
    expect(section['noise']).toEqual({ epsilon: 3, clip: 2 });
  });

  test.each([{ model: './other.ts' }, { command: 'python other.py' }])('name no code: %j', async (values) => {
    await expect(sectionOf(await withValues(values), live)).rejects.toThrow('is no default: write it under study');
  });

  test('are checked like written ones', async () => {
    await expect(sectionOf(await withValues({ batch: 1.5 }), live)).rejects.toThrow('study.batch');
  });
});
