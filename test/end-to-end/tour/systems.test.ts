/** Every system runs a small scenario through `orrery run`. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { systems } from '../../../src/actors/systems.ts';
import type { VerdictFile } from '../../../src/run/folder/verdict-file.ts';
import { lineOf, pinnedLines } from '../../support/pinned-traces.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { Shell } from './stop.ts';

/** A cheap shipped scenario of each system, with the surrogate under which its trace is pinned. */
const pinned: readonly { system: string; scenario: string; surrogate?: string }[] = [
  { system: 'learning', scenario: 'budget-runs-out', surrogate: 'training.model=bowl' },
  { system: 'gossip', scenario: 'rumours' },
  { system: 'peers', scenario: 'man-in-the-middle' },
  { system: 'chain', scenario: 'chain-drill' },
  { system: 'market', scenario: 'marketplace' },
  { system: 'tunnels', scenario: 'censor-closes-a-transport' },
  { system: 'asynchronous', scenario: 'half-of-them-slow', surrogate: 'asynchronous.model=bowl' },
  { system: 'swarm', scenario: 'liar-in-the-ring', surrogate: 'swarm.model=bowl' },
  { system: 'inference', scenario: 'paid-inference' },
];

/** Systems whose shipped scenarios are all costly. The witness is a last expectation, which no idle run meets. */
const tiny: readonly { system: string; witness: string; text: string }[] = [
  {
    system: 'mesh',
    witness: 'a private message crossed three links',
    text: `
nodes: { phone: 8 }
network: { profile: bluetooth }
radio: { width: 80, height: 5, range: 25 }
mesh: { messages: 8, posts: 1, sendFrom: 20s, sendUntil: 25s }
limits: { virtualTime: 40s }
expect:
  - always: 99% of the reachable recipients get their private messages
  - always: 99% of the reachable phones get the posts
`,
  },
  {
    system: 'mixnet',
    witness: 'mix-message-answered',
    text: `
nodes: { mix-directory: 1, mix: 3, mix-client: 2 }
mixnet: { size: 64 B, sendEvery: 400ms }
mix-client: { messages: 2, writeEvery: 1s }
limits: { virtualTime: 10s }
expect:
  - always: a mixed message arrives at most once, intact, at its receiver
  - eventually: every mixed message is answered
`,
  },
];

/** Runs a scenario that must pass, and must have nodes of the system. */
async function runSystem(shell: Shell, system: string, parameters: readonly string[]): Promise<VerdictFile> {
  const flags = ['--seed', '1', '--threads', '1', '--no-report', '--out', 'run'];
  const verdict = await shell.json<VerdictFile>(['run', ...parameters, ...flags]);
  const { nodes } = parse(shell.read('run/scenario.resolved.yaml')) as { nodes: object };
  const used = systems.filter(({ roles }) => roles.some(({ name }) => name in nodes));
  expect(used.map(({ name }) => name)).toContain(system);
  return verdict;
}

test('every system has a stop on the tour', () => {
  const visited = [...pinned, ...tiny].map(({ system }) => system);
  expect(new Set(visited)).toEqual(new Set(systems.map(({ name }) => name)));
});

test.each(pinned)('$system: $scenario gives its pinned trace', async ({ system, scenario, surrogate }) => {
  const file = `scenarios/${scenario}.yaml`;
  const flags = surrogate === undefined ? [] : ['--set', surrogate];
  const verdict = await runSystem(new Shell(), system, [join(repositoryRoot, file), ...flags]);
  expect(lineOf(file, verdict)).toBe(pinnedLines().get(file)!.line);
});

test.each(tiny)('$system: a tiny network meets its expectations', async ({ system, witness, text }) => {
  const shell = new Shell();
  shell.write('tiny.yaml', `name: tiny\ndraws: 2${text}  - sometimes: ${witness}\n`);
  const verdict = await runSystem(shell, system, ['tiny.yaml']);
  expect(verdict).toMatchObject({ verdict: 'pass', findings: [] });
  expect(verdict.sometimes[witness]).toBeGreaterThan(0);
});
