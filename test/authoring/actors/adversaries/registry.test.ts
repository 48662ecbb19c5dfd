/** What every adversary of the house says of itself has to fit together, and to what a scenario may set. */
import * as Schema from 'effect/Schema';
import { describe, expect, it } from 'vitest';
import { builtinAdversaries, builtinRoles } from '../../../../src/actors/registry.ts';
import { optionSchemas, type OptionName } from '../../../../src/authoring/actors/adversaries/options.ts';
import { encode } from '../../../../src/kernel/codec.ts';
import { toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { attackFields } from '../../../../src/ml/attacks/attack.ts';
import { forgeTask } from '../../../../src/ml/tasks/forging-tasks.ts';
import { attacks } from '../../../ml/attacks/usual-attacks.ts';
import { planted } from '../../../support/actors/planted-adversary.ts';
import { stamp } from '../../../support/actors/planted-role.ts';
import { blobNamed } from '../../../support/actors/stepped-actor.ts';
import { SteppedLiar, trained, training } from '../../../support/learning/stepped-liar.ts';

const adversaries = [...builtinAdversaries.values()];
const config = {
  sessions: { handshake: 'hardened', pattern: 'XX' },
  mixnet: { format: 'nike', layers: 3, size: 64 },
  asynchronous: { model: { name: 'bowl', dimensions: 4 }, compression: null },
  inference: { manifest: { shape: { width: 4, vocabulary: 8 } } },
  known: { validator: [], mix: [], 'mix-directory': [] },
};
const schemaOf = (name: string) => optionSchemas[name as OptionName] as unknown as Schema.Codec<unknown, unknown>;
/** A value of each option, as a scenario file would say it. */
const words: Readonly<Record<OptionName, unknown>> = {
  factor: 2.5,
  deviation: 0.5,
  deviations: 1.2,
  share: 0.25,
  target: 'seven',
  trigger: { age: 120 },
  lag: 4,
  patience: '250ms',
  perturbation: 'sign',
  victim: 1,
  against: 'krum',
  evaluations: 5,
  search: 'line',
  rowsFactor: 10,
  plan: { parts: [] },
  sides: [['worker-00'], ['worker-01', 'aggregator-00']],
  sidesByView: [[['worker-00'], []]],
};

it('an option that becomes a parameter of an attack has the range of that parameter', () => {
  const { z, against, mean: _mean, tau: _tau, ...sameNames } = attackFields;
  const parameters = { ...sameNames, deviations: z, against: Schema.NullOr(against) };
  const rangeOf = (schema: Schema.Top) => Schema.toJsonSchemaDocument(schema.annotate({ description: '' })).schema;
  for (const [name, schema] of Object.entries(parameters)) {
    expect(rangeOf(schemaOf(name)), name).toEqual(rangeOf(schema));
  }
});

it('all attacks that are known have an adversary that makes them, and the plan has all its adversaries', () => {
  const expected = [
    ...attacks.map(({ name }) => name),
    'stale-replay',
    'equivocation',
    'silence',
    'twins',
    'split-view',
    'curious',
  ];
  expected.push(
    'identity-flood',
    'slow-handshakes',
    'bad-keys',
    'other-version',
    'handshake-replay',
    'handshake-reflection',
  );
  expected.push(
    'conflicter',
    'equivocator',
    'forger',
    'forker',
    'impersonator',
    'nullifier',
    'outdated',
    'validator-twins',
  );
  expected.push('mesh-flooder', 'mesh-forger', 'dropping-courier', 'active-prober', 'captive-portal', 'frame-garbler');
  expected.push('link-observer', 'curious-mix', 'packet-replayer', 'packet-tagger', 'garbage-sender');
  expected.push(
    'async-sign-flip',
    'async-wrong-length',
    'async-non-finite',
    'async-future-version',
    'async-too-late',
    'async-stuffing',
  );
  expected.push('negated-model', 'false-memory', 'overcharger', 'non-payer');
  expected.push(
    'false-activations',
    'rare-false-activations',
    'subtle-false-activations',
    'false-token',
    'malformed-activations',
  );
  expected.push('colluding-servers');
  expected.push('false-shares', 'false-state');
  expected.push('silent-sender', 'silent-reducer', 'wrong-part-length', 'corrupt-parts');
  const names = [...builtinAdversaries.keys()];
  expect(names).toEqual(expect.arrayContaining(expected));
  expect(names).toEqual(names.toSorted());
  for (const [name, adversary] of builtinAdversaries) expect(adversary.name).toBe(name);
});

describe.each(adversaries)('$name', ({ roles, tap, overhears, reads, copies, about, notice, start }) => {
  it('wraps roles that there are, and overhears what some role says', () => {
    for (const role of roles ?? []) expect(builtinRoles.map((one) => one.name)).toContain(role);
    const kinds = builtinRoles.flatMap(({ protocols }) =>
      protocols.flatMap(({ messages }) => messages.map(({ kind }) => kind)),
    );
    for (const kind of overhears) expect(kinds).toContain(kind);
    expect(tap === 'own').toBe(overhears.length === 0);
    expect(tap === 'own' || notice !== undefined).toBe(true);
    expect(about).toMatch(/^[A-Z].*\.$/u);
    expect([1, 2]).toContain(copies);
  });

  it('has defaults that a scenario could have written, and options that decode', () => {
    for (const [option, standard] of Object.entries(reads)) {
      const schema = schemaOf(option);
      expect(Schema.decodeUnknownSync(schema)(Schema.encodeUnknownSync(schema)(standard))).toEqual(standard);
      expect(Schema.decodeUnknownSync(schema)(words[option as OptionName])).not.toEqual(standard);
    }
  });

  it('starts with a plain value, in which its options stand', () => {
    const valueOf = (option: string) => Schema.decodeUnknownSync(schemaOf(option))(words[option as OptionName]);
    const given = Object.fromEntries(Object.keys(reads).map((option) => [option, valueOf(option)]));
    const [usual, changed] = [reads, given].map((options) =>
      toHex(encode(start({ self: 'worker-00', incarnation: 0, config, ...stamp, liars: [], honest: [], options }))),
    );
    expect(changed === usual).toBe(Object.keys(reads).length === 0);
  });
});

it.each([
  ['factor', -1],
  ['factor', 1e7],
  ['deviation', '1'],
  ['deviations', 101],
  ['share', 2],
  ['lag', 0],
  ['lag', 1.5],
  ['patience', 5],
  ['sides', [['worker-00']]],
  ['sides', [['worker-00'], ['worker-01'], []]],
  ['sides', ['worker-00', 'worker-01']],
])('the option %s refuses %j', (option, value) => {
  expect(() => Schema.decodeUnknownSync(schemaOf(option))(value)).toThrow(/Expected/u);
});

it('what a forger asks for is what the task of forging takes', () => {
  const forgers = adversaries.filter(({ name }) =>
    attacks.some((attack) => attack.name === name && attack.usual !== null),
  );
  expect(forgers).toHaveLength(15);
  for (const { name } of forgers) {
    const liar = new SteppedLiar(name);
    liar.says(training(1));
    // An omniscient attack forges when its timer ends.
    const said = [...liar.hears(trained(1, blobNamed('a'))).say, ...liar.notices({ type: 'adversary/round-1' }).say];
    const command = said.find(({ type }) => type === 'compute') as unknown as { task: string; input: never };
    expect(command.task).toBe(forgeTask.name);
    expect(forgeTask.work(command.input)).toBeGreaterThan(0);
  }
});

it.each([
  ['a name that is none', { name: 'Sign flip' }],
  ['a tap that hears nothing', { tap: 'allHonest' as const }],
  ['something to overhear without a tap', { overhears: ['UpdateSubmitted'] }],
])('%s is a mistake of who defines it', (_, parts) => {
  expect(() => planted({ start: () => null, ...parts })).toThrow(/adversary/u);
});
