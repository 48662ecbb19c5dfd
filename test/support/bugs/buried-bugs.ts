/**
 * Bugs by number, each buried under forty faults: to be found again by shrinking.
 *
 * Three of the faults befall the tickers that the keeper errs about, and one of its messages is late
 * because chance lost its frame once. Another fault masks the error, and a fifth one takes the mask
 * away: so the whole run fails, and many parts of it do not. The other 35 faults strike tickers of no
 * account.
 */
import { stringify } from 'yaml';
import { RunNotes } from '../../../src/analysis/shrink/run-notes.ts';
import { frameIdentityText, type Frame } from '../../../src/host/frames.ts';
import { childKey, drawUniform, purposes, seedKey } from '../../../src/kernel/draws.ts';
import { makeNodeId, type NodeId } from '../../../src/kernel/ids.ts';
import { TrialRunner } from '../../../src/run/trial.ts';
import { problemText } from '../../../src/scenario/problems.ts';
import { openScenario, resolveScenario } from '../../../src/scenario/resolve.ts';
import type { ResolvedScenario } from '../../../src/scenario/resolved.ts';
import { keeperRegistry, symptoms, type Plot, type Symptom } from './keeper-and-tickers.ts';

/** A bug with what shrinking has to find of it. */
export interface BuriedBug {
  readonly text: string;
  readonly scenario: ResolvedScenario;
  /** Ids of the faults that matter. */
  readonly faults: readonly string[];
  /** The fault without which another one masks the failure. */
  readonly unmasking: string;
  /** The identity of the frame that has to be late. */
  readonly frame: string;
  readonly nodes: readonly NodeId[];
}

const tickerCount = 20;
const everyTicker = Array.from({ length: tickerCount }, (_, index) => makeNodeId('ticker', index));

/** Draws by name for the bug of a number. */
class Draws {
  readonly #number: number;

  constructor(number: number) {
    this.#number = number;
  }

  uniform(name: string): number {
    return drawUniform(childKey(seedKey(this.#number, 0), `buried ${name}`), purposes.selection);
  }

  between(name: string, from: number, to: number): number {
    return from + Math.floor(this.uniform(name) * (to - from));
  }

  pick<Item>(name: string, items: readonly Item[]): Item {
    return items[this.between(name, 0, items.length)]!;
  }
}

type DecodedFault = Record<string, unknown> & { readonly id: string };

/** A fault that shows a symptom of a ticker within the first four seconds; several kinds of it. */
function showing(symptom: Symptom, node: NodeId, id: string, draws: Draws): DecodedFault {
  const at = `${draws.between(`${id} at`, 600, 2_400)}ms`;
  const who = { id: node };
  const long = `${draws.between(`${id} for`, 1_300, 1_900)}ms`;
  if (symptom === 'jump') {
    return { id, at, clock: { nodes: who, jump: `${draws.pick(`${id} way`, ['', '-'])}${long}` } };
  }
  if (symptom === 'life') {
    return {
      id,
      at,
      [draws.pick(`${id} kind`, ['kill', 'powerOff'])]: who,
      restart: `${draws.between(`${id} back`, 200, 900)}ms`,
    };
  }
  const keeperOnly = { from: who, to: { keeper: 'all' } };
  return draws.pick<DecodedFault>(`${id} kind`, [
    { id, at, for: long, pause: who },
    { id, at, for: long, gate: keeperOnly },
    { id, at, for: long, partition: [who, { keeper: 'all' }] },
  ]);
}

/** A fault on a ticker of no account; some strike by chance. */
function idleFault(node: NodeId, id: string, draws: Draws): DecodedFault {
  const at = `${draws.between(`${id} at`, 200, 6_500)}ms`;
  const who = { id: node };
  const long = `${draws.between(`${id} for`, 100, 1_900)}ms`;
  const keeperOnly = { from: who, to: { keeper: 'all' } };
  return draws.pick<DecodedFault>(`${id} kind`, [
    { id, at, kill: who, restart: long },
    { id, at, powerOff: who, restart: long },
    { id, at, for: long, pause: who },
    { id, at, for: long, gate: keeperOnly },
    { id, at, for: long, link: { ...keeperOnly, loss: '30%' } },
    { id, at, for: long, link: { ...keeperOnly, delay: '70ms' } },
    { id, at, clock: { nodes: who, jump: long } },
    { id, at, for: long, slow: { nodes: who, factor: 20 } },
  ]);
}

const faultsMax = 40;

/** The bug of a number. Its run is made once without it, to see which frames are late. */
export async function buriedBug(number: number): Promise<BuriedBug> {
  const draws = new Draws(number);
  const shuffled = [...everyTicker].sort((a, b) => draws.uniform(`rank ${a}`) - draws.uniform(`rank ${b}`));
  const [first, second, third, masking, unmasking] = shuffled as [NodeId, NodeId, NodeId, NodeId, NodeId];
  const [quiet, idle] = [shuffled.slice(5, 10), shuffled.slice(10)];
  const needs = [first, second, third].map((node) => ({ node, symptom: draws.pick(`symptom of ${node}`, symptoms) }));
  const mask = { node: masking, symptom: draws.pick('mask', symptoms) };
  const unmask = { node: unmasking, symptom: draws.pick('unmask', symptoms) };
  const telltale = [...needs, mask, unmask];
  const places = Array.from({ length: faultsMax }, (_, place) => `fault-${String(place + 1).padStart(2, '0')}`).sort(
    (a, b) => draws.uniform(`place ${a}`) - draws.uniform(`place ${b}`),
  );
  const faults = places
    .map((id, place) => {
      const sign = telltale[place];
      return sign === undefined
        ? idleFault(draws.pick(`${id} node`, idle), id, draws)
        : showing(sign.symptom, sign.node, id, draws);
    })
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  const textOf = (late: Plot['late']): string =>
    stringify({
      name: `buried-bug-${number}`,
      seed: number,
      nodes: { keeper: 1, ticker: tickerCount },
      plot: { needs, mask, unmask, late },
      network: { latency: '20ms', loss: '6%' },
      faults,
      expect: [{ sometimes: 'a ticker was heard' }],
      limits: { virtualTime: '20s' },
    });
  const nobody = { node: first, number: 0, afterUs: 20_000_000 };
  const late = await lateWord(scenarioOf(textOf(nobody)), new Set(quiet), draws);
  const text = textOf(late.word);
  return {
    text,
    scenario: scenarioOf(text),
    faults: places.slice(0, 3).sort(),
    unmasking: places[4]!,
    frame: late.frame,
    nodes: ['keeper-00', ...[first, second, third, late.word.node].sort()],
  };
}

function scenarioOf(text: string): ResolvedScenario {
  const opened = openScenario(text, 'buried.yaml');
  const resolution = opened.kind === 'opened' ? resolveScenario(opened.root, keeperRegistry) : opened;
  if (resolution.kind === 'refused') throw new Error(resolution.problems.map(problemText).join('\n'));
  return resolution.scenario;
}

/** A word of a quiet ticker that chance makes late once everything else has shown. */
async function lateWord(
  scenario: ResolvedScenario,
  quiet: ReadonlySet<NodeId>,
  draws: Draws,
): Promise<{ word: Plot['late']; frame: string }> {
  const late: { word: Plot['late']; frame: string }[] = [];
  const witness = Object.assign(new RunNotes(), {
    struck: (at: number, { from, to, kind, key, incarnation, occurrence, message }: Frame) => {
      if (!quiet.has(from) || at < 4_800_000) return;
      const word = { node: from, number: Number(message['number']), afterUs: at + 150_000 };
      late.push({ word, frame: frameIdentityText({ from, to, kind, key, incarnation, occurrence }) });
    },
  });
  await new TrialRunner().execute(scenario, { registry: keeperRegistry, files: new Map(), witness });
  return draws.pick('late word', late);
}
