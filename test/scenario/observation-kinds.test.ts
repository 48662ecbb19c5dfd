/**
 * A misspelt observation kind does not let a broken promise pass; what was right without a declaration goes on working.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { looksLike } from '../../src/kernel/text/misspelt.ts';
import { worldKinds } from '../../src/kernel/verdicts/world-kinds.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { runScenario, ScenarioRefused } from '../../src/testing/run-scenario.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const source = (path: string): string => JSON.stringify(fileURLToPath(new URL(`../../src/${path}`, import.meta.url)));

interface RoleWords {
  /** As TypeScript. */
  readonly watches?: string;
  readonly records?: string;
  readonly declared?: string;
  readonly before?: string;
  /** What the phrase watches that the scenario asks for. */
  readonly shows?: string;
}

/** A role that records one thing, which its promise forbids; the verdict of a run, and what was found or refused. */
async function end({
  watches = "'entry-committed'",
  records = "'entry-committed'",
  declared = "'entry-committed': ''",
  before = '',
  shows = "'world-run-ended'",
}: RoleWords): Promise<readonly string[]> {
  const folder = temporaryFolder();
  writeFileSync(
    join(folder, 'keeper.ts'),
    `
import { act, defineRole, observe, roleSetup } from ${source('authoring/actors/define.ts')};
import { satisfied, violated } from ${source('kernel/properties.ts')};
${before}
const promise = {
  name: 'nothing is committed', kind: 'always', watches: [${watches}], start: () => null, observe: () => violated('it was'),
};
const shown = { name: 'it ended', kind: 'sometimes', watches: [${shows}], start: () => null, observe: () => satisfied };
export default defineRole({
  name: 'keeper', about: 'Keeps.', protocols: [], knows: [], tasks: [], concludes: true,
  records: { ${declared} }, invariants: [promise], phrases: [shown],
  machine: roleSetup().createMachine({
    initial: 'starting',
    states: {
      starting: { on: { restored: { target: 'done', actions: act(() => ({ commands: [observe(${records}, {})] })) } } },
      done: { type: 'final' },
    },
  }),
});
`,
  );
  const scenario = {
    name: 'keeping',
    roles: { keeper: './keeper.ts' },
    nodes: { keeper: 1 },
    expect: [{ sometimes: 'it ended' }],
  };
  try {
    const { verdict, findings } = await runScenario(scenario, { folder });
    return [verdict, ...findings.map(({ message }) => message)];
  } catch (error) {
    if (!(error instanceof ScenarioRefused)) throw error;
    return ['refused', error.message];
  }
}

it.each<[string, RoleWords, ...string[]]>([
  ['as it should be', {}, 'fail', 'it was'],
  [
    'watched: a slip',
    { watches: "'entry-comited'" },
    'refused',
    'roles.keeper: ./keeper.ts: the expectation "nothing is committed" watches "entry-comited", which no role declares under "records"',
    'did you mean "entry-committed"?',
  ],
  ['watched: another letter', { watches: "'entry-committad'" }, 'refused', 'did you mean "entry-committed"?'],
  ['asked for: another word', { shows: "'commit-made'" }, 'refused', 'watches "commit-made", which no role declares'],
  [
    'watched: a slip in a constant',
    { watches: 'kind', before: "const kind = 'entry-comitted';" },
    'refused',
    'did you mean "entry-committed"?',
  ],
  [
    'watched: a kind of the world',
    { watches: "'world-kiled'" },
    'refused',
    'which no world observes',
    'did you mean "world-killed"?',
  ],
  [
    'recorded: a slip',
    { records: "'entry-comitted'" },
    'invalid',
    './keeper.ts records "entry-comitted", which it does not declare, and "entry-committed" is waited for',
  ],
  // What follows was right when nothing had to be declared.
  ['recorded and watched, and not declared', { declared: '' }, 'fail', 'it was'],
  [
    'the same by a constant',
    { declared: '', before: "const kind = 'entry-committed';", watches: 'kind', records: 'kind' },
    'fail',
    'it was',
  ],
  [
    'the same by a name that is put together',
    { declared: '', before: 'const of = (what: string): string => `${what}-committed`;', records: "of('entry')" },
    'fail',
    'it was',
  ],
  ['recorded, and watched by nothing', { records: "'a-note'" }, 'pass'],
  ['recorded, of the same family', { records: "'entry-committed-2'" }, 'pass'],
  ['recorded, another word of the same letters but for one', { records: "'entry-committee'" }, 'pass'],
  [
    'recorded on a line of its own, and watched',
    { declared: "'entry-comited': ''", records: "\n  'entry-committed'" },
    'fail',
    'it was',
  ],
  ['watched, and recorded by a role of other scenarios', { watches: "'commit-made'" }, 'pass'],
])('%s', async (_what, words, verdict, ...parts) => {
  const [found, ...messages] = await end(words);
  expect([found, ...messages].join('\n')).toMatch(new RegExp(`^${verdict}`, 'u'));
  for (const part of parts) expect(messages.join('\n')).toContain(part);
});

it('tells slips from words of one family', () => {
  const slips = [
    ['token-takn', 'token-taken'],
    ['increment-anwsered', 'increment-answered'],
    ['comited', 'committed'],
  ] as const;
  for (const [slip, right] of slips) expect(looksLike(slip, right), slip).toBe(true);
  const others = [
    ['node-restarted', 'node-started'],
    ['vote-1', 'vote-2'],
    ['enqueued', 'dequeued'],
    ['commit', 'committed'],
    ['lease-lent', 'lease-held'],
    ['round-stalled', 'round-started'],
    ['committee', 'committed'],
    ['message-delayed', 'message-deleted'],
    ['node-restore', 'node-restart'],
    ['received', 'receiver'],
    ['accepts', 'accepted'],
    ['altered', 'alerted'],
  ] as const;
  for (const [one, other] of others) {
    expect(looksLike(one, other), one).toBe(false);
    expect(looksLike(other, one), other).toBe(false);
  }
});

it('says which invariant nothing here can put to the test', async () => {
  const folder = temporaryFolder();
  writeFileSync(
    join(folder, 'keeper.ts'),
    `
import { defineRole, roleSetup } from ${source('authoring/actors/define.ts')};
const promise = { name: 'one answer', kind: 'always', watches: ['answer-given'], start: () => null, observe: () => ({ applies: false }) };
const shown = { name: 'it ended', kind: 'sometimes', watches: ['world-run-ended'], start: () => null, observe: () => ({ applies: false }) };
export default defineRole({
  name: 'keeper', about: 'Keeps.', protocols: [], knows: [], tasks: [], invariants: [promise], phrases: [shown],
  machine: roleSetup().createMachine({ initial: 'starting', states: { starting: {} } }),
});
`,
  );
  const file = join(folder, 'keeping.yaml');
  writeFileSync(
    file,
    'name: keeping\nroles: { keeper: ./keeper.ts }\nnodes: { keeper: 1 }\nexpect: [{ sometimes: it ended }]\n',
  );
  const reason = 'which no role declares under "records", so it is never tested here.';
  expect(await loadScenario({ file, overrides: [], systems })).toMatchObject({
    kind: 'loaded',
    notes: [`./keeper.ts: the expectation "one answer" watches "answer-given", ${reason}`],
  });
});

it('built-in roles declare whatever their promises and measures look at', () => {
  const parts = systems.flatMap(({ roles }) => roles).flatMap((role) => [role, ...role.protocols]);
  const declared = new Set([...parts.flatMap(({ records }) => Object.keys(records ?? {})), ...Object.keys(worldKinds)]);
  const read = parts.flatMap(({ invariants = [], phrases = [], measures = [] }) => [
    ...[...invariants, ...phrases].flatMap(({ watches }) => watches),
    ...measures.map(({ kind }) => kind),
  ]);
  expect(read.filter((kind) => !declared.has(kind))).toEqual([]);
});
