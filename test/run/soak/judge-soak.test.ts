/** The verdict of two hours of made-up samples, with noise, a machine whose load changes, and planted bugs. */
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import type { Finding } from '../../../src/judge/verdict.ts';
import { seedKey } from '../../../src/kernel/draws.ts';
import { soakVerdictOf } from '../../../src/run/soak/judge-soak.ts';
import type { SoakLine } from '../../../src/run/soak/soak-files.ts';
import { WorkTally } from '../../../src/run/soak/soak-properties.ts';
import { seriesOf } from '../../../src/run/soak/soak-series.ts';
import { ChaosDraws } from '../../../src/scenario/chaos/draw.ts';
import { loadScenario } from '../../../src/scenario/load.ts';

const file = fileURLToPath(new URL('../../../scenarios/soaks/soak-gossip.yaml', import.meta.url));
const loaded = await loadScenario({ file, systems, overrides: ['nodes.gossiper=2'] });
if (loaded.kind === 'refused') throw new Error('soak-gossip is invalid');
const { scenario } = loaded;
const mebibyte = 1_048_576;
const unjudged = { inputs: 0, stepMaxUs: null, snapshotBytes: null };

type NodeLine = Extract<SoakLine, { kind: 'node' }>;

/** `part` goes from 0 to 1. */
interface Story {
  readonly seed?: number;
  readonly minutes?: number;
  readonly end?: SoakLine | null;
  /** What is added to the figures of the node. */
  readonly added?: (part: number) => Partial<Record<keyof NodeLine, number>>;
  /** Work in one turn. */
  readonly work?: (part: number) => number;
  readonly supervisorLeakBytes?: number;
  /** What the second node does, which has restarted. */
  readonly second?: (part: number) => 'steps' | 'idles' | 'hangs';
  readonly findings?: readonly Finding[];
  readonly excused?: readonly string[];
}

async function judged(story: Story) {
  const { seed = 1, minutes = 120, end, work = () => 8, supervisorLeakBytes = 0 } = story;
  const [durationUs, turns, draws] = [minutes * 60_000_000, 240, new ChaosDraws(seedKey(seed, 0))];
  const lines: SoakLine[] = [{ kind: 'begun', at: 0 }];
  const tally = new WorkTally('rumour-heard', durationUs);
  for (let turn = 0; turn < turns; turn += 1) {
    const [part, at] = [turn / turns, (turn * durationUs) / turns];
    const noise = (name: string): number => draws.uniform(`${name} ${turn}`);
    // The machine becomes five times as slow, and one sample in twenty meets a fault.
    const [load, spike, warmth] = [1 + 4 * part, noise('spike') < 0.05 ? 30 : 0, Math.min(1, part * 5)];
    const more = story.added?.(part) ?? {};
    const process = {
      at,
      heapBytes: (40 + 20 * warmth + noise('heap')) * mebibyte,
      residentBytes: (80 + 30 * warmth + 5 * noise('rss') + spike) * mebibyte,
      descriptors: 30 + Math.round(noise('fd')) + spike,
      processorSeconds: (part + 2 * part * part) * minutes,
    };
    const node = {
      ...process,
      incarnation: 0,
      stepMedianUs: (2_000 + 500 * noise('step')) * load,
      probeUs: (900 + 900 * spike) * load,
    };
    for (const name of Object.keys(node) as (keyof typeof node)[]) node[name] += more[name] ?? 0;
    const first: NodeLine = {
      ...node,
      ...unjudged,
      kind: 'node',
      network: scenario.name,
      node: 'gossiper-00',
      diskBytes: at,
    };
    const second = story.second?.(part) ?? 'steps';
    const stepMedianUs = second === 'steps' ? 1 : null;
    if (second !== 'hangs') lines.push({ ...first, node: 'gossiper-01', incarnation: Math.round(part), stepMedianUs });
    lines.push(
      first,
      { ...process, kind: 'supervisor', heapBytes: process.heapBytes + part * supervisorLeakBytes },
      { kind: 'reference', at, probeUs: 200 * load, stepUs: (300 + 50 * noise('reference')) * load },
    );
    for (let done = 0; done < work(part); done += 1) tally.add(at);
  }
  if (end !== null) lines.push(...(end === undefined ? [] : [end]), { kind: 'ended', at: durationUs, how: 'time' });
  const plan = { format: 1, seed, durationUs, code: '', startedAt: '', networks: [] } as const;
  const counts = { kills: 0, observations: 0, exercised: 0 };
  const history = {
    ...counts,
    scenario,
    findings: story.findings ?? [],
    work: [tally],
    hitFaults: [],
    excused: new Set(story.excused),
    unread: [],
  };
  const { verdict, findings } = soakVerdictOf(plan, await seriesOf(lines), [history]);
  return [verdict, ...findings.map(({ message }) => message)];
}

describe('the verdict of a soak', () => {
  it('is flat despite warm-up, noise, faults, a growing disk and a machine that slows down', async () => {
    await fc.assert(
      fc.property(fc.nat(), async (seed) => {
        expect(await judged({ seed })).toEqual(['flat']);
      }),
      { numRuns: 15 },
    );
  });

  it.each([
    ['bounded', 'inconclusive'],
    ['fail', 'fail'],
  ] as const)('turns a history that is %s into %s', async (found, verdict) => {
    const where = { property: 'linearizable', at: 0, node: '', event: 0 };
    const findings = [{ ...where, class: found, message: '', facts: [], timeline: { calls: [], omitted: 0 } }];
    expect(await judged({ findings })).toEqual([verdict, expect.stringContaining('calls that matter')]);
  });

  it.each<[string, Story]>([
    ['is away for less than a window', { second: (part) => (part > 0.5 && part < 0.57 ? 'hangs' : 'steps') }],
    ['has nothing to do after the warm-up', { second: (part) => (part < 0.2 ? 'steps' : 'idles') }],
    ['has finished', { second: (part) => (part < 0.5 ? 'steps' : 'hangs'), excused: ['gossiper-01'] }],
  ])('is flat if a node %s', async (_, story) => {
    expect(await judged(story)).toEqual(['flat']);
  });

  it.each<[string, Story, string, RegExp]>([
    [
      'a heap that grows by 3 MiB an hour',
      { added: (part) => ({ heapBytes: part * 6 * mebibyte }) },
      'grows',
      /heap of gossiper-00/u,
    ],
    [
      'native memory that leaks',
      { added: (part) => ({ residentBytes: part * 20 * mebibyte }) },
      'grows',
      /resident memory/u,
    ],
    [
      'a descriptor that leaks every 15 minutes',
      { added: (part) => ({ descriptors: Math.floor(part * 8) }) },
      'grows',
      /descriptors/u,
    ],
    ['steps that slow down', { added: (part) => ({ stepMedianUs: part * part * part * 5e4 }) }, 'grows', /step time/u],
    ['an event loop that lags', { added: (part) => ({ probeUs: part * part * part * 5e4 }) }, 'grows', /probe time/u],
    [
      'busy work that piles up',
      { added: (part) => ({ processorSeconds: part * part * part * part * 2_000 }) },
      'grows',
      /processor use/u,
    ],
    ['a supervisor that leaks', { supervisorLeakBytes: 10 * mebibyte }, 'grows', /heap of supervisor/u],
    ['work that becomes rarer', { work: (part) => 12 - 11 * part }, 'grows', /interval of rumour-heard/u],
    [
      'work that ends',
      { work: (part) => (part < 0.85 ? 8 : 0) },
      'stalled',
      /no node recorded rumour-heard for 18.5 min/u,
    ],
    [
      'work that pauses and returns',
      { work: (part) => (part > 0.4 && part < 0.55 ? 0 : 8) },
      'stalled',
      /from 48 min on/u,
    ],
    [
      'a node that hangs while the others work',
      { second: (part) => (part < 0.8 ? 'steps' : 'hangs') },
      'stalled',
      /-01 did not answer/u,
    ],
    [
      'a node that hangs and returns',
      { second: (part) => (part > 0.4 && part < 0.6 ? 'hangs' : 'steps') },
      'stalled',
      /from 48 min on/u,
    ],
    ['a node that never answers', { second: () => 'hangs' }, 'stalled', /gossiper-01 did not answer/u],
    [
      'an actor that stops',
      { second: (part) => (part < 0.8 ? 'steps' : 'idles') },
      'inconclusive',
      /gossiper-01 took its last step/u,
    ],
    [
      'a jump near the end',
      { added: (part) => ({ heapBytes: part > 0.92 ? 50 * mebibyte : 0 }) },
      'inconclusive|grows',
      /heap/u,
    ],
    [
      'a role whose only node restarted',
      { added: (part) => ({ incarnation: Math.round(part) }) },
      'inconclusive',
      /no gossiper lived/u,
    ],
    ['a soak that is too short', { minutes: 29 }, 'inconclusive', /29 min is too short/u],
    [
      'a gross leak in a short soak',
      { minutes: 5, added: (part) => ({ descriptors: part * 50 }) },
      'grows',
      /descriptors/u,
    ],
    ['a soak whose supervisor was killed', { end: null }, 'inconclusive', /still running, or was killed/u],
    [
      'a crash',
      {
        end: {
          kind: 'network-ended',
          at: 7e9,
          network: scenario.name,
          how: 'crashed',
          node: 'gossiper-01',
          words: 'boom',
        },
      },
      'crash',
      /gossiper-01 crashed after 116.7 min: boom/u,
    ],
  ])('names %s', async (_, story, verdict, message) => {
    expect((await judged(story)).slice(0, 2)).toEqual([expect.stringMatching(verdict), expect.stringMatching(message)]);
  });
});
