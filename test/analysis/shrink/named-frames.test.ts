/**
 * Chance turned into names: a run in which every struck frame is named, and nothing is left to chance,
 * gives every node the very same inputs.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { ringMember, ringStarter } from '../../../examples/ring/ring.ts';
import { namedFrames, sourcesOfChance, withoutChance } from '../../../src/analysis/shrink/named-frames.ts';
import { RunNotes } from '../../../src/analysis/shrink/run-notes.ts';
import { canBeSaid } from '../../../src/analysis/shrink/trials.ts';
import { plainName } from '../../../src/faults/naming.ts';
import type { Input } from '../../../src/kernel/contract.ts';
import { TrialRunner } from '../../../src/run/trial.ts';
import { problemText } from '../../../src/scenario/problems.ts';
import { createRegistry, type Registry } from '../../../src/scenario/registry.ts';
import { openScenario, resolveScenario } from '../../../src/scenario/resolve.ts';
import type { ResolvedScenario } from '../../../src/scenario/resolved.ts';
import { systemsOf } from '../../support/actors/systems-of.ts';
import { keeperRegistry } from '../../support/bugs/keeper-and-tickers.ts';

const ringRegistry = createRegistry(systemsOf([ringStarter, ringMember]));
const ringText = readFileSync(
  fileURLToPath(new URL('../../../examples/ring/lossy-ring.yaml', import.meta.url)),
  'utf8',
);

function scenarioOf(text: string, registry: Registry, overrides: readonly string[] = []): ResolvedScenario {
  const opened = openScenario(text, 'chance.yaml', overrides);
  const resolution = opened.kind === 'opened' ? resolveScenario(opened.root, registry) : opened;
  if (resolution.kind === 'refused') throw new Error(resolution.problems.map(problemText).join('\n'));
  return resolution.scenario;
}

/** The inputs of a run, in order, and notes of what chance did in it. */
class Inputs extends RunNotes {
  readonly given: string[] = [];

  override input(_step?: number, at?: number, node?: string, input?: Input): void {
    this.given.push(`${at} ${node} ${input!.dice} ${input!.event.type}`);
  }
}

async function runOf(scenario: ResolvedScenario, registry: Registry): Promise<Inputs> {
  const inputs = new Inputs();
  await new TrialRunner().execute(scenario, { registry, files: new Map(), witness: inputs });
  return inputs;
}

/** Names everything that chance struck, source by source, as shrinking does. */
async function everyStrikeNamed(scenario: ResolvedScenario, registry: Registry): Promise<ResolvedScenario> {
  let named = scenario;
  for (const source of sourcesOfChance(scenario)) {
    const { struckFrames } = await runOf(named, registry);
    const calm = withoutChance(named, source)!;
    named = { ...calm, faults: [...calm.faults, ...namedFrames(struckFrames, source, calm.faults)] };
  }
  return named;
}

const verdictsIn = ({ faults }: ResolvedScenario): string[] =>
  [...new Set(faults.flatMap(({ effect }) => (effect.kind === 'frame' ? [effect.verdict] : [])))].sort();

async function expectSameInputs(scenario: ResolvedScenario, registry: Registry): Promise<ResolvedScenario> {
  const named = await everyStrikeNamed(scenario, registry);
  expect(sourcesOfChance(named)).toEqual([]);
  expect((await runOf(named, registry)).given).toEqual((await runOf(scenario, registry)).given);
  expect((await runOf(named, registry)).struckFrames).toEqual([]);
  expect(canBeSaid(named, registry)).toBe(true);
  return named;
}

describe('naming every frame that chance struck', () => {
  it('changes no input where datagrams are lost, corrupted and overtaken, by environment and by faults', async () => {
    const chances = 'loss: 30%, tamper: 20%, reorder: 9%, delay: 7ms';
    const link = `{ id: bad, at: 1s, for: 3s, link: { from: { ring-member: 0..3 }, to: all, ${chances} } }`;
    const scenario = scenarioOf(ringText, ringRegistry, [
      'network.duplicate=0%',
      'network.corrupt=2%',
      `faults=[${link}]`,
    ]);
    const named = await expectSameInputs(scenario, ringRegistry);
    expect(verdictsIn(named)).toEqual(['corrupt', 'delay', 'drop', 'tamper']);
    expect(named.faults.find(({ id }) => id === 'bad')?.effect).toMatchObject({
      kind: 'link',
      link: { delayUs: 7_000 },
    });
  });

  it('changes no input where datagrams are doubled', async () => {
    const scenario = scenarioOf(ringText, ringRegistry, ['network.duplicate=3%', 'network.reorder=0%']);
    const named = await expectSameInputs(scenario, ringRegistry);
    expect(verdictsIn(named)).toEqual(['drop', 'duplicate']);
  });

  it('changes no input where streams retransmit, break and are tampered with', async () => {
    const sign = '{ node: ticker-00, symptom: life }';
    const text = [
      'name: streams',
      'nodes: { keeper: 1, ticker: 5 }',
      'network: { loss: 8%, latency: 20ms }',
      `plot: { needs: [], mask: ${sign}, unmask: ${sign}, late: { node: ticker-00, number: 0, afterUs: 0 } }`,
      'faults:',
      '  - id: bad',
      '    at: 1s',
      '    for: 3s',
      '    link: { from: { ticker: all }, to: { keeper: all }, loss: 40%, tamper: 4%, break: 4%, delay: 9ms }',
      'expect: [{ sometimes: a ticker was heard }]',
      'limits: { virtualTime: 12s }',
    ].join('\n');
    const named = await expectSameInputs(scenarioOf(text, keeperRegistry), keeperRegistry);
    expect(verdictsIn(named)).toEqual(['break', 'delay', 'tamper']);
  });
});

it('a named frame has a name that says what becomes of it, and one that never comes makes no run vacuous', async () => {
  const identity = 'ring-member-00#0>ring-member-01 TokenPassed turn=999 /0';
  expect(plainName({ kind: 'frame', frame: identity, verdict: 'delay', delayUs: 5 })).toBe('late-token-passed');
  const unheard = `faults=[{ id: unheard, frame: { identity: "${identity}", verdict: drop } }]`;
  const scenario = scenarioOf(ringText, ringRegistry, [unheard]);
  const { summary, findings } = await new TrialRunner().execute(scenario, { registry: ringRegistry, files: new Map() });
  expect([summary.faultHits['unheard'], summary.findings, findings]).toEqual([0, [], []]);
});
